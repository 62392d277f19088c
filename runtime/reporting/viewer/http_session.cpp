#include "runtime/reporting/viewer/http_session.hpp"

#include "runtime/reporting/viewer/embedded_assets.hpp"

#include <boost/asio/post.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include <chrono>
#include <optional>
#include <utility>

namespace caps {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;

/// Timeout for reading a request, including idle time before it, and for
/// writing a response.
constexpr auto patience = std::chrono::seconds{30};
constexpr uint32_t header_max = 8192;
constexpr uint64_t request_body_max = 64 * 1024;

constexpr std::string_view api_path = "/api/1/";
constexpr std::string_view bearer = "Bearer ";

/// Content Security Policy: only same-origin scripts and requests.
constexpr auto policy
  = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' "
    "data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'";

std::string_view view_of(beast::string_view x) {
  return {x.data(), x.size()};
}

class exchange : public std::enable_shared_from_this<exchange> {
public:
  exchange(asio::ip::tcp::socket socket, std::shared_ptr<web_service> service)
    : stream_(std::move(socket)), service_(std::move(service)) {
    ++service_->open;
  }

  ~exchange() { --service_->open; }

  exchange(const exchange&) = delete;
  exchange& operator=(const exchange&) = delete;

  void read() {
    parser_.emplace();
    parser_->header_limit(header_max);
    parser_->body_limit(request_body_max);
    stream_.expires_after(patience);
    http::async_read(
      stream_, buffer_, *parser_,
      [self = shared_from_this()](beast::error_code problem, size_t) {
        if (!problem)
          self->answer();
        else if (problem == http::error::header_limit
                 || problem == http::error::body_limit)
          self->refuse(http::status::payload_too_large, "request too large");
      });
  }

private:
  void answer() {
    const auto& asked = parser_->get();
    keep_alive_ = asked.keep_alive();
    auto field = [&](http::field name) { return view_of(asked[name]); };
    const auto& auth = service_->auth;
    if (!auth.is_same_origin(field(http::field::host),
                             field(http::field::origin)))
      return refuse(http::status::forbidden, "invalid Host or Origin header");
    auto target = view_of(asked.target());
    if (target.starts_with(api_path))
      return handle_api_request(std::string{target.substr(api_path.size())});
    auto path = target.substr(0, target.find('?'));
    auto file = find_embedded_asset(path);
    if (file == nullptr)
      return refuse(http::status::not_found, "not found");
    if (asked.method() != http::verb::get)
      return refuse(http::status::method_not_allowed, "expected GET");
    if (path == "/" && !auth.is_token(http_auth::token_in(target)))
      return refuse(http::status::forbidden,
                    "missing or invalid token; open the full URL that "
                    "caps_runtime printed");
    send(http::status::ok, file->type, std::string{file->content});
  }

  void handle_api_request(const std::string& view) {
    const auto& asked = parser_->get();
    if (asked.method() != http::verb::post)
      return refuse(http::status::method_not_allowed, "expected POST");
    auto who = view_of(asked[http::field::authorization]);
    if (!who.starts_with(bearer)
        || !service_->auth.is_token(who.substr(bearer.size())))
      return refuse(http::status::unauthorized,
                    "missing or invalid bearer token");
    stream_.expires_never(); // handlers enforce their own time limits
    auto known = service_->ask(
      view, asked.body(), [self = shared_from_this()](api_response x) mutable {
        // Move the reference, so that the handler's thread does not keep the
        // connection alive.
        auto home = self->stream_.get_executor();
        asio::post(home, [self = std::move(self), x = std::move(x)]() mutable {
          self->send(http::int_to_status(x.status), "application/json",
                     std::move(x.text));
        });
      });
    if (!known)
      refuse(http::status::not_found, "unknown API endpoint");
  }

  void refuse(http::status status, std::string_view why) {
    keep_alive_ = false;
    send(status, "text/plain; charset=utf-8", std::string{why} + "\n");
  }

  void send(http::status status, std::string_view type, std::string text) {
    response_ = {};
    response_.result(status);
    response_.version(11);
    response_.keep_alive(keep_alive_);
    response_.set(http::field::content_type, {type.data(), type.size()});
    response_.set(http::field::cache_control, "no-store");
    response_.set("Content-Security-Policy", policy);
    response_.set("X-Content-Type-Options", "nosniff");
    response_.set("Referrer-Policy", "no-referrer");
    response_.set("Cross-Origin-Resource-Policy", "same-origin");
    response_.body() = std::move(text);
    response_.prepare_payload();
    stream_.expires_after(patience);
    http::async_write(
      stream_, response_,
      [self = shared_from_this()](beast::error_code problem, size_t) {
        if (!problem && self->keep_alive_)
          return self->read();
        beast::error_code ignored;
        self->stream_.socket().shutdown(asio::ip::tcp::socket::shutdown_send,
                                        ignored);
      });
  }

  beast::tcp_stream stream_;
  std::shared_ptr<web_service> service_;
  beast::flat_buffer buffer_{header_max + request_body_max};
  std::optional<http::request_parser<http::string_body>> parser_;
  http::response<http::string_body> response_;
  bool keep_alive_ = false;
};

} // namespace

void serve(asio::ip::tcp::socket socket, std::shared_ptr<web_service> service) {
  std::make_shared<exchange>(std::move(socket), std::move(service))->read();
}

} // namespace caps
