// Yields a run's injected faults in time order. The membership actor applies
// them. A fault with a `gap` recurs as a Poisson process with that mean
// interval, and each occurrence hits one of its nodes at random.

#include "actors/membership/fault_schedule.hpp"

#include "messages/base/checked_arithmetic.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace caps {

std::string_view to_string(fault_kind kind) {
  switch (kind) {
    case fault_kind::crash:
      return "crash";
    case fault_kind::restart:
      return "restart";
    case fault_kind::pause:
      return "pause";
    case fault_kind::leave:
      return "leave";
    case fault_kind::join:
      return "join";
    case fault_kind::partition:
      return "partition";
    case fault_kind::heal:
      return "heal";
    case fault_kind::unavailable:
      return "unavailable";
  }
  return "?";
}

fault_schedule::fault_schedule(const std::vector<fault>& faults,
                               uint64_t seed) {
  for (size_t recurring = 0; const auto& entry : faults)
    if (entry.gap)
      draw(entry, {seed, no_node, fmt::format("faults {}", recurring++)});
    else
      due_.insert({{entry.at, false}, {entry}});
}

std::optional<fault_schedule::duration> fault_schedule::next() const {
  if (due_.empty())
    return std::nullopt;
  return due_.begin()->first.first;
}

fault fault_schedule::take() {
  auto [what, stream] = std::move(due_.extract(due_.begin()).mapped());
  if (stream) {
    auto hit = what.nodes[stream->below(what.nodes.size())];
    draw(what, *stream);
    what.gap.reset();
    what.nodes = {hit};
  }
  return what;
}

void fault_schedule::draw(fault what, random_stream stream) {
  // The gaps of a Poisson process are exponentially distributed.
  what.at += bounded_duration(-std::log1p(-stream.uniform()) * *what.gap);
  due_.insert({{what.at, true}, {what, stream}});
}

} // namespace caps
