#pragma once

#include "actors/node/online_times.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// Says when the clients of a recorded federated run were offline. No event
/// records that, so it comes from the run's availability trace. Nodes are
/// indices, as in `event_index`, and times are in nanoseconds.
class client_availability {
public:
  static constexpr int64_t never = online_times::never.count();

  struct status {
    bool is_online = true;
    /// When `is_online` changes next; may be `never`.
    int64_t until = never;
  };

  /// Reads the trace. Without one, all nodes are always online.
  explicit client_availability(recording_file& file);

  bool has_trace() const noexcept { return times_.has_value(); }

  status at(size_t node, int64_t time) const;

  /// Returns when the status that `node` has at `time` began.
  int64_t since(size_t node, int64_t time) const;

  /// Why the trace could not be read; empty if it could, or if there is none.
  const std::string& problem() const noexcept { return problem_; }

private:
  std::optional<online_times> times_;
  size_t clients_ = 0;
  std::string problem_;
};

} // namespace caps
