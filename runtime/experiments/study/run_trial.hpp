#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <string>

namespace caps {

/// The options of one trial of a study. The study itself runs in Python, and
/// starts a `caps_runtime` process for each trial.
struct trial_options : run_options {
  /// File descriptor of the `json_channel` to the study's Python process.
  int channel = -1;
  /// The field of summary.json to report after each evaluation; empty to report
  /// none.
  std::string metric;
  /// Continue the partial run in `out` if that run has the same scenario and
  /// has recorded its events. Otherwise, or if resuming fails, start over.
  bool resume = false;
  /// Number of concurrent trials on this machine. They share the GPUs, and
  /// unless `threads` is set, the cores.
  size_t jobs = 1;
  /// A number below `jobs` that no other running trial has.
  size_t job = 0;
};

/// Executes one run of a study, replacing earlier results in `options.out`.
///
/// After each evaluation, also those that a resumed run restores, sends
/// `position` (its epoch, step or other unit) and `value` (as text, since it
/// may not be finite) and waits for a line. Anything but `true` stops the run
/// as if it were interrupted. If the run throws `error`, as when it cannot
/// start, sends the text as `error` and returns its exit code.
/// `options.callback_fd` may be the same channel.
exit_code run_trial(const trial_options& options, const components& registry);

} // namespace caps
