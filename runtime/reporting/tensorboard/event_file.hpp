#pragma once

#include "runtime/reporting/tensorboard/record_file.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// Timestamp of a TensorBoard event.
struct event_time {
  /// Unix time.
  double seconds = 0;
  /// Training step, TensorBoard's default x-axis.
  int64_t step = 0;
};

/// A scalar summary. Tag prefixes up to a "/" group charts into sections.
struct tagged_scalar {
  std::string tag;
  double value = 0;
};

/// A histogram summary of integer values.
struct tagged_counts {
  std::string tag;
  std::map<int64_t, double> counts;
};

/// A summary for a TensorBoard plugin.
struct plugin_value {
  std::string tag;
  /// Plugin name, such as "hparams".
  std::string plugin;
  /// Plugin-specific data, usually a serialized protobuf message.
  std::string content;
};

/// Writes a TensorBoard event file that can be read during the run. All writes
/// throw `error` on failure.
class event_file {
public:
  /// Creates the file. TensorBoard requires "tfevents" in its name.
  event_file(std::filesystem::path file, double seconds);

  /// Appends scalars and histograms as one event. Scalars are stored as
  /// float32.
  void append(const event_time& when, const std::vector<tagged_scalar>& scalars,
              const std::vector<tagged_counts>& histograms = {});

  void append_plugin(const event_time& when, const plugin_value& x);

private:
  record_file out_;
};

} // namespace caps
