// How all who live get from one view of a run to the next.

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

void membership_state::remember_senders() {
  for (size_t i = 0; i < edges.size(); ++i)
    for (const auto& peer : edges[i].in)
      senders[i].insert(peer.id);
}

void membership_state::propose() {
  proposing = true;
  bound = 0;
  awaited.clear();
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == standing::member || nodes[i] == standing::leaving)
      awaited.insert(static_cast<node_id>(i));
  if (!config.waits || awaited.empty()) {
    commit();
    return;
  }
  tell_who_is_gone(number + 1);
  auto patience = config.patience.value_or(config.rules->deadline);
  later(patience, [this, patience, now_it_is = ++attempt] {
    if (!proposing || attempt != now_it_is)
      return;
    for (auto id : std::exchange(awaited, {}))
      lose_silent(id, patience);
  });
}

/// Whoever is a view behind may wait for one who is no neighbour any more, and
/// those who begin or make their last updates wait for others, too.
void membership_state::tell_who_is_gone(int64_t view) {
  auto told = ending;
  std::vector<node_id> missing;
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (is_missing(id))
      missing.push_back(id);
    if (nodes[i] == standing::member || nodes[i] == standing::leaving
        || (donors.contains(id)
            && (nodes[i] == standing::beginning
                || nodes[i] == standing::returning)))
      told.insert(id);
  }
  for (auto id : told) {
    view_proposal x;
    x.number = view;
    x.gone = missing;
    for (auto peer : senders[static_cast<size_t>(id)])
      if (parted(id, peer) || has_lost(id, peer))
        x.gone.push_back(peer);
    caf::anon_send(handle_of(id), std::move(x));
  }
}

void membership_state::take(const view_bound& x) {
  if (x.finished)
    nodes[static_cast<size_t>(x.stamp.source)] = standing::finished;
  if (!proposing || x.number != number + 1)
    return;
  auto begins_now
    = nodes[static_cast<size_t>(x.stamp.source)] == standing::beginning;
  auto asked = awaited.erase(x.stamp.source) != 0;
  if (!x.finished && (asked || begins_now))
    bound = std::max(bound, x.step);
  if (asked && awaited.empty())
    commit();
}

/// Who sends its state to a node that begins: itself if it kept one; else the
/// neighbour that sends it to the fewest others, or somebody else.
node_id membership_state::donor_of(node_id id) const {
  if (config.rules->keep_states && !stateless.contains(id)
      && !config.rules->absent.contains(id))
    return id;
  std::optional<std::pair<int64_t, node_id>> best;
  auto look_at = [&](node_id x) {
    if (nodes[static_cast<size_t>(x)] != standing::member || parted(id, x))
      return;
    int64_t others = std::ranges::count_if(
      donors, [x](const auto& y) { return y.second == x; });
    if (!best || others < best->first)
      best = {others, x};
  };
  for (auto x : config.rules->graph.in[static_cast<size_t>(id)])
    look_at(static_cast<node_id>(x));
  if (!best)
    for (size_t i = 0; i < nodes.size(); ++i)
      look_at(static_cast<node_id>(i));
  return best ? best->second : no_node;
}

bool membership_state::is_missing(node_id id) const {
  switch (nodes[static_cast<size_t>(id)]) {
    case standing::gone:
    case standing::away:
    case standing::returning:
      return true;
    case standing::beginning:
      return !gets_state(id);
    case standing::leaving: // before it has begun
      return donors.contains(id);
    default:
      return false;
  }
}

bool membership_state::gets_state(node_id id) const {
  auto donor = donors.at(id);
  return donor == id
         || (nodes[static_cast<size_t>(donor)] == standing::member
             && !parted(id, donor));
}

bool membership_state::servers_have_finished() const {
  return std::ranges::any_of(config.servers, [this](node_id id) {
    return nodes[static_cast<size_t>(id)] == standing::finished;
  });
}

/// Lets those begin who can: all who have come back and whom somebody can send
/// the state of the run, and those whose donor is gone meanwhile.
void membership_state::let_begin() {
  std::erase_if(donors, [this](const auto& x) {
    return nodes[static_cast<size_t>(x.first)] != standing::beginning;
  });
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (nodes[i] == standing::beginning) {
      if (gets_state(id))
        continue;
      donors.erase(id);
    } else if (nodes[i] != standing::returning) {
      continue;
    }
    nodes[i] = standing::returning;
    if (servers_have_finished()) {
      nodes[i] = standing::gone;
      caf::anon_send(handle_of(id), give_up{});
    } else if (!config.servers.empty()) { // they have the parameters
      nodes[i] = standing::member;
      began[id] = number;
    } else if (auto donor = donor_of(id); donor != no_node) {
      nodes[i] = standing::beginning;
      began[id] = number;
      donors[id] = donor;
    } else if (began.contains(id)) {
      unaware.insert(id); // it may begin in a view before
    }
  }
}

bool membership_state::begins(node_id id) const {
  auto i = began.find(id);
  return i != began.end() && i->second == number;
}

node_view membership_state::view_of(node_id id,
                                    const std::vector<node_id>& living,
                                    const node_edges& before) const {
  const auto& own = edges[static_cast<size_t>(id)];
  node_view x;
  x.number = number;
  x.from_step = from_step;
  x.living = living;
  x.in = own.in;
  x.out = own.out;
  x.self_weight = own.self_weight;
  x.begins = begins(id);
  x.ends = nodes[static_cast<size_t>(id)] == standing::leaving && !drains(id);
  for (const auto& [to, from] : donors) {
    if (to == id && x.begins)
      x.donor = from;
    if (from == id && to != id && begins(to))
      x.receivers.push_back(to);
  }
  auto anew
    = [&](node_id peer) { return !config.bears_loss && has_lost(id, peer); };
  std::set<node_id> renewed;
  for (const auto& peer : own.in)
    if (begins(peer.id) || anew(peer.id)
        || std::ranges::find(before.in, peer.id, &weighted_peer::id)
             == before.in.end())
      renewed.insert(peer.id);
  for (auto to : own.out)
    if (anew(to) || std::ranges::find(before.out, to) == before.out.end())
      renewed.insert(to);
  x.renewed.assign(renewed.begin(), renewed.end());
  return x;
}

/// Those who take part and may still say something. Where nobody waits, some
/// have finished long before others; where all make their updates in step, the
/// last messages are still on their way.
std::set<node_id> membership_state::speaking() const {
  auto result = living();
  if (!config.waits && config.servers.empty())
    std::erase_if(result, [this](node_id id) {
      return nodes[static_cast<size_t>(id)] == standing::finished;
    });
  return result;
}

void membership_state::commit() {
  proposing = false;
  ++number;
  from_step = config.waits ? std::max(from_step, bound + 1) : -1;
  let_begin();
  auto taking_part = living();
  auto before = std::exchange(
    edges, edges_among(config.rules->graph, speaking(),
                       [this](node_id a, node_id b) { return parted(a, b); }));
  remember_senders();
  std::vector<node_id> members{taking_part.begin(), taking_part.end()};
  // First of all: whoever goes on with the run must know of every view that a
  // node knows.
  report_view(members);
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (!taking_part.contains(id) && nodes[i] != standing::leaving
        && !unaware.contains(id))
      continue;
    caf::anon_send(handle_of(id), view_of(id, members, before[i]));
    if (nodes[i] == standing::leaving && !drains(id)) {
      nodes[i] = standing::gone;
      ending.insert(id);
    }
  }
  unnoticed.clear();
  watch_lone_server();
  release();
  give_up_on_all();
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
  config.observer->on_view(x);
}

} // namespace caps
