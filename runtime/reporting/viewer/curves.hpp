#pragma once

#include "actors/observation/run_metrics.hpp"
#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/timeline/event_index.hpp"
#include "runtime/recording/format/timeline/spans.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

// Reads, caches and downsamples the data for the browser viewer's line charts.
// `run_panels` converts the results to JSON.

namespace caps {

/// One data point of a chart in the viewer. The viewer derives these points
/// from a recording and keeps them in memory; a run never writes them.
struct metric_point {
  /// Simulated or elapsed time in nanoseconds.
  int64_t time = 0;
  /// Sequence number of the last event that started before the measurement.
  int64_t sequence = 0;
  /// Node index; equal to the node count for a run-level metric.
  uint32_t node = 0;
  /// Infinity stands for any non-finite value, as after a divergence. NaN
  /// cannot, because it means "no value" in the viewer's data.
  float value = 0;
};

/// The time series of all nodes on a shared time axis.
struct curve_bundle {
  /// Nanoseconds, ascending.
  std::vector<int64_t> times;
  /// The series of each node, by node index, with one value per time, NaN if
  /// missing. Empty for a node without values. An extra last entry holds the
  /// run-level series.
  std::vector<std::vector<float>> nodes;
  /// Each node's first NaN or infinity in each time bin. `nodes` omits them.
  std::vector<metric_point> non_finite;
};

/// Provides a run's time series to the viewer: recorded metrics, event fields
/// (loss, norm, staleness, bytes) and the derived "waited" and "mean_distance".
class curves {
public:
  /// All arguments must outlive this object.
  curves(recording_file& file, const event_index& events,
         const std::vector<node_spans>& spans)
    : file_(file), events_(events), spans_(spans) {}

  /// Returns all series names, except per-edge metrics, histogram bins and
  /// fields that no event has.
  std::vector<std::string> names() const;

  /// Returns each node's values in [from, to] (nanoseconds), averaged in
  /// `points` equal time bins. A bin has the time of its latest value.
  /// @throws input_error if `name` is unknown
  curve_bundle between(const std::string& name, int64_t from, int64_t to,
                       size_t points);

  /// Returns the aggregate over the nodes of a column of metrics.csv, as
  /// reports draw it. The result is valid until the next call.
  const time_curve& aggregate(const metric_column& column);

  /// Returns each node's latest value at `event`, by node index; NaN if it has
  /// none.
  std::vector<float> at(const std::string& name, uint32_t event);

  /// Provides each field of `history`, which may be null, as the series
  /// "state NAME". `names` does not list these.
  void use_history(std::shared_ptr<const state_history> history);

  /// Call when the recording has grown.
  void follow();

private:
  const std::vector<metric_point>& values_of(const std::string& name);

  recording_file& file_;
  const event_index& events_;
  const std::vector<node_spans>& spans_;
  /// The fields that none of the first `seen_` events has.
  std::vector<std::string> absent_fields_{"loss", "norm", "staleness", "bytes"};
  size_t seen_ = 0;
  std::shared_ptr<const state_history> history_;
  /// Cache of recently requested series.
  std::map<std::string, std::vector<metric_point>> cache_;
  std::map<std::string, time_curve> aggregates_;
};

} // namespace caps
