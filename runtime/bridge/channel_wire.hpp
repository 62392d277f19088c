#pragma once

#include <map>
#include <string>

namespace caps {

/// A field that is `bytes` in Python, instead of text.
using binary_data = std::string;

} // namespace caps

/// The records that all kinds of Python executors use; see wire_codec.hpp.
namespace caps::channel_wire {

/// The first message to an executor, which has no reply.
struct kept_sources {
  /// The contents of the files that a run has kept, by path.
  std::map<std::string, binary_data> files{};
  /// The directory of that run.
  std::string run{};
};

/// A file that the executor has loaded. It may precede any of its messages.
struct loaded_source {
  std::string path{};
  binary_data content{};
};

/// The reply to a request without a result.
struct done {};

/// Replaces any message of the executor.
struct failure {
  std::string text{};
  /// Whether the executor has become unusable.
  bool is_fatal = false;
};

} // namespace caps::channel_wire
