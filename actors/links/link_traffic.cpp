// Computes the delay, loss and duplication of each message on one link. The
// link's `delay_injector` calls it. A trace is a file of latencies, which the
// messages use in turn.

#include "actors/links/link_traffic.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "models/tensor/random_state.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

link_traffic::link_traffic(link_model link, random_stream stream)
  : link_(std::move(link)), stream_(stream) {}

send_outcome link_traffic::send(duration now, size_t bytes, bool may_be_lost) {
  auto left = leave(now, bytes);
  auto result = draw_outcome(may_be_lost);
  for (auto& delay : result.delays)
    delay += left;
  return result;
}

/// Like `send`, for a message that also crosses the simulated network. The time
/// at the link's bandwidth is kept apart from the delays, because it overlaps
/// with the network's transmission.
void link_traffic::apply_to(transfer& message, duration now, size_t bytes,
                            bool may_be_lost) {
  if (message.request.is_mark) {
    message.request.edge_time = queueing_delay(now);
    return;
  }
  message.request.edge_time = leave(now, bytes);
  message.outcome = draw_outcome(may_be_lost);
}

send_outcome link_traffic::draw_outcome(bool may_be_lost) {
  // Draw every random value for every message, so that one message's outcome
  // does not shift the stream for later ones.
  auto lost = draw(link_.drop) && may_be_lost;
  auto twice = draw(link_.duplicate);
  auto held_back = draw(link_.reorder) ? link_.reorder_delay : duration{0};
  auto latency = draw_latency();
  send_outcome result;
  result.delays[0] = latency + held_back;
  // A trace has one latency per message, copies included.
  if (link_.duplicate > 0)
    result.delays[1] = link_.trace_latencies ? latency : draw_latency();
  result.copies = lost ? 0 : twice ? 2 : 1;
  longest_delay_ = std::max(longest_delay_, std::ranges::max(result.delays));
  return result;
}

void link_traffic::visit_state(state_visitor& visitor) {
  visit_random(visitor, "stream", stream_);
  visit_value(visitor, "free_at", free_at_);
  visit_value(visitor, "next_in_trace", next_in_trace_);
}

link_traffic::duration link_traffic::leave(duration now, size_t bytes) {
  if (link_.bandwidth == 0)
    return duration{0};
  auto seconds = static_cast<double>(bytes) / link_.bandwidth;
  auto time = bounded_duration(duration{1} * std::ceil(seconds * 1e9));
  free_at_ = std::min(std::max(free_at_, now) + time, now + duration_max);
  return free_at_ - now;
}

link_traffic::duration link_traffic::draw_latency() {
  if (link_.trace_latencies) {
    const auto& all = *link_.trace_latencies;
    return all[(link_.trace_start + next_in_trace_++) % all.size()];
  }
  if (link_.jitter.count() == 0)
    return link_.latency;
  auto deviation = link_.distribution == "uniform" ? 2 * stream_.uniform() - 1
                                                   : stream_.normal();
  return bounded_duration(link_.latency + link_.jitter * deviation);
}

bool link_traffic::draw(double probability) {
  return probability > 0 && stream_.uniform() < probability;
}

random_stream link_stream(uint64_t seed, node_id from, node_id to) {
  return random_stream{seed, from, fmt::format("link {}", to)};
}

} // namespace caps
