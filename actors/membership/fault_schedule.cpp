// Yields a run's injected faults in time order. The membership actor applies
// them. A fault with a `gap` recurs as a Poisson process with that mean
// interval, and each occurrence hits one of its nodes at random. `due_` holds
// the one-time faults, and `drawn_` the next occurrence of each recurring one.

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

fault_schedule::fault_schedule(std::vector<fault> faults, uint64_t seed) {
  for (auto& entry : faults) {
    if (!entry.gap) {
      due_.emplace(entry.at, std::move(entry));
      continue;
    }
    auto number = processes_.size();
    auto at = entry.at;
    processes_.push_back(
      {std::move(entry),
       random_stream{seed, no_node, fmt::format("faults {}", number)}});
    draw(number, at);
  }
}

std::optional<fault_schedule::duration> fault_schedule::next() const {
  std::optional<duration> result;
  if (!due_.empty())
    result = due_.begin()->first;
  if (!drawn_.empty() && (!result || drawn_.begin()->first < *result))
    result = drawn_.begin()->first;
  return result;
}

fault fault_schedule::take() {
  auto drawn = !drawn_.empty()
               && (due_.empty() || drawn_.begin()->first < due_.begin()->first);
  if (!drawn) {
    auto result = std::move(due_.begin()->second);
    due_.erase(due_.begin());
    return result;
  }
  auto [at, number] = *drawn_.begin();
  drawn_.erase(drawn_.begin());
  auto& source = processes_[number];
  auto result = source.what;
  result.gap.reset();
  result.at = at;
  result.nodes = {source.what.nodes[static_cast<size_t>(
    source.stream.below(source.what.nodes.size()))]};
  draw(number, at);
  return result;
}

void fault_schedule::draw(size_t number, duration after) {
  auto& source = processes_[number];
  // The gaps of a Poisson process are exponentially distributed.
  auto gap = -std::log1p(-source.stream.uniform()) * *source.what.gap;
  drawn_.emplace(after + bounded_duration(gap), number);
}

} // namespace caps
