// The view change protocol: proposal, step bounds and commit.

#include "actors/membership/membership.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace caps {

void membership_state::change(const std::string& cause, duration ago) {
  if (over)
    return;
  auto then = std::max(duration{0}, now() - ago);
  if (causes.empty()) {
    caused = now();
    happened = then;
  }
  happened = std::min(happened, then);
  causes.push_back(cause);
  if (!listening)
    propose();
}

void membership_state::change_after_failure(const std::string& cause,
                                            duration ago) {
  after_failure = true;
  change(cause, ago);
}

void membership_state::record_senders() {
  for (size_t i = 0; i < edges.size(); ++i)
    for (const auto& peer : edges[i].in)
      senders[i].insert(peer.id);
}

void membership_state::propose() {
  proposing = true;
  bound = 0;
  awaited.clear();
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::member || nodes[i] == member_status::leaving)
      awaited.insert(static_cast<node_id>(i));
  if (!config.waits || awaited.empty()) {
    commit();
    return;
  }
  send_proposals(number + 1);
  auto patience = config.patience.value_or(config.rules->deadline);
  later(patience, [this, patience, this_attempt = ++attempt] {
    if (!proposing || attempt != this_attempt)
      return;
    for (auto id : std::exchange(awaited, {}))
      evict_unresponsive(id, patience);
  });
}

/// Lists all lost nodes, since a node that lags a view behind may wait for a
/// former neighbor. Joining and leaving nodes also wait for others, so they are
/// notified too.
void membership_state::send_proposals(int64_t view) {
  auto recipients = ending;
  std::vector<node_id> missing;
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (is_missing(id))
      missing.push_back(id);
    if (nodes[i] == member_status::member || nodes[i] == member_status::leaving
        || (donors.contains(id)
            && (nodes[i] == member_status::beginning
                || nodes[i] == member_status::returning)))
      recipients.insert(id);
  }
  for (auto id : recipients) {
    view_proposal x;
    x.number = view;
    x.gone = missing;
    for (auto peer : senders[static_cast<size_t>(id)])
      if (parted(id, peer) || dropped_messages(id, peer))
        x.gone.push_back(peer);
    caf::anon_send(handle_of(id), std::move(x));
  }
}

void membership_state::take(const view_bound& x) {
  if (x.finished)
    nodes[static_cast<size_t>(x.stamp.source)] = member_status::finished;
  if (!proposing || x.number != number + 1)
    return;
  auto begins_now
    = nodes[static_cast<size_t>(x.stamp.source)] == member_status::beginning;
  auto asked = awaited.erase(x.stamp.source) != 0;
  if (!x.finished && (asked || begins_now))
    bound = std::max(bound, x.step);
  if (asked && awaited.empty())
    commit();
}

/// Selects the state donor of a joining node: the node itself if it has saved
/// state, else the neighbor with the fewest transfers, else any reachable
/// member.
node_id membership_state::donor_of(node_id id) const {
  if (config.rules->restore_own_state && !stateless.contains(id)
      && !config.rules->absent.contains(id))
    return id;
  std::optional<std::pair<int64_t, node_id>> best;
  auto consider = [&](node_id x) {
    if (nodes[static_cast<size_t>(x)] != member_status::member || parted(id, x))
      return;
    int64_t others = std::ranges::count_if(
      donors, [x](const auto& y) { return y.second == x; });
    if (!best || others < best->first)
      best = {others, x};
  };
  for (auto x : config.rules->graph.in[static_cast<size_t>(id)])
    consider(static_cast<node_id>(x));
  if (!best)
    for (size_t i = 0; i < nodes.size(); ++i)
      consider(static_cast<node_id>(i));
  return best ? best->second : no_node;
}

bool membership_state::is_missing(node_id id) const {
  switch (nodes[static_cast<size_t>(id)]) {
    case member_status::gone:
    case member_status::away:
    case member_status::returning:
      return true;
    case member_status::beginning:
      return !has_reachable_donor(id);
    case member_status::leaving: // missing if it never finished joining
      return donors.contains(id);
    default:
      return false;
  }
}

bool membership_state::has_reachable_donor(node_id id) const {
  auto donor = donors.at(id);
  return donor == id
         || (nodes[static_cast<size_t>(donor)] == member_status::member
             && !parted(id, donor));
}

bool membership_state::servers_have_finished() const {
  return std::ranges::any_of(config.servers, [this](node_id id) {
    return nodes[static_cast<size_t>(id)] == member_status::finished;
  });
}

/// Admits every rejoining node that has a donor, and replaces donors that have
/// been lost.
void membership_state::admit_joiners() {
  std::erase_if(donors, [this](const auto& x) {
    return nodes[static_cast<size_t>(x.first)] != member_status::beginning;
  });
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (nodes[i] == member_status::beginning) {
      if (has_reachable_donor(id))
        continue;
      donors.erase(id);
    } else if (nodes[i] != member_status::returning) {
      continue;
    }
    nodes[i] = member_status::returning;
    if (servers_have_finished()) {
      nodes[i] = member_status::gone;
      caf::anon_send(handle_of(id), give_up{});
    } else if (!config.servers.empty()) { // servers hold the parameters
      nodes[i] = member_status::member;
      began[id] = number;
    } else if (auto donor = donor_of(id); donor != no_node) {
      nodes[i] = member_status::beginning;
      began[id] = number;
      donors[id] = donor;
    } else if (began.contains(id)) {
      suspected.insert(id); // it may still join an earlier view
    }
  }
}

bool membership_state::begins(node_id id) const {
  auto i = began.find(id);
  return i != began.end() && i->second == number;
}

node_view membership_state::view_of(node_id id,
                                    const std::vector<node_id>& live_nodes,
                                    const node_edges& before) const {
  const auto& own = edges[static_cast<size_t>(id)];
  node_view x;
  x.number = number;
  x.from_step = from_step;
  x.live_nodes = live_nodes;
  x.in = own.in;
  x.out = own.out;
  x.self_weight = own.self_weight;
  x.begins = begins(id);
  x.ends = nodes[static_cast<size_t>(id)] == member_status::leaving
           && !is_draining(id);
  for (const auto& [to, from] : donors) {
    if (to == id && x.begins)
      x.donor = from;
    if (from == id && to != id && begins(to))
      x.receivers.push_back(to);
  }
  auto needs_reset = [&](node_id peer) {
    return !config.tolerates_drops && dropped_messages(id, peer);
  };
  std::set<node_id> reset_peers;
  for (const auto& peer : own.in)
    if (begins(peer.id) || needs_reset(peer.id)
        || std::ranges::find(before.in, peer.id, &weighted_peer::id)
             == before.in.end())
      reset_peers.insert(peer.id);
  for (auto to : own.out)
    if (needs_reset(to)
        || std::ranges::find(before.out, to) == before.out.end())
      reset_peers.insert(to);
  x.reset_peers.assign(reset_peers.begin(), reset_peers.end());
  return x;
}

/// Returns the members that may still send. Asynchronous decentralized runs
/// exclude finished nodes, which may finish long before others; in synchronous
/// runs their last messages are still in flight.
std::set<node_id> membership_state::active_senders() const {
  auto result = live_nodes();
  if (!config.waits && config.servers.empty())
    std::erase_if(result, [this](node_id id) {
      return nodes[static_cast<size_t>(id)] == member_status::finished;
    });
  return result;
}

void membership_state::commit() {
  proposing = false;
  ++number;
  from_step = config.waits ? std::max(from_step, bound + 1) : -1;
  admit_joiners();
  auto participants = live_nodes();
  auto before = std::exchange(
    edges, edges_among(config.rules->graph, active_senders(),
                       [this](node_id a, node_id b) { return parted(a, b); }));
  record_senders();
  std::vector<node_id> members{participants.begin(), participants.end()};
  // Report before sending: after a failover, the new head must know every view
  // that any node knows.
  report_view(members);
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (!participants.contains(id) && nodes[i] != member_status::leaving
        && !suspected.contains(id))
      continue;
    caf::anon_send(handle_of(id), view_of(id, members, before[i]));
    if (nodes[i] == member_status::leaving && !is_draining(id)) {
      nodes[i] = member_status::gone;
      ending.insert(id);
    }
  }
  undetected_partitions.clear();
  watch_isolated_server();
  release();
  abandon_offline_nodes();
}

void membership_state::report_view(const std::vector<node_id>& members) {
  view_row x{
    number,  now(),
    caused,  from_step,
    members, fmt::format("{}", fmt::join(std::exchange(causes, {}), "; "))};
  std::ranges::copy_if(members, std::back_inserter(x.begun),
                       [this](node_id id) { return begins(id); });
  x.donors = donors;
  x.happened = happened;
  x.after_failure = std::exchange(after_failure, false);
  config.observer->notify(x);
}

} // namespace caps
