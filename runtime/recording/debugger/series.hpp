#pragma once

#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The quantity on the x-axis of a plot.
enum class plot_axis : uint8_t { time, step, epoch };

/// Parses "time", "step" or "epoch".
/// @throws input_error for other text
plot_axis parse_plot_axis(std::string_view text);

/// Returns the axis label: "time (s)", "step" or "epoch".
std::string_view label_of(plot_axis axis);

/// One point of a plot.
struct plot_point {
  double x = 0;
  double y = 0;
};

/// The values of one metric at one node, in event order.
struct series {
  int64_t node = 0;
  std::vector<plot_point> points;
};

/// Reads a metric from a recording for the debugger's `plot`, as one series per
/// node in id order. Long series are downsampled by averaging adjacent points.
/// @param name a metric, or one of the event columns loss, norm, staleness,
///   bytes and waited
/// @param nodes the nodes to include; empty for all
/// @throws input_error if `name` is unknown, listing the valid names
std::vector<series> read_series(recording_file& file, const std::string& name,
                                plot_axis axis,
                                const std::vector<int64_t>& nodes);

/// Like `read_series`, for a field of the protocol's state.
/// @pre `axis` is time or step
std::vector<series> state_series(const state_curve& curve, plot_axis axis,
                                 const std::vector<int64_t>& nodes);

/// Returns the names that `read_series` accepts.
std::vector<std::string> series_names(const recording_file& file);

/// Sorts metric names for a listing, and replaces those that differ only in
/// their neighbor, subject or histogram bin (see schema.hpp) by one pattern,
/// such as "edge.distance.*".
std::vector<std::string>
abbreviate_metrics(const std::vector<std::string>& names);

} // namespace caps
