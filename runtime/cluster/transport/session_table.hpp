#pragma once

#include "runtime/cluster/transport/listener.hpp"
#include "runtime/cluster/transport/session.hpp"

#include <functional>
#include <map>
#include <string>
#include <utility>

namespace caps {

/// The sessions that a listener has accepted. A session is a byte stream that
/// outlives its TCP connection. Only the certificate that opened a session can
/// resume it. Its random ID exists only in the memory of the two processes, so
/// another incarnation of either cannot. Not thread-safe.
class session_table {
public:
  using request_handler
    = std::function<connection_decision(const connection_request&)>;

  /// @param decide called for each request that belongs to no session yet
  explicit session_table(request_handler decide) : decide_(std::move(decide)) {}

  /// Resumes the session that a request names, or opens it if it is admitted.
  /// The result's `take` is empty.
  connection_decision respond(const connection_request& request);

private:
  request_handler decide_;
  /// The response given to each session, keyed by certificate fingerprint and
  /// session ID.
  std::map<std::pair<std::string, std::string>, connection_decision> sessions_;
};

} // namespace caps
