#pragma once

#include "runtime/recording/debugger/diagnosis/fork_judge.hpp"

// Finds the cause of an anomaly by experiment: for each suspect, the diagnosis
// runs a fork, which repeats the run without that suspect.
//
// A healthy fork alone does not prove the suspect to be at fault. It may only
// have triggered a bug elsewhere, or tipped a run that was barely stable. So
// all suspects are tried. A suspect is the cause only if removing no other
// suspect helps, and if it passes the further checks in cause_search.cpp.

namespace caps {

/// A suspect without which the run goes better.
struct cause_candidate : suspect_setting {
  /// The fork that `remedy` describes.
  intervention change{};
  std::string advice{};
};

/// What is known of a run before its suspects are tried.
struct cause_evidence {
  const gradient_history& history;
  /// The fork without any change, which has reproduced the anomaly.
  const fork_result& control;
  /// The most extreme samples of an abnormal batch.
  std::set<int64_t> samples{};
  /// The highest staleness before the anomaly, in steps; 0 for none.
  int64_t staleness = 0;
  /// Whether an anomaly was observed. If not, only samples and injected faults
  /// are tried, unless one of them did harm. This keeps a setting that merely
  /// slows training down from being reported as a fault.
  bool has_anomaly = true;
};

/// The result of `search_causes`: all suspects whose removal helped.
struct cause_candidates {
  std::vector<cause_candidate> all{};
  /// Whether the samples explain the anomaly, but did no lasting harm.
  bool has_recovered = false;

  /// Returns the cause, or null if the forks single out none.
  const cause_candidate* confirmed() const {
    return all.size() == 1 && all[0].doubt.empty() ? all.data() : nullptr;
  }
};

/// Tries the samples, attacks, settings, the protocol, staleness and the
/// learning rate.
/// @throws error at the time limit
cause_candidates search_causes(run_forks& forks, fork_judge& judge,
                               const cause_evidence& known);

/// Removes the most extreme samples from `samples` and returns them. The group
/// ends where the next sample is more than 10 times less extreme.
std::set<int64_t> take_worst(sample_excesses& samples);

} // namespace caps
