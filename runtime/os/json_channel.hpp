#pragma once

#include "runtime/os/json_output.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// A socket to a Python process, such as one that runs a study, callbacks or a
/// replay, with one JSON value per line. The standard streams are not used,
/// because tasks and plugins may print to them.
class json_channel {
public:
  /// @param descriptor a stream socket, which stays open
  explicit json_channel(int descriptor) : descriptor_(descriptor) {}

  /// Does nothing if the other end is closed.
  void send(const json_object& message) const;

  /// Like `send`, for a serialized line or bytes that a message has announced.
  void send_bytes(std::string_view bytes) const;

  /// Waits for the next line; `nullopt` if the other end is closed.
  std::optional<std::string> receive();

private:
  int descriptor_;
  std::string received_;
};

} // namespace caps
