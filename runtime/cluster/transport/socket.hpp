// Network addresses, TCP sockets and their errors.

#pragma once

#include "messages/base/errors.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace caps {

/// A TCP endpoint: "10.0.0.1:7470", "[fd00::1]:7470" or "head.lab:7470".
struct endpoint {
  std::string host;
  uint16_t port = 0;

  std::string text() const;
};

/// Parses "HOST[:PORT]".
/// @param port the default port; 0 makes the port mandatory
/// @throws input_error prefixed with `description` if `text` is malformed
endpoint parse_endpoint(const std::string& text, const std::string& description,
                        uint16_t port = 0);

/// Returns a non-blocking listening socket, which the caller must close. Port 0
/// selects a free port. If a name other than localhost resolves to a loopback
/// address, the socket listens on all interfaces.
/// @throws error if the address cannot be resolved or bound
int listen_on(const endpoint& address);

/// Returns the system's host name; empty if unavailable.
std::string local_host_name();

/// Returns the fully qualified domain name, or `host` if it cannot be resolved.
std::string canonical_host_name(const std::string& host);

/// Returns the local port of a socket.
uint16_t port_of(int socket);

/// A temporary failure: the peer is not listening or not accepting requests
/// yet.
class retryable_error : public error {
public:
  using error::error;
};

/// A connection was closed or reset while it was being established.
class disconnected_error : public error {
public:
  using error::error;
};

/// Returns a connected non-blocking socket, which the caller must close.
/// @param resolved if not null, receives the numeric address that was used
/// @throws retryable_error if the connection is refused
/// @throws error on any other failure
int connect_to(const endpoint& address,
               std::chrono::steady_clock::time_point deadline,
               endpoint* resolved = nullptr);

/// Waits until a socket is readable or, with `to_write`, writable. Returns
/// false on timeout.
bool wait_for_socket(int socket, bool to_write,
                     std::chrono::steady_clock::time_point deadline);

/// Makes closing the socket discard unsent data and reset its connection (RST).
void reset_on_close(int socket);

} // namespace caps
