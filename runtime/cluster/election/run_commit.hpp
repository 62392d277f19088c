#pragma once

#include "messages/base/errors.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// The state of a run that its elected head stores in etcd. It tells the next
/// head where to resume from, and the hosts whether the run has finished.
struct run_commit {
  /// The term whose output directory holds the run; 0 before the first commit.
  int64_t term = 0;
  /// The run's exit code, once it has finished.
  std::optional<exit_code> outcome{};

  /// Returns JSON, such as {"term":7,"exit_code":0}.
  std::string text() const;
};

/// @param text the result of `run_commit::text`, or empty
/// @throws data_error if it is neither
run_commit parse_run_commit(const std::string& text);

} // namespace caps
