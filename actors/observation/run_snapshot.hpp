#pragma once

#include "actors/observation/shared_bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The state of a node whose process was down during a snapshot: a safetensors
/// file without tensors. Such a node rejoins when the run resumes.
inline constexpr std::string_view absent_node_state{"\2\0\0\0\0\0\0\0{}", 10};

/// `run_snapshot::views` entry of a node whose process is down.
inline constexpr int64_t unreachable_view = -2;

/// A snapshot of a whole run between two events: all state needed to resume it
/// with the same plan, on either clock. Resume, fork, replay and failover all
/// restore it. In a multi-process run, each process contributes a share, which
/// holds only its own nodes and in-flight messages.
struct run_snapshot {
  /// Sequence number of the last event included.
  int64_t position = 0;
  /// In a multi-process run, the snapshot number, from 1; 0 once the recording
  /// parts are merged, and in a single process.
  int64_t number = 0;
  /// The clock, in-flight messages, links, coordinator and evaluator, as a
  /// safetensors file.
  shared_bytes run;
  /// Node states (`node::visit_state`) as safetensors files, by id; empty for
  /// nodes of other processes, and for clients that have no actor yet (see
  /// `node_directory`).
  std::vector<shared_bytes> nodes;
  /// The metrics history as a sequence of safetensors files. A newly taken
  /// snapshot holds only the metrics since the previous one.
  std::vector<std::string> observed;

  /// What one node process adds to `run`. Events and times are those of its
  /// recording part.
  struct process_state {
    size_t process = 0;
    int64_t position = 0;
    /// Time of the event at `position`, in nanoseconds.
    int64_t time = 0;
    shared_bytes run;
  };

  /// Only if `number` is set: the processes that were up, by ascending index,
  /// and the head's elapsed time in nanoseconds.
  std::vector<process_state> processes{};
  int64_t elapsed = 0;
  /// The number of each node's membership view (its list of live nodes), by id;
  /// set only in one process's share. A node process gives the
  /// `saved_node::view` of its nodes. The head gives the values that its
  /// membership state implies, or none if membership is fixed.
  std::vector<int64_t> views{};

  /// Whether this share only says that its process has given up the snapshot.
  bool is_abandoned() const noexcept { return run.empty(); }

  size_t size_bytes() const noexcept {
    auto result = run.size();
    for (const auto& share : processes)
      result += share.run.size();
    for (const auto& file : nodes)
      result += file.size();
    for (const auto& file : observed)
      result += file.size();
    return result;
  }
};

} // namespace caps
