#pragma once

#include "runtime/recording/debugger/diagnosis/fork_judge.hpp"

namespace caps {

/// What is known of a run that went wrong although its gradients were right.
struct update_evidence {
  const run_suspects& suspects;
  /// The result of `fork_judge::run_control`.
  const fork_result& control;
  /// The number of nodes that compute at the same time.
  size_t concurrency = 1;
  /// The stalest message before the anomaly, if any was stale.
  std::optional<event_row> stalest{};
};

/// Tests the settings, the protocol, staleness and the learning rate. If forks
/// single one out, sets the cause, summary and advice of `result`.
void find_update_cause(fork_judge& judge, const update_evidence& known,
                       finding& result);

} // namespace caps
