// Nodes that hear nothing of each other for a while, and what is lost
// meanwhile.

#include "actors/membership/membership.hpp"

#include "models/options.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace caps {

namespace {

/// Such as "nodes 1 and 2 hear nothing of each other", for `heard` "hear
/// nothing of". @pre that begins with "hear" or "have"
std::string tell(const membership_state::partition& x, std::string_view heard,
                 std::string_view when = "") {
  if (x.edge)
    return fmt::format("nodes {} and {} {} each other{}", x.edge->first,
                       x.edge->second, heard, when);
  if (x.nodes.size() == 1)
    return fmt::format("node {} {}{} the others{}", x.nodes[0],
                       heard.starts_with("have") ? "has" : "hears",
                       heard.substr(4), when);
  return fmt::format("nodes {} {} the others{}", fmt::join(x.nodes, ", "),
                     heard, when);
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

void membership_state::tell_of(const partition& x, bool parted) {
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
  tell_of(added, true);
  later(config.rules->deadline, [this, id] {
    auto i = partitions.find(id);
    if (i == partitions.end())
      return;
    i->second.noticed = true;
    change_after_failure(tell(i->second, "hear nothing of"),
                         config.rules->deadline);
  });
  if (x.lasts)
    later(*x.lasts, [this, id] { join_parts(id); });
}

void membership_state::join_parts(int64_t id) {
  auto i = partitions.find(id);
  if (i == partitions.end())
    return;
  auto ended = std::move(i->second);
  partitions.erase(i);
  tell_of(ended, false);
  // The state that a node was to begin with may have been sent meanwhile.
  std::vector<node_id> waiting;
  for (const auto& [to, from] : donors)
    if (nodes[static_cast<size_t>(to)] == standing::beginning
        && ended.parts(to, from))
      waiting.push_back(to);
  for (auto to : waiting)
    nodes[static_cast<size_t>(to)] = standing::returning;
  if (!waiting.empty())
    change(fmt::format("node{} {} may have missed a state to begin with",
                       waiting.size() > 1 ? "s" : "",
                       fmt::join(waiting, ", ")));
  if (ended.noticed)
    change(tell(ended, "hear of", " again"));
  else if (config.waits || !config.bears_loss)
    forget_lost(ended);
}

void membership_state::forget_lost(const partition& ended) {
  auto lost_some = [&](const std::set<node_id>& from) {
    auto to = static_cast<node_id>(&from - senders.data());
    return std::ranges::any_of(from,
                               [&](node_id x) { return ended.parts(x, to); });
  };
  if (!std::ranges::any_of(senders, lost_some))
    return;
  unnoticed.push_back(ended);
  change_after_failure(tell(ended, "have heard nothing of"));
}

std::optional<node_id> membership_state::lone_server() const {
  for (auto server : config.servers) {
    auto reaches = [&](const standing& x) {
      auto id = static_cast<node_id>(&x - nodes.data());
      return (x == standing::member || x == standing::finished)
             && !config.servers.contains(id) && !parted(id, server);
    };
    if (std::ranges::none_of(nodes, reaches))
      return server;
  }
  return std::nullopt;
}

void membership_state::watch_lone_server() {
  auto server = lone_server();
  if (!server)
    alone_since.reset();
  if (!server || alone_since)
    return;
  alone_since = number;
  auto patience = longest_wait();
  later(patience, [this, patience, since = number, id = *server] {
    if (alone_since == since)
      fail(id, fmt::format("parameter server {} has heard of no worker for {}",
                           id, to_text(patience)));
  });
}

void membership_state::end_unreached(node_id server) {
  for (size_t i = 0; i < nodes.size(); ++i)
    if (auto id = static_cast<node_id>(i);
        nodes[i] == standing::member
        && std::ranges::any_of(partitions, [&](const auto& x) {
             return x.second.parts(id, server);
           }))
      caf::anon_send(handle_of(id), give_up{});
}

bool membership_state::parted(node_id a, node_id b) const {
  return std::ranges::any_of(partitions, [&](const auto& x) {
    return x.second.noticed && x.second.parts(a, b);
  });
}

bool membership_state::has_lost(node_id a, node_id b) const {
  return std::ranges::any_of(unnoticed,
                             [&](const partition& x) { return x.parts(a, b); });
}

} // namespace caps
