#pragma once

#include "runtime/cluster/transport/async_io.hpp"
#include "runtime/cluster/transport/client_handshake.hpp"
#include "runtime/cluster/transport/session.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

namespace caps {

/// Gets a new TLS connection for a session, a byte stream between hosts that
/// outlives its connections. It dials the peer's listener asynchronously, with
/// exponential backoff.
class reconnector {
public:
  struct events {
    /// Whether a new connection is still needed; asked before each retry.
    std::function<bool()> needed;
    std::function<void(std::unique_ptr<byte_stream>)> connected;
    /// Nothing listens on the port. The attempts continue.
    std::function<void()> port_closed;
    /// The authenticated peer refuses to resume. May destroy this object.
    std::function<void()> rejected;
  };

  /// @param backoff_max the longest pause between two attempts
  reconnector(boost::asio::io_context& io, resume_target target,
              std::chrono::milliseconds backoff_max, events handlers);

  /// Starts dialing, unless that is already in progress.
  void start();

private:
  void connect();
  void begin_handshake();
  void continue_handshake();
  void retry();
  void end_attempt();

  boost::asio::io_context& io_;
  resume_target target_;
  std::chrono::milliseconds backoff_max_;
  events events_;
  /// Times the current attempt or the pause after it.
  scoped_timer timer_;
  std::chrono::milliseconds backoff_{0};
  std::shared_ptr<boost::asio::ip::tcp::socket> socket_;
  std::optional<client_handshake> handshake_;
  std::optional<socket_watch> watch_;
};

} // namespace caps
