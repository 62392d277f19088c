#pragma once

#include "runtime/cluster/transport/async_io.hpp"
#include "runtime/cluster/transport/session_table.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// Serves an accepted connection asynchronously: completes the TLS handshake,
/// answers one request, and passes the connection to its session, if any.
class server_handshake {
public:
  struct events {
    /// Called when the client has sent its first TLS record. The listener then
    /// moves the connection from its quota of idle connections to that of
    /// handshakes. A connection can evict only others of the same quota.
    std::function<void()> started;
    /// Called last, with the reason if the client was refused. Must destroy
    /// this object.
    std::function<void(const std::string& refusal)> finished;
  };

  /// @param address the client's IP address
  server_handshake(boost::asio::io_context& io,
                   boost::asio::ip::tcp::socket socket, std::string address,
                   const tls_context& tls, session_table& sessions,
                   events handlers);

  /// Describes the client for log messages.
  std::string client() const;

private:
  using step = void (server_handshake::*)();

  /// Runs `next` when the socket is readable or writable.
  void when_ready(bool to_write, step next);
  void run(step next);
  /// Waits until `bytes` bytes are readable or the client disconnects.
  void await_bytes(int bytes);
  void await_client_hello();
  void begin_tls();
  void continue_tls();
  void read_request();
  void send_reply();
  void finish(const std::string& refusal);

  boost::asio::io_context& io_;
  const tls_context& tls_;
  session_table& sessions_;
  events events_;
  connection_request request_;
  connection_decision response_;
  /// `socket_` and then `stream_` own the socket. TLS state is allocated only
  /// once a whole record has arrived, so that idle connections are cheap.
  std::shared_ptr<boost::asio::ip::tcp::socket> socket_;
  std::unique_ptr<tls_stream> stream_;
  /// The received part of the request, then the unsent part of the reply.
  std::string buffer_;
  std::optional<socket_watch> watch_;
  scoped_timer timeout_;
  int low_watermark_ = 1;
};

} // namespace caps
