// Metrics that the viewer computes from a recording's events and snapshots: the
// duration of each wait, and each peer's L2 distance from the mean of all
// peers' parameters.

#include "runtime/reporting/viewer/derived_metrics.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/reporting/viewer/layer_statistics.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Maximum number of parameter values to read for one curve.
constexpr size_t parameters_read_max = 20'000'000;

/// Returns, for each position (such as an epoch) with parameter snapshots, the
/// event of its last snapshot.
std::vector<int64_t> last_events_by_position(recording_file& file) {
  query rows{file, "SELECT max(sequence) FROM snapshot WHERE kind = "
                   "'parameters' AND epoch > 0 GROUP BY epoch ORDER BY 1"};
  return rows.numbers();
}

double distance(const node_state& state, const node_state& other) {
  double squares = 0;
  for (size_t i = 0; i < state.parts.size(); ++i)
    for (size_t k = 0; k < state.parts[i].values.size(); ++k) {
      auto apart = state.parts[i].values[k] - other.parts[i].values[k];
      squares += apart * apart;
    }
  return std::sqrt(squares);
}

size_t size_of(const node_state& state) {
  size_t result = 0;
  for (const auto& part : state.parts)
    result += part.values.size();
  return result;
}

} // namespace

std::vector<metric_point> waiting_times(const event_index& events,
                                        const std::vector<node_spans>& spans) {
  std::vector<metric_point> result;
  for (size_t i = 0; i < spans.size(); ++i) {
    for (const auto& wait : spans[i].all())
      if (wait.activity == node_activity::waiting)
        result.push_back(
          {wait.end, events.number_of(wait.last), static_cast<uint32_t>(i),
           static_cast<float>(1e-9
                              * static_cast<double>(wait.end - wait.begin))});
  }
  std::ranges::sort(result, {}, &metric_point::sequence);
  return result;
}

std::vector<metric_point> distances_to_mean(recording_file& file,
                                            const event_index& events) {
  if (!file.roles().owners.empty()) // no peer has a whole model
    return {};
  std::vector<int64_t> peers;
  std::vector<uint32_t> peer_indices;
  for (size_t i = 0; i < file.nodes().size(); ++i)
    if (file.nodes()[i].role == "peer") {
      peers.push_back(file.nodes()[i].id);
      peer_indices.push_back(static_cast<uint32_t>(i));
    }
  std::vector<metric_point> result;
  auto ends = last_events_by_position(file);
  snapshot_states states{file};
  size_t stride = 1;
  for (size_t i = 0; i < ends.size(); i += stride) {
    auto place = events.place_of(ends[i]);
    if (peers.size() < 2 || place == indexed_event::no_event)
      break;
    try {
      auto mean = mean_of(states, peers, ends[i]);
      // The model's size is known now, so skip positions to stay within the
      // budget.
      stride = std::max(stride, ends.size() * peers.size() * size_of(mean)
                                  / parameters_read_max);
      for (size_t k = 0; k < peers.size(); ++k)
        result.push_back(
          {events[place].time, ends[i], peer_indices[k],
           static_cast<float>(distance(
             *states.find(state_kind::weights, peers[k], ends[i]), mean))});
    } catch (const input_error&) {
      // A peer has no parameters at this event.
    }
  }
  return result;
}

} // namespace caps
