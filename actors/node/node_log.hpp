#pragma once

#include "messages/error_code.hpp"

#include <string>

namespace caps {

/// The part of `node_context` through which a protocol reports warnings and
/// errors to the user.
class node_log {
public:
  virtual ~node_log() = default;

  /// Adds a warning to the run's log and summary. `text` is one line.
  virtual void note(const std::string& text) = 0;

  /// Like `note`, and marks the run as degraded: it continues, but its summary
  /// says that the result is in doubt. Call it when the protocol gives up a
  /// neighbor, worker or server.
  virtual void degrade(const std::string& text) = 0;

  /// Ends this node with an error, and usually the run; see `error_code`. The
  /// call returns, and the failure is sent after the event. `text` is one line.
  virtual void fail(error_code code, const std::string& text) = 0;
};

} // namespace caps
