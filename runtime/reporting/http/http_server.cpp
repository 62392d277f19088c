// An HTTP/1.1 server on the loopback interface, for the viewer and the metrics
// endpoint.

#include "runtime/reporting/http/http_server.hpp"

#include "messages/base/errors.hpp"

#include <boost/asio/post.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include <fmt/format.h>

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
constexpr auto http_timeout = std::chrono::seconds{30};
constexpr uint32_t header_max = 8192;
constexpr uint64_t request_body_max = 64 * 1024;

/// A browser typically opens six.
constexpr size_t connections_max = 64;

/// Delay before accepting again when out of descriptors or connections.
constexpr auto accept_retry_delay = std::chrono::milliseconds{100};

/// Content Security Policy: only same-origin scripts and requests. Only local
/// notebooks may embed a page. They need its token to do so, and no cookie
/// grants access.
constexpr auto content_security_policy
  = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' "
    "data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors http://localhost:* http://127.0.0.1:* https://localhost:* "
    "https://127.0.0.1:* vscode-webview: vscode-file:";

std::string_view view_of(beast::string_view x) {
  return {x.data(), x.size()};
}

} // namespace

http_response http_error(unsigned status, std::string_view reason) {
  return {status, "text/plain; charset=utf-8", fmt::format("{}\n", reason),
          false};
}

/// Sessions can outlive the server, until the I/O context is destroyed.
struct http_server::shared_state {
  http_handler handler;
  size_t connections = 0;
};

/// Serves the requests of one connection in order, until the client
/// disconnects, times out or sends an invalid request.
class http_server::session : public std::enable_shared_from_this<session> {
public:
  session(asio::ip::tcp::socket socket, std::shared_ptr<shared_state> shared)
    : stream_(std::move(socket)), shared_(std::move(shared)) {
    ++shared_->connections;
  }

  ~session() { --shared_->connections; }

  session(const session&) = delete;
  session& operator=(const session&) = delete;

  void read() {
    parser_.emplace();
    parser_->header_limit(header_max);
    parser_->body_limit(request_body_max);
    stream_.expires_after(http_timeout);
    http::async_read(
      stream_, buffer_, *parser_,
      [self = shared_from_this()](beast::error_code problem, size_t) {
        if (!problem)
          self->dispatch();
        else if (problem == http::error::header_limit
                 || problem == http::error::body_limit)
          self->send(http_error(413, "request too large"));
      });
  }

private:
  void dispatch() {
    const auto& request = parser_->get();
    auto header = [&](http::field name) { return view_of(request[name]); };
    stream_.expires_never(); // handlers enforce their own time limits
    shared_->handler({.method = view_of(request.method_string()),
                      .target = view_of(request.target()),
                      .host = header(http::field::host),
                      .origin = header(http::field::origin),
                      .authorization = header(http::field::authorization),
                      .body = request.body()},
                     responder());
  }

  http_responder responder() {
    return [self = shared_from_this()](http_response response) mutable {
      // Move the reference, so that the handler's thread does not keep the
      // connection alive.
      auto executor = self->stream_.get_executor();
      asio::post(executor, [self = std::move(self),
                            response = std::move(response)]() mutable {
        self->send(std::move(response));
      });
    };
  }

  void send(http_response response) {
    response_ = {};
    response_.result(response.status);
    response_.version(11);
    response_.keep_alive(response.keep_alive && parser_->get().keep_alive());
    response_.set(http::field::content_type, response.content_type);
    response_.set(http::field::cache_control, "no-store");
    response_.set("Content-Security-Policy", content_security_policy);
    response_.set("X-Content-Type-Options", "nosniff");
    response_.set("Referrer-Policy", "no-referrer");
    response_.set("Cross-Origin-Resource-Policy", "same-origin");
    response_.body() = std::move(response.body);
    response_.prepare_payload();
    stream_.expires_after(http_timeout);
    http::async_write(
      stream_, response_,
      [self = shared_from_this()](beast::error_code problem, size_t) {
        if (!problem && self->response_.keep_alive())
          return self->read();
        beast::error_code ignored;
        self->stream_.socket().shutdown(asio::ip::tcp::socket::shutdown_send,
                                        ignored);
      });
  }

  beast::tcp_stream stream_;
  std::shared_ptr<shared_state> shared_;
  beast::flat_buffer buffer_{header_max + request_body_max};
  std::optional<http::request_parser<http::string_body>> parser_;
  http::response<http::string_body> response_;
};

http_server::http_server(asio::io_context& io, uint16_t port,
                         std::string_view flag, http_handler handler)
  : shared_(std::make_shared<shared_state>(shared_state{std::move(handler)})),
    acceptor_(io), retry_timer_(io) {
  asio::ip::tcp::endpoint address{asio::ip::address_v4::loopback(), port};
  beast::error_code problem;
  acceptor_.open(address.protocol());
  acceptor_.set_option(asio::socket_base::reuse_address(true));
  acceptor_.bind(address, problem);
  if (!problem)
    acceptor_.listen(static_cast<int>(connections_max), problem);
  if (problem)
    throw error(fmt::format("{}: cannot listen on 127.0.0.1:{}: {}", flag, port,
                            problem.message()));
  accept();
}

void http_server::accept() {
  if (shared_->connections >= connections_max)
    return accept_later();
  // Each accepted connection keeps itself alive through its pending operations.
  acceptor_.async_accept(
    [this](beast::error_code problem, asio::ip::tcp::socket socket) {
      if (problem)
        return accept_later();
      std::make_shared<session>(std::move(socket), shared_)->read();
      accept();
    });
}

void http_server::accept_later() {
  retry_timer_.expires_after(accept_retry_delay);
  retry_timer_.async_wait([this](beast::error_code canceled) {
    if (!canceled)
      accept();
  });
}

} // namespace caps
