#pragma once

#include "messages/base/random_stream.hpp"
#include "messages/node_id.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// The faults that can be injected into nodes and edges.
enum class fault_kind : uint8_t {
  /// A node crashes permanently.
  crash,
  /// A node crashes and restarts with its state lost.
  restart,
  /// A node is suspended temporarily.
  pause,
  /// A node leaves gracefully.
  leave,
  /// A node joins late.
  join,
  /// Drops all messages between a set of nodes and the rest, or on one edge.
  partition,
  /// All partitions end.
  heal,
  /// A node crashes and cannot rejoin before `at + lasts`, as an availability
  /// trace says.
  unavailable,
};

/// Returns the name used in scenario files.
std::string_view to_string(fault_kind kind);

/// A single or recurring fault.
struct fault {
  using duration = std::chrono::nanoseconds;

  fault_kind kind = fault_kind::crash;
  /// The affected nodes. With `gap`, each occurrence picks one at random. For a
  /// partition, one side.
  std::vector<node_id> nodes;
  /// The endpoints of a single-edge partition.
  std::optional<std::pair<node_id, node_id>> edge;
  /// Time since training started; with `gap`, the start of the Poisson process.
  duration at{0};
  /// Duration of the fault; empty if permanent.
  std::optional<duration> lasts;
  /// Mean interval of a recurring fault (a Poisson process).
  std::optional<duration> gap;

  bool operator==(const fault&) const = default;

  /// Whether the nodes are missing from the first view.
  bool starts_offline() const {
    return kind == fault_kind::join
           || (kind == fault_kind::unavailable && at.count() == 0);
  }

  /// Whether `time` is within the duration of a one-time fault.
  bool covers(duration time) const {
    return at <= time && (!lasts || time < at + *lasts);
  }
};

/// Yields a run's injected faults in time order. The seed determines the random
/// ones. The membership actor applies them.
class fault_schedule {
public:
  using duration = fault::duration;

  fault_schedule(const std::vector<fault>& faults, uint64_t seed);

  /// Returns the time of the next fault, if any.
  std::optional<duration> next() const;

  /// Removes and returns the next fault occurrence.
  /// @pre `next()` has a value
  fault take();

private:
  struct occurrence {
    fault what;
    /// Draws the times and nodes of a recurring fault.
    std::optional<random_stream> stream{};
  };

  /// Adds the first occurrence of a recurring fault after `what.at`.
  void draw(fault what, random_stream stream);

  /// The one-time faults and the next occurrence of each recurring one, by time
  /// and by whether they recur. Ties are in the order of insertion.
  std::multimap<std::pair<duration, bool>, occurrence> due_;
};

} // namespace caps
