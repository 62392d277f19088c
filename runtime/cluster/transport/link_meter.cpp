// Collects traffic and latency statistics for each node-to-node edge between
// processes, on the real transport. Node processes report them to the head, for
// edges.csv and the live status. `take` counts a message into a link's send
// queue, and `leave` out of it.

#include "runtime/cluster/transport/link_meter.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

namespace caps {

namespace {

bool is_edge(node_id from, node_id to) {
  return from > no_node && to > no_node;
}

} // namespace

void latency_histogram::add(int64_t nanoseconds) noexcept {
  auto time = nanoseconds > 0 ? static_cast<uint64_t>(nanoseconds) : 0;
  ++counts_[std::min(place_of(time), counts_.size() - 1)];
  ++total_;
}

std::optional<double> latency_histogram::quantile(double share) const {
  if (total_ == 0)
    return std::nullopt;
  auto rank = static_cast<uint64_t>(std::ceil(share * double(total_)));
  size_t i = 0;
  for (uint64_t seen = counts_[0]; seen < rank && i + 1 < counts_.size();)
    seen += counts_[++i];
  if (i < steps_per_octave)
    return double(i) * 1e-9;
  // Return the midpoint of the bucket.
  auto octave = static_cast<int>(i) / steps_per_octave - 1;
  auto step = static_cast<double>(i % steps_per_octave) + 0.5;
  return std::ldexp(steps_per_octave + step, octave) * 1e-9;
}

size_t latency_histogram::place_of(uint64_t nanoseconds) noexcept {
  constexpr int first_bits = std::bit_width(unsigned{steps_per_octave}) - 1;
  if (nanoseconds < steps_per_octave)
    return nanoseconds;
  // The value has `first_bits + 1 + octave` bits; the leading ones select the
  // bucket.
  auto octave = std::bit_width(nanoseconds) - 1 - first_bits;
  auto step = (nanoseconds >> octave) % steps_per_octave;
  return static_cast<size_t>(octave + 1) * steps_per_octave + step;
}

void link_meter::take(node_id from, node_id to) {
  if (!is_edge(from, to))
    return;
  std::lock_guard lock{mutex_};
  auto& counters = sent_[{from, to}];
  counters.from = from;
  counters.to = to;
  ++counters.messages;
  ++counters.waiting;
}

void link_meter::begin(node_id from, node_id to, size_t bytes,
                       uint64_t retransmissions) {
  if (!is_edge(from, to))
    return;
  std::lock_guard lock{mutex_};
  auto& counters = sent_[{from, to}];
  counters.bytes += bytes;
  counters.retransmissions = retransmissions;
}

void link_meter::leave(node_id from, node_id to) {
  if (!is_edge(from, to))
    return;
  std::lock_guard lock{mutex_};
  --sent_[{from, to}].waiting;
}

void link_meter::receive(node_id from, node_id to, int64_t nanoseconds) {
  if (!is_edge(from, to))
    return;
  std::lock_guard lock{mutex_};
  latency_[{from, to}].add(nanoseconds);
}

void link_meter::add_to(link_report& result) const {
  std::lock_guard lock{mutex_};
  for (const auto& [ends, counters] : sent_)
    result.sent.push_back(counters);
  for (const auto& [ends, histogram] : latency_)
    result.received.push_back({ends.first, ends.second,
                               histogram.quantile(0.5).value_or(0),
                               histogram.quantile(0.99).value_or(0)});
}

} // namespace caps
