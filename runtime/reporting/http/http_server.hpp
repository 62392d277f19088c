#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace caps {

/// A parsed request, valid during the handler call. Absent headers are empty.
struct http_request {
  std::string_view method;
  /// The path and the query string.
  std::string_view target;
  std::string_view host;
  std::string_view origin;
  std::string_view authorization;
  std::string_view body;

  std::string_view path() const { return target.substr(0, target.find('?')); }
};

struct http_response {
  unsigned status = 200;
  std::string content_type;
  std::string body;
  /// Whether the client may reuse the connection.
  bool keep_alive = true;
};

/// Returns a plain-text response that closes the connection.
http_response http_error(unsigned status, std::string_view reason);

/// Sends the response to a request. Call exactly once, from any thread.
using http_responder = std::function<void(http_response)>;

using http_handler = std::function<void(const http_request&, http_responder)>;

/// An HTTP/1.1 server on the loopback interface, for the viewer and the metrics
/// endpoint. Limits request sizes, idle times and the number of connections. It
/// authenticates nobody: checking `host`, `origin` and `authorization` is up to
/// the handler.
class http_server {
public:
  /// @param io runs `handler`, on one thread; stop it before destroying the
  ///   server
  /// @param port 0 selects a free port
  /// @param flag the command-line flag that sets `port`, for error messages
  /// @throws error if the port cannot be bound
  http_server(boost::asio::io_context& io, uint16_t port, std::string_view flag,
              http_handler handler);

  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;

  uint16_t port() const { return acceptor_.local_endpoint().port(); }

private:
  struct shared_state;
  class session;

  void accept();
  void accept_later();

  std::shared_ptr<shared_state> shared_;
  boost::asio::ip::tcp::acceptor acceptor_;
  boost::asio::steady_timer retry_timer_;
};

} // namespace caps
