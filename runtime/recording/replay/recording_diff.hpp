#pragma once

#include "runtime/os/cpu_kernels.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The values of a metric in two runs at an evaluation, averaged over the
/// nodes.
struct metric_pair {
  std::optional<double> a;
  std::optional<double> b;
};

/// A comparison of two recordings: the first differing event and the training
/// curves.
struct recording_diff {
  /// Number of leading events that are equal, ignoring `wall`.
  int64_t equal = 0;
  /// The first differing event of each recording; `nullopt` if that recording
  /// has ended.
  std::optional<event_row> a;
  std::optional<event_row> b;
  /// The differing columns, if both recordings have the event.
  std::vector<std::string> differences;
  /// The numerical backends of the two runs, if both are recorded and they
  /// differ.
  std::optional<std::pair<cpu_kernels, cpu_kernels>> kernels;
  /// What the two runs computed on, if that differs; see `hardware_of`.
  std::optional<std::pair<std::string, std::string>> hardware;
  /// A line for each run that has used a nondeterministic operator.
  std::vector<std::string> nondeterminism;
  /// Keyed by metric name, then by the number of the evaluation in `unit`.
  /// Empty if the runs use different progress units.
  std::map<std::string, std::map<int64_t, metric_pair>> metrics;
  progress_unit unit = progress_unit::epoch;

  bool same_events() const noexcept { return !a && !b; }

  /// Formats the first differing event and the curves side by side.
  std::string text() const;

  std::string json() const;
};

/// Compares two recordings, event by event.
recording_diff diff(recording_file& a, recording_file& b);

} // namespace caps
