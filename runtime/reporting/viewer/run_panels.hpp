#pragma once

#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/format/timeline/event_index.hpp"
#include "runtime/recording/format/timeline/run_timeline.hpp"
#include "runtime/reporting/viewer/curves.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// A time range, in nanoseconds since the start of the run.
struct time_window {
  int64_t from = 0;
  int64_t to = 0;
};

/// Computes the JSON data for the viewer's timeline, graph and charts from a
/// recording, downsampled to screen resolution. See ui/src/api.ts for the
/// fields.
class run_panels {
public:
  /// Reads nothing yet. `file` must outlive this object.
  explicit run_panels(recording_file& file);

  /// Loads events for approximately `time` and returns whether more remain.
  /// Queries cover only the loaded events.
  bool read(std::chrono::nanoseconds time);

  const event_index& events() const noexcept { return events_; }
  const run_timeline& timeline() const noexcept { return timeline_; }
  curves& numbers() noexcept { return curves_; }

  /// Returns the typical step time in nanoseconds: the median gradient time, or
  /// 1% of the run if there are no gradients.
  int64_t pace() const;

  /// Returns the time in nanoseconds at which the first few steps, or federated
  /// rounds, have ended. This and `pace` set the viewer's initial time window.
  int64_t opening() const;

  /// Returns the nodes whose computations take much longer than the median
  /// node's, as pairs of an index and that ratio, the slowest first. Only the
  /// computations from the event `first` until before `last` count.
  nlohmann::ordered_json
  stragglers(uint32_t first = 0, uint32_t last = indexed_event::no_event) const;

  /// Returns the `stragglers` of each period in which the settings stay the
  /// same. A fork begins a new period.
  nlohmann::ordered_json straggler_periods() const;

  /// Returns what each of `nodes` did during `window`, for a timeline that is
  /// `columns` wide. Unknown nodes are ignored.
  nlohmann::ordered_json lanes(time_window window,
                               const std::vector<size_t>& nodes,
                               size_t columns) const;

  /// Returns the messages in flight during a window, evenly subsampled to
  /// `limit`. Includes all other events if the total is within the limit.
  nlohmann::ordered_json traffic(time_window window, size_t limit) const;

  /// Returns each `chosen` node's status after `event` and, unless `metric` is
  /// empty, its latest value of that metric.
  /// @pre the nodes exist
  nlohmann::ordered_json moment(uint32_t event, const std::string& metric,
                                const std::vector<size_t>& chosen);

  /// Returns the series of `nodes` (all if empty), and the `node_spread` of
  /// the training nodes or, if they lack the metric, of the others.
  nlohmann::ordered_json curve(const std::string& name, time_window window,
                               size_t points, const std::vector<size_t>& nodes);

private:
  bool scores_joined_model(const std::string& metric) const;
  nlohmann::ordered_json spread(const curve_bundle& all,
                                const std::string& metric);

  recording_file& file_;
  node_roles roles_;
  run_timeline timeline_;
  const event_index& events_ = timeline_.events();
  const std::vector<node_spans>& spans_ = timeline_.spans();
  curves curves_;
  size_t nodes_;
};

} // namespace caps
