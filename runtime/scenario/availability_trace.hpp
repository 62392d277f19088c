#pragma once

#include "actors/membership/fault_schedule.hpp"
#include "actors/node/online_times.hpp"
#include "messages/base/file_digest.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace caps {

/// Replays the comings and goings of real machines, such as spot instances or
/// phones. The [availability] table names a CSV file, either of events that add
/// and remove nodes, or of the intervals in which clients are online. See
/// runtime/docs/how_to/membership.md for the formats.
struct availability_trace {
  std::string file;
  /// The file's expected SHA-256.
  file_digest digest;
  /// Run time per unit of time in the file.
  std::chrono::nanoseconds unit = std::chrono::seconds{1};
  /// The time in the file, in its own unit, at which training starts. If no
  /// node is available then, training starts when the first one is.
  double start = 0;
  /// Whether federated clients crash like other nodes, as in schema 9.
  bool crashes_clients = false;

  void describe(option_visitor& visitor);

  /// Returns a `fault_kind::unavailable` for each period in which one of the
  /// `nodes` training nodes is absent; none without a file.
  /// @throws input_error or data_error with the file and line
  std::vector<fault> read_absences(int64_t nodes) const;

  /// Returns when each client of a federated run is online.
  /// @pre there is a file
  /// @throws input_error or data_error with the file and line
  online_times read_online_times(int64_t clients) const;
};

} // namespace caps
