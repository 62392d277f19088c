#pragma once

#include "actors/membership/fault_schedule.hpp"
#include "messages/base/file_digest.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace caps {

/// Replays the comings and goings of real machines, such as spot instances. The
/// [availability] table names a CSV file of the times at which nodes are added
/// and removed, and planning turns its rows into faults. See
/// actors/membership/README.md for the format.
struct availability_trace {
  std::string file;
  /// The file's expected SHA-256.
  file_digest digest;
  /// Run time per unit of time in the file.
  std::chrono::nanoseconds unit = std::chrono::seconds{1};
  /// The time in the file, in its own unit, at which training starts. If no
  /// node is available then, training starts when the first one is.
  double start = 0;

  void describe(option_visitor& visitor);

  /// Returns a `fault_kind::unavailable` for each period in which one of the
  /// `nodes` training nodes is absent; none without a file.
  /// @throws input_error or data_error with the file and line
  std::vector<fault> read(int64_t nodes) const;
};

} // namespace caps
