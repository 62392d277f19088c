#pragma once

#include "runtime/os/unique_fd.hpp"

#include <array>
#include <cstddef>

namespace caps {

/// The descriptors that the head holds for a local worker, apart from the data
/// link. A standby needs them to take over.
struct member_files {
  enum kind : size_t {
    /// The process's pidfd.
    itself,
    /// The head's end of the heartbeat socket.
    heartbeat_fd,
    /// Socket for passing the worker connections to restarted processes or a
    /// new head.
    streams,
  };
  static constexpr size_t kinds = 3;

  std::array<unique_fd, kinds> all;

  const unique_fd& operator[](kind x) const { return all[x]; }
  unique_fd& operator[](kind x) { return all[x]; }

  bool complete() const noexcept {
    return all[itself] && all[heartbeat_fd] && all[streams];
  }
};

} // namespace caps
