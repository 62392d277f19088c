// Fault injection, and the removal and readmission of nodes.

#include "actors/membership/membership.hpp"

#include "messages/error_code.hpp"
#include "models/base/options.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace caps {

// -- faults -------------------------------------------------------------------

void membership_state::inject_fault(const fault& x) {
  if (x.kind == fault_kind::partition) {
    part(x);
    return;
  }
  if (x.kind == fault_kind::heal) {
    while (!partitions.empty())
      heal_partition(partitions.begin()->first);
    return;
  }
  for (auto id : x.nodes)
    inject_fault(x, id);
}

void membership_state::inject_fault(const fault& x, node_id id) {
  auto& status = nodes[static_cast<size_t>(id)];
  if (x.kind == fault_kind::join) {
    if (status == member_status::away)
      readmit(id);
    return;
  }
  // Faults apply only to active or joining nodes.
  if (status != member_status::member && status != member_status::beginning)
    return;
  switch (x.kind) {
    case fault_kind::crash:
    case fault_kind::restart: {
      auto returns = x.kind == fault_kind::restart;
      paused.erase(id);
      caf::anon_send(handle_of(id), crash_now{returns});
      lose(id, returns ? member_status::away : member_status::gone,
           fmt::format("node {} crashed", id));
      if (returns)
        later(*x.lasts, [this, id] { readmit(id); });
      return;
    }
    case fault_kind::pause:
      if (!paused.emplace(id, ++pauses).second)
        return;
      caf::anon_send(handle_of(id), pause_node{});
      later(*x.lasts, [this, id, pause = pauses] {
        if (auto i = paused.find(id); i != paused.end() && i->second != pause)
          return; // superseded by a later pause
        paused.erase(id);
        caf::anon_send(handle_of(id), resume_node{});
      });
      later(config.rules->deadline, [this, id, pause = pauses] {
        if (auto i = paused.find(id); i != paused.end() && i->second == pause)
          evict_unresponsive(id, config.rules->deadline);
      });
      return;
    case fault_kind::leave:
      status = member_status::leaving;
      if (check_min_nodes())
        change(fmt::format("node {} leaves", id));
      return;
    default:
      return;
  }
}

// -- leaving and rejoining ----------------------------------------------------

std::set<node_id> membership_state::live_nodes() const {
  std::set<node_id> result;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::member
        || nodes[i] == member_status::beginning
        || nodes[i] == member_status::finished)
      result.insert(static_cast<node_id>(i));
  return result;
}

void membership_state::lose(node_id id, member_status to,
                            const std::string& why, duration silent) {
  auto& it = nodes[static_cast<size_t>(id)];
  if (it == member_status::gone || it == member_status::finished
      || it == member_status::away)
    return;
  it = to;
  if (check_min_nodes())
    change_after_failure(why, silent);
}

void membership_state::readmit(node_id id) {
  auto& it = nodes[static_cast<size_t>(id)];
  if (it != member_status::away)
    return;
  if (auto i = unreachable.find(id); i != unreachable.end()) {
    i->second.returns = true;
    return;
  }
  it = member_status::returning;
  change(fmt::format(
    "node {} is {}", id,
    began.contains(id) || !config.rules->absent.contains(id) ? "back" : "new"));
}

void membership_state::handle_rejoin_request(node_id id) {
  suspected.erase(id);
  auto& it = nodes[static_cast<size_t>(id)];
  auto donor = donors.find(id);
  if (it != member_status::beginning || donor == donors.end()
      || donor->second != id) {
    readmit(id);
    return;
  }
  stateless.insert(id);
  it = member_status::returning;
  change(fmt::format("node {} has no saved state", id));
}

void membership_state::lose(const process_gone& x) {
  std::vector<node_id> lost;
  for (auto id : x.nodes) {
    auto& it = nodes[static_cast<size_t>(id)];
    if (it == member_status::gone || it == member_status::finished)
      continue;
    // A node that was already offline keeps its scheduled rejoin time.
    auto& lost_node = unreachable[id];
    lost_node = {x.text, lost_node.returns || it != member_status::away};
    paused.erase(id);
    suspected.erase(id);
    caf::anon_send(config.evaluator, node_away{{id, 0, 0, 0}, true});
    if (it == member_status::leaving)
      declare_dead(id, x.text);
    else if (it != member_status::away)
      lost.push_back(id);
    it = it == member_status::leaving ? member_status::gone
                                      : member_status::away;
  }
  if (!lost.empty() && check_min_nodes())
    change_after_failure(fmt::format("{}: node{} {} lost", x.text,
                                     lost.size() > 1 ? "s" : "",
                                     fmt::join(lost, ", ")),
                         duration{x.silent});
  abandon_offline_nodes();
}

void membership_state::readmit(const process_returned& x) {
  std::vector<node_id> back;
  for (auto id : x.nodes) {
    auto was = unreachable.extract(id);
    if (over || was.empty())
      continue;
    caf::anon_send(handle_of(id), start_training{now().count(), steps[id]});
    if (!was.mapped().returns)
      continue;
    nodes[static_cast<size_t>(id)] = member_status::returning;
    back.push_back(id);
  }
  if (!back.empty())
    change(fmt::format("node{} {} rejoining", back.size() > 1 ? "s" : "",
                       fmt::join(back, ", ")));
}

bool membership_state::is_draining(node_id id) const {
  return std::ranges::any_of(draining, [id](const auto& x) {
    return std::ranges::find(x.second, id) != x.second.end();
  });
}

void membership_state::drain(const process_leaves& x) {
  if (draining.contains(x.process))
    return; // duplicate request
  std::vector<node_id> leaving;
  for (auto id : x.nodes)
    if (auto& it = nodes[static_cast<size_t>(id)];
        it == member_status::member) {
      it = member_status::leaving;
      leaving.push_back(id);
    }
  if (leaving.empty()) {
    if (config.released)
      config.released(x.process);
    return;
  }
  draining[x.process] = leaving;
  if (check_min_nodes())
    change(fmt::format("process {} is draining: node{} {} leaving", x.process,
                       leaving.size() > 1 ? "s" : "",
                       fmt::join(leaving, ", ")));
}

void membership_state::release() {
  if (draining.empty())
    return;
  for (const auto& [process, its] : std::exchange(draining, {})) {
    for (auto id : its) {
      nodes[static_cast<size_t>(id)] = member_status::away;
      // The nodes rejoin when their process does.
      unreachable[id] = {fmt::format("process {} has left", process), true};
    }
    if (config.released)
      config.released(process);
  }
  // Other nodes may not have entered the view that excludes them yet.
  if (config.waits)
    send_proposals(number);
}

/// Allows one minute for a process to start, counted from the end of the last
/// one-time fault in the scenario.
membership_state::duration membership_state::rejoin_timeout() const {
  auto last = now();
  for (const auto& x : config.rules->faults)
    if (!x.gap)
      last = std::max(last, x.at + x.lasts.value_or(duration{0}));
  return last - now() + std::chrono::minutes{1};
}

void membership_state::await_server(node_id id) {
  auto patience = rejoin_timeout();
  later(patience, [this, id, patience] {
    if (nodes[static_cast<size_t>(id)] == member_status::away)
      fail(id, fmt::format("parameter server {} did not rejoin within {}", id,
                           to_text(patience)));
  });
}

void membership_state::declare_dead(node_id id, const std::string& text) {
  unreachable.erase(id);
  nodes[static_cast<size_t>(id)] = member_status::gone;
  caf::anon_send(coordinator,
                 node_failed{{id, 0, 0, 0},
                             static_cast<uint8_t>(error_code::node_crashed),
                             text});
}

void membership_state::stop() {
  over = true;
  for (const auto& [id, x] : std::exchange(unreachable, {}))
    declare_dead(id, x.text);
}

/// An unresponsive node may resume later, unaware of its eviction.
void membership_state::evict_unresponsive(node_id id, duration silent) {
  suspected.insert(id);
  lose(id, member_status::away,
       fmt::format("node {} has not responded for {}", id, to_text(silent)),
       silent);
}

/// Ends the run.
void membership_state::fail(node_id id, const std::string& text) {
  over = true;
  caf::anon_send(coordinator,
                 node_failed{{id, 0, 0, 0},
                             static_cast<uint8_t>(error_code::node_lost),
                             text});
}

bool membership_state::any_offline() const {
  return std::ranges::any_of(nodes, [](member_status x) {
    return x == member_status::away || x == member_status::returning;
  });
}

/// Returns whether enough nodes remain to continue; fails the run otherwise.
bool membership_state::check_min_nodes() {
  for (auto id : config.servers) {
    auto it = nodes[static_cast<size_t>(id)];
    if (it == member_status::away)
      await_server(id);
    if (it != member_status::gone && it != member_status::leaving)
      continue;
    fail(id,
         fmt::format("parameter server {} is lost and has no replacement", id));
    return false;
  }
  // Every node has already reported its own end.
  if (std::ranges::count(nodes, member_status::gone) == std::ssize(nodes))
    return false;
  int64_t left = 0;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::member
        || nodes[i] == member_status::finished)
      left += config.servers.contains(static_cast<node_id>(i)) ? 0 : 1;
  auto least = config.rules->min_nodes;
  // Servers hold the training state, so they can wait for workers to rejoin.
  if (left >= least || (least == 1 && !config.servers.empty() && any_offline()))
    return true;
  if (!config.servers.empty())
    fail(no_node, fmt::format("{} workers are left, but {} are required "
                              "(protocol.min_workers, membership.min_nodes)",
                              left, least));
  else if (left == 0)
    fail(no_node, "no node is left that holds the training state");
  else
    fail(no_node, fmt::format("{} nodes are left, membership.min_nodes is {}",
                              left, least));
  return false;
}

/// Terminates offline nodes once all others have finished.
void membership_state::abandon_offline_nodes() {
  auto trains = [](member_status x) {
    return x == member_status::member || x == member_status::leaving;
  };
  if (over || std::ranges::any_of(nodes, trains))
    return;
  stop();
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::away || nodes[i] == member_status::returning
        || nodes[i] == member_status::beginning)
      caf::anon_send(config.nodes[i].handle, give_up{});
  // Resume after sending `give_up`, so that paused nodes process it.
  for (auto [id, pause] : std::exchange(paused, {}))
    caf::anon_send(handle_of(id), resume_node{});
}

} // namespace caps
