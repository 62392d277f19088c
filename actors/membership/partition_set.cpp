// Tracks injected network partitions for the membership actor. A partition
// drops messages from its start, but changes the list of live nodes and their
// edges only once it is `detected`. `undetected_` remembers partitions that
// healed before that, because nodes may still wait for the messages that they
// dropped.

#include "actors/membership/partition_set.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace caps {

bool network_partition::separates(node_id a, node_id b) const {
  if (edge)
    return (edge->first == a && edge->second == b)
           || (edge->first == b && edge->second == a);
  auto on_one_side
    = [this](node_id x) { return std::ranges::contains(nodes, x); };
  return on_one_side(a) != on_one_side(b);
}

std::string network_partition::describe(std::string_view phrase) const {
  if (edge)
    return fmt::format("nodes {} and {} have {} with each other", edge->first,
                       edge->second, phrase);
  if (nodes.size() == 1)
    return fmt::format("node {} has {} with the others", nodes[0], phrase);
  return fmt::format("nodes {} have {} with the others", fmt::join(nodes, ", "),
                     phrase);
}

int64_t partition_set::add(network_partition partition) {
  active_.emplace(next_id_, std::move(partition));
  return next_id_++;
}

const network_partition* partition_set::detect(int64_t id) {
  auto i = active_.find(id);
  if (i == active_.end())
    return nullptr;
  i->second.detected = true;
  return &i->second;
}

std::optional<network_partition> partition_set::heal(int64_t id) {
  auto entry = active_.extract(id);
  if (entry.empty())
    return std::nullopt;
  return std::move(entry.mapped());
}

std::optional<int64_t> partition_set::oldest() const {
  if (active_.empty())
    return std::nullopt;
  return active_.begin()->first;
}

bool partition_set::separates(node_id a, node_id b) const {
  return std::ranges::any_of(
    active_, [&](const auto& entry) { return entry.second.separates(a, b); });
}

bool partition_set::detected_between(node_id a, node_id b) const {
  return std::ranges::any_of(active_, [&](const auto& entry) {
    return entry.second.detected && entry.second.separates(a, b);
  });
}

bool partition_set::dropped_messages(node_id a, node_id b) const {
  return std::ranges::any_of(undetected_,
                             [&](const auto& x) { return x.separates(a, b); });
}

} // namespace caps
