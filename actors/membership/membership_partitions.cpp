// Network partitions and recovery from the messages they drop.

#include "actors/membership/membership.hpp"

#include "models/base/options.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace caps {

namespace {

/// Formats a description such as "nodes 1 and 2 have lost contact with each
/// other".
/// @pre `phrase` starts with "hear" or "have"
std::string describe_partition(const membership_state::partition& x,
                               std::string_view phrase,
                               std::string_view when = "") {
  if (x.edge)
    return fmt::format("nodes {} and {} {} each other{}", x.edge->first,
                       x.edge->second, phrase, when);
  if (x.nodes.size() == 1)
    return fmt::format("node {} {}{} the others{}", x.nodes[0],
                       phrase.starts_with("have") ? "has" : "hears",
                       phrase.substr(4), when);
  return fmt::format("nodes {} {} the others{}", fmt::join(x.nodes, ", "),
                     phrase, when);
}

} // namespace

bool membership_state::partition::parts(node_id a, node_id b) const {
  if (edge)
    return (edge->first == a && edge->second == b)
           || (edge->first == b && edge->second == a);
  auto on_one_side
    = [this](node_id x) { return std::ranges::find(nodes, x) != nodes.end(); };
  return on_one_side(a) != on_one_side(b);
}

void membership_state::broadcast_partition(const partition& x, bool parted) {
  for (const auto& node : config.nodes) {
    std::vector<node_id> peers;
    for (const auto& other : config.nodes)
      if (x.parts(node.id, other.id))
        peers.push_back(other.id);
    if (peers.empty())
      continue;
    if (parted)
      caf::anon_send(node.handle, part_links{std::move(peers)});
    else
      caf::anon_send(node.handle, join_links{std::move(peers)});
  }
}

void membership_state::part(const fault& x) {
  auto id = next_partition++;
  auto& added = partitions[id] = {x.nodes, x.edge, false};
  broadcast_partition(added, true);
  later(config.rules->deadline, [this, id] {
    auto i = partitions.find(id);
    if (i == partitions.end())
      return;
    i->second.detected = true;
    change_after_failure(
      describe_partition(i->second, "have lost contact with"),
      config.rules->deadline);
  });
  if (x.lasts)
    later(*x.lasts, [this, id] { heal_partition(id); });
}

void membership_state::heal_partition(int64_t id) {
  auto i = partitions.find(id);
  if (i == partitions.end())
    return;
  auto ended = std::move(i->second);
  partitions.erase(i);
  broadcast_partition(ended, false);
  // The partition may have dropped a state transfer to a joining node.
  std::vector<node_id> waiting;
  for (const auto& [to, from] : donors)
    if (nodes[static_cast<size_t>(to)] == member_status::beginning
        && ended.parts(to, from))
      waiting.push_back(to);
  for (auto to : waiting)
    nodes[static_cast<size_t>(to)] = member_status::returning;
  if (!waiting.empty())
    change(fmt::format("node{} {} may have missed a state transfer",
                       waiting.size() > 1 ? "s" : "",
                       fmt::join(waiting, ", ")));
  if (ended.detected)
    change(describe_partition(ended, "have contact with", " again"));
  else if (config.waits || !config.tolerates_drops)
    recover_from_drops(ended);
}

void membership_state::recover_from_drops(const partition& ended) {
  auto lost_some = [&](const std::set<node_id>& from) {
    auto to = static_cast<node_id>(&from - senders.data());
    return std::ranges::any_of(from,
                               [&](node_id x) { return ended.parts(x, to); });
  };
  if (!std::ranges::any_of(senders, lost_some))
    return;
  undetected_partitions.push_back(ended);
  change_after_failure(
    describe_partition(ended, "have briefly lost contact with"));
}

std::optional<node_id> membership_state::isolated_server() const {
  for (auto server : config.servers) {
    auto reaches = [&](const member_status& x) {
      auto id = static_cast<node_id>(&x - nodes.data());
      return (x == member_status::member || x == member_status::finished)
             && !config.servers.contains(id) && !parted(id, server);
    };
    if (std::ranges::none_of(nodes, reaches))
      return server;
  }
  return std::nullopt;
}

void membership_state::watch_isolated_server() {
  auto server = isolated_server();
  if (!server)
    isolated_since.reset();
  if (!server || isolated_since)
    return;
  isolated_since = number;
  auto patience = rejoin_timeout();
  later(patience, [this, patience, since = number, id = *server] {
    if (isolated_since == since)
      fail(id,
           fmt::format("parameter server {} has had no reachable worker for {}",
                       id, to_text(patience)));
  });
}

void membership_state::stop_partitioned_workers(node_id server) {
  for (size_t i = 0; i < nodes.size(); ++i)
    if (auto id = static_cast<node_id>(i);
        nodes[i] == member_status::member
        && std::ranges::any_of(partitions, [&](const auto& x) {
             return x.second.parts(id, server);
           }))
      caf::anon_send(handle_of(id), give_up{});
}

bool membership_state::parted(node_id a, node_id b) const {
  return std::ranges::any_of(partitions, [&](const auto& x) {
    return x.second.detected && x.second.parts(a, b);
  });
}

bool membership_state::dropped_messages(node_id a, node_id b) const {
  return std::ranges::any_of(undetected_partitions,
                             [&](const partition& x) { return x.parts(a, b); });
}

} // namespace caps
