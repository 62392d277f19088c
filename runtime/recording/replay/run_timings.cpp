// Measures step times, message latencies, throughput and staleness in a
// recording, so that a simulation can be calibrated to a real run. An event's
// `sent` is the time of its cause: when the message was sent, or the
// computation began.

#include "runtime/recording/replay/run_timings.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <optional>

namespace caps {

double run_throughput::mean_staleness() const {
  double sum = 0, count = 0;
  for (auto [versions, messages] : staleness) {
    sum += static_cast<double>(versions) * static_cast<double>(messages);
    count += static_cast<double>(messages);
  }
  return count > 0 ? sum / count : 0;
}

run_timings measure_run(recording_file& file) {
  run_timings result;
  std::optional<int64_t> first;
  int64_t last = 0;
  double busy = 0;
  // When each node began to wait for a full edge, which ends its computation.
  std::map<node_id, int64_t> waits_since;
  query rows{file, "SELECT kind, source, destination, time, sent, staleness "
                   "FROM event ORDER BY sequence"};
  while (rows.next()) {
    auto source = rows.node(1);
    auto destination = rows.node(2);
    auto time = rows.number(3);
    auto sent = rows.integer(4);
    first = first.value_or(time);
    if (auto staleness = rows.integer(5))
      ++result.throughput.staleness[*staleness];
    if (rows.text(0) == event_kind::gradient_ready) {
      ++result.throughput.gradients;
      last = time;
      auto wait = waits_since.extract(destination);
      if (sent) {
        auto end = wait && wait.mapped() >= *sent ? wait.mapped() : time;
        result.step_times[destination].push_back(end - *sent);
        busy += static_cast<double>(end - *sent);
      }
    } else if (rows.text(0) == event_kind::edge_full) {
      waits_since.try_emplace(destination, time);
    } else if (sent && source >= 0 && source != destination) {
      result.latencies[{source, destination}].push_back(time - *sent);
    }
  }
  auto length = static_cast<double>(last - first.value_or(last));
  result.throughput.seconds = length / 1e9;
  if (length > 0 && !result.step_times.empty())
    result.throughput.waiting
      = 1 - busy / (length * static_cast<double>(result.step_times.size()));
  return result;
}

void require_gradients(const run_timings& measured) {
  if (measured.step_times.empty())
    throw input_error("cannot calibrate: no gradient was computed in this run");
}

} // namespace caps
