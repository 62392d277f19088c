// The HTTP server of the browser viewer, bound to the loopback interface.

#include "runtime/reporting/viewer/web_server.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/reporting/http/http_server.hpp"
#include "runtime/reporting/viewer/embedded_assets.hpp"
#include "runtime/reporting/viewer/http_auth.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include <csignal>
#include <functional>
#include <utility>

namespace caps {

namespace {

namespace asio = boost::asio;

constexpr std::string_view api_path = "/api/1/";
constexpr std::string_view bearer = "Bearer ";

/// Interval between polls of a live recording.
constexpr auto recording_poll_interval = std::chrono::milliseconds{400};

http_response json_response(unsigned status,
                            const nlohmann::ordered_json& body) {
  return {status, "application/json", json_line(body)};
}

http_response api_error_response(unsigned status, const std::string& message) {
  return json_response(status, {{"error", message}});
}

http_response api_response(viewer_api& api, const std::string& endpoint_name,
                           const std::string& body) {
  try {
    return json_response(
      200, api.answer(endpoint_name, nlohmann::json::parse(body)));
  } catch (const nlohmann::json::exception&) {
    return api_error_response(400, "the request body is not valid JSON");
  } catch (const input_error& e) {
    return api_error_response(400, e.what());
  } catch (const std::exception& e) {
    return api_error_response(500, message_of(e));
  }
}

http_response asset_response(const http_request& request,
                             const http_auth& auth) {
  auto file = find_embedded_asset(request.path());
  if (file == nullptr)
    return http_error(404, "not found");
  if (request.method != "GET")
    return http_error(405, "expected GET");
  // Only the page needs the token. The browser requests its script and style
  // sheet without one, and they contain no data of a run.
  if (request.path() == "/"
      && !auth.is_token(http_auth::token_in(request.target)))
    return http_error(403, "missing or invalid token; open the full URL that "
                           "caps_runtime printed");
  return {200, std::string{file->type}, std::string{file->content}};
}

} // namespace

/// One I/O thread accepts and authenticates requests. Three further threads
/// answer them (see `viewer_api::thread`), so that a slow debugger command or
/// fork does not block the charts. The indexer loads events and serves the
/// charts, the debugger inspects states, and the launcher starts forks and the
/// tour's run.
class web_server::state {
public:
  state(viewer_api::options options, uint16_t port)
    : api_(std::move(options), canceled_),
      server_(io_, port, "--port", std::bind_front(&state::route, this)),
      auth_(server_.port()) {}

  ~state() {
    canceled_ = true;
    for (auto threads :
         {&launcher_thread_, &indexer_thread_, &debugger_thread_})
      threads->join();
  }

  state(const state&) = delete;
  state& operator=(const state&) = delete;

  std::string address() const { return auth_.address(); }

  void run() {
    follow_new();
    signals_.async_wait([this](boost::system::error_code problem, int) {
      if (!problem)
        stop();
    });
    io_.run();
  }

  void stop() {
    canceled_ = true;
    io_.stop();
  }

private:
  void route(const http_request& request, http_responder respond) {
    if (!auth_.is_same_origin(request.host, request.origin))
      respond(http_error(403, "invalid Host or Origin header"));
    else if (request.target.starts_with(api_path))
      call_api(request, std::move(respond));
    else
      respond(asset_response(request, auth_));
  }

  void call_api(const http_request& request, http_responder respond) {
    if (request.method != "POST")
      return respond(http_error(405, "expected POST"));
    if (!request.authorization.starts_with(bearer)
        || !auth_.is_token(request.authorization.substr(bearer.size())))
      return respond(http_error(401, "missing or invalid bearer token"));
    std::string endpoint_name{request.target.substr(api_path.size())};
    auto thread = viewer_api::thread_of(endpoint_name);
    if (!thread)
      return respond(http_error(404, "unknown API endpoint"));
    // Copy the body, because `request` is valid only during this call.
    asio::post(thread_of(*thread),
               [this, endpoint_name, body = std::string{request.body},
                respond = std::move(respond)] {
                 respond(api_response(api_, endpoint_name, body));
                 // The request may have opened a recording, such as a fork.
                 asio::post(io_, [this] { follow_new(); });
               });
  }

  asio::thread_pool& thread_of(viewer_api::thread thread) {
    switch (thread) {
      case viewer_api::thread::debugger:
        return debugger_thread_;
      case viewer_api::thread::launcher:
        return launcher_thread_;
      case viewer_api::thread::indexer:
        break;
    }
    return indexer_thread_;
  }

  /// Starts loading newly added recordings.
  void follow_new() {
    for (; followed_ < api_.size(); ++followed_) {
      auto& run = api_.run(followed_);
      load_more(run);
      refresh_debugger(run);
    }
  }

  /// Loads events in the background, in time slices that interleave with
  /// requests.
  void load_more(viewed_run& run) {
    asio::post(indexer_thread_, [this, &run] {
      using load_progress = viewed_run::progress;
      auto left = load_progress::whole;
      try {
        left = run.load_more();
      } catch (const std::exception&) {
        // Reported to the next request that needs the data.
      }
      if (left == load_progress::reading && !canceled_)
        load_more(run);
      else if (left == load_progress::growing)
        later([this, &run] { load_more(run); });
    });
  }

  void refresh_debugger(viewed_run& run) {
    asio::post(debugger_thread_, [this, &run] {
      auto is_live = false;
      try {
        is_live = run.refresh_debugger();
      } catch (const std::exception&) {
        // Reported to the next request that needs the debugger.
      }
      if (is_live)
        later([this, &run] { refresh_debugger(run); });
    });
  }

  void later(std::function<void()> callback) {
    asio::post(io_, [this, callback = std::move(callback)] {
      auto timer
        = std::make_shared<asio::steady_timer>(io_, recording_poll_interval);
      timer->async_wait([timer, callback](boost::system::error_code stopped) {
        if (!stopped)
          callback();
      });
    });
  }

  std::atomic<bool> canceled_{false};
  viewer_api api_;
  asio::io_context io_{1};
  asio::signal_set signals_{io_, SIGINT, SIGTERM};
  http_server server_;
  http_auth auth_;
  /// Number of recordings whose loading has started.
  size_t followed_ = 0;
  asio::thread_pool indexer_thread_{1};
  asio::thread_pool debugger_thread_{1};
  asio::thread_pool launcher_thread_{1};
};

web_server::web_server(viewer_api::options options, uint16_t port)
  : state_(std::make_unique<state>(std::move(options), port)) {}

web_server::~web_server() = default;

std::string web_server::address() const {
  return state_->address();
}

void web_server::run() {
  state_->run();
}

void web_server::stop() {
  state_->stop();
}

} // namespace caps
