#include "runtime/reporting/viewer/web_server.hpp"

#include "models/base/errors.hpp"
#include "runtime/reporting/viewer/http_session.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include <fmt/format.h>

#include <csignal>
#include <functional>
#include <utility>

namespace caps {

namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;

/// A browser typically opens six.
constexpr size_t connections_max = 64;

/// Delay before accepting again when out of descriptors or connections.
constexpr auto accept_retry_delay = std::chrono::milliseconds{100};

/// Interval between polls of a live recording.
constexpr auto recording_poll_interval = std::chrono::milliseconds{400};

tcp::acceptor listen(asio::io_context& io, uint16_t port) {
  tcp::acceptor result{io};
  tcp::endpoint where{asio::ip::address_v4::loopback(), port};
  boost::system::error_code problem;
  result.open(where.protocol());
  result.set_option(tcp::acceptor::reuse_address(true));
  result.bind(where, problem);
  if (!problem)
    result.listen(static_cast<int>(connections_max), problem);
  if (problem)
    throw error(fmt::format("--port: cannot listen on 127.0.0.1:{}: {}", port,
                            problem.message()));
  return result;
}

std::string text_of(const nlohmann::ordered_json& x) {
  return x.dump(-1, ' ', false,
                nlohmann::ordered_json::error_handler_t::replace);
}

api_response api_error_response(unsigned status, const std::string& what) {
  return {status, text_of({{"error", what}})};
}

api_response answer_of(view_api& api, const std::string& view,
                       const std::string& question) {
  try {
    return {200, text_of(api.answer(view, nlohmann::json::parse(question)))};
  } catch (const nlohmann::json::exception&) {
    return api_error_response(400, "the request body is not valid JSON");
  } catch (const input_error& e) {
    return api_error_response(400, e.what());
  } catch (const std::exception& e) {
    return api_error_response(500, e.what());
  }
}

} // namespace

class web_server::state {
public:
  state(view_api::options x, uint16_t port)
    : api_(std::move(x), canceled_), acceptor_(listen(io_, port)),
      service_(std::make_shared<web_service>(
        web_service{http_auth{acceptor_.local_endpoint().port()}, {}, 0})) {
    service_->ask = [this](const std::string& view, std::string question,
                           std::function<void(api_response)> done) {
      auto who = view_api::thread_of(view);
      if (!who)
        return false;
      asio::post(thread_of(*who), [this, view, question = std::move(question),
                                   done = std::move(done)] {
        done(answer_of(api_, view, question));
        asio::post(io_, [this] { follow_new(); });
      });
      return true;
    };
  }

  ~state() {
    canceled_ = true;
    for (auto threads :
         {&launcher_thread_, &indexer_thread_, &debugger_thread_})
      threads->join();
  }

  state(const state&) = delete;
  state& operator=(const state&) = delete;

  std::string address() const { return service_->auth.address(); }

  void run() {
    accept();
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
  asio::thread_pool& thread_of(view_api::thread who) {
    switch (who) {
      case view_api::thread::debugger:
        return debugger_thread_;
      case view_api::thread::launcher:
        return launcher_thread_;
      case view_api::thread::indexer:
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
      auto goes_on = false;
      try {
        goes_on = run.refresh_debugger();
      } catch (const std::exception&) {
        // As above.
      }
      if (goes_on)
        later([this, &run] { refresh_debugger(run); });
    });
  }

  void later(std::function<void()> what) {
    asio::post(io_, [this, what = std::move(what)] {
      auto timer
        = std::make_shared<asio::steady_timer>(io_, recording_poll_interval);
      timer->async_wait([timer, what](boost::system::error_code stopped) {
        if (!stopped)
          what();
      });
    });
  }

  void accept() {
    acceptor_.async_accept(
      [this](boost::system::error_code problem, tcp::socket socket) {
        if (!problem)
          serve(std::move(socket), service_);
        if (!problem && service_->open < connections_max)
          return accept();
        pause();
      });
  }

  void pause() {
    pause_.expires_after(accept_retry_delay);
    pause_.async_wait([this](boost::system::error_code stopped) {
      if (stopped)
        return;
      if (service_->open < connections_max)
        accept();
      else
        pause();
    });
  }

  std::atomic<bool> canceled_{false};
  view_api api_;
  asio::io_context io_{1};
  asio::signal_set signals_{io_, SIGINT, SIGTERM};
  asio::steady_timer pause_{io_};
  tcp::acceptor acceptor_;
  std::shared_ptr<web_service> service_;
  /// Number of recordings whose loading has started.
  size_t followed_ = 0;
  asio::thread_pool indexer_thread_{1};
  asio::thread_pool debugger_thread_{1};
  asio::thread_pool launcher_thread_{1};
};

web_server::web_server(view_api::options x, uint16_t port)
  : state_(std::make_unique<state>(std::move(x), port)) {}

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
