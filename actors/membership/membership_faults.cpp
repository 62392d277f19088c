// What befalls the nodes of a run, and who is left.

#include "actors/membership/membership.hpp"

#include "messages/error_code.hpp"
#include "models/options.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace caps {

// -- faults -------------------------------------------------------------------

void membership_state::befall(const fault& x) {
  if (x.kind == fault_kind::partition) {
    part(x);
    return;
  }
  if (x.kind == fault_kind::heal) {
    while (!partitions.empty())
      join_parts(partitions.begin()->first);
    return;
  }
  for (auto id : x.nodes)
    befall(x, id);
}

void membership_state::befall(const fault& x, node_id id) {
  auto& now_it_is = nodes[static_cast<size_t>(id)];
  if (x.kind == fault_kind::join) {
    if (now_it_is == standing::away)
      let_return(id);
    return;
  }
  // A node that is not there cannot be lost.
  if (now_it_is != standing::member && now_it_is != standing::beginning)
    return;
  switch (x.kind) {
    case fault_kind::crash:
    case fault_kind::restart: {
      auto returns = x.kind == fault_kind::restart;
      paused.erase(id);
      caf::anon_send(handle_of(id), crash_now{returns});
      lose(id, returns ? standing::away : standing::gone,
           fmt::format("node {} crashed", id));
      if (returns)
        later(*x.lasts, [this, id] { let_return(id); });
      return;
    }
    case fault_kind::pause:
      if (!paused.emplace(id, ++pauses).second)
        return;
      caf::anon_send(handle_of(id), pause_node{});
      later(*x.lasts, [this, id, pause = pauses] {
        if (auto i = paused.find(id); i != paused.end() && i->second != pause)
          return; // another one has begun since
        paused.erase(id);
        caf::anon_send(handle_of(id), resume_node{});
      });
      later(config.rules->deadline, [this, id, pause = pauses] {
        if (auto i = paused.find(id); i != paused.end() && i->second == pause)
          lose_silent(id, config.rules->deadline);
      });
      return;
    case fault_kind::leave:
      now_it_is = standing::leaving;
      if (has_enough())
        change(fmt::format("node {} leaves", id));
      return;
    default:
      return;
  }
}

// -- who takes part -----------------------------------------------------------

std::set<node_id> membership_state::living() const {
  std::set<node_id> result;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == standing::member || nodes[i] == standing::beginning
        || nodes[i] == standing::finished)
      result.insert(static_cast<node_id>(i));
  return result;
}

void membership_state::lose(node_id id, standing to, const std::string& why,
                            duration silent) {
  auto& it = nodes[static_cast<size_t>(id)];
  if (it == standing::gone || it == standing::finished || it == standing::away)
    return;
  it = to;
  if (has_enough())
    change_after_failure(why, silent);
}

void membership_state::let_return(node_id id) {
  auto& it = nodes[static_cast<size_t>(id)];
  if (it != standing::away)
    return;
  if (auto i = unreachable.find(id); i != unreachable.end()) {
    i->second.returns = true;
    return;
  }
  it = standing::returning;
  change(fmt::format(
    "node {} is {}", id,
    began.contains(id) || !config.rules->absent.contains(id) ? "back" : "new"));
}

void membership_state::hear_return(node_id id) {
  unaware.erase(id);
  auto& it = nodes[static_cast<size_t>(id)];
  auto donor = donors.find(id);
  if (it != standing::beginning || donor == donors.end()
      || donor->second != id) {
    let_return(id);
    return;
  }
  stateless.insert(id);
  it = standing::returning;
  change(fmt::format("node {} has kept no state", id));
}

void membership_state::lose(const process_gone& x) {
  std::vector<node_id> lost;
  for (auto id : x.nodes) {
    auto& it = nodes[static_cast<size_t>(id)];
    if (it == standing::gone || it == standing::finished)
      continue;
    // One that was away comes back when it wanted to.
    auto& lost_node = unreachable[id];
    lost_node = {x.text, lost_node.returns || it != standing::away};
    paused.erase(id);
    unaware.erase(id);
    caf::anon_send(config.evaluator, node_away{{id, 0, 0, 0}, true});
    if (it == standing::leaving)
      bury(id, x.text);
    else if (it != standing::away)
      lost.push_back(id);
    it = it == standing::leaving ? standing::gone : standing::away;
  }
  if (!lost.empty() && has_enough())
    change_after_failure(fmt::format("{}: node{} {} gone", x.text,
                                     lost.size() > 1 ? "s" : "",
                                     fmt::join(lost, ", ")),
                         duration{x.silent});
  give_up_on_all();
}

void membership_state::let_return(const process_returned& x) {
  std::vector<node_id> back;
  for (auto id : x.nodes) {
    auto was = unreachable.extract(id);
    if (over || was.empty())
      continue;
    caf::anon_send(handle_of(id), start_training{now().count(), steps[id]});
    if (!was.mapped().returns)
      continue;
    nodes[static_cast<size_t>(id)] = standing::returning;
    back.push_back(id);
  }
  if (!back.empty())
    change(fmt::format("node{} {} back", back.size() > 1 ? "s" : "",
                       fmt::join(back, ", ")));
}

bool membership_state::drains(node_id id) const {
  return std::ranges::any_of(draining, [id](const auto& x) {
    return std::ranges::find(x.second, id) != x.second.end();
  });
}

void membership_state::drain(const process_leaves& x) {
  if (draining.contains(x.process))
    return; // it has said so before
  std::vector<node_id> leaving;
  for (auto id : x.nodes)
    if (auto& it = nodes[static_cast<size_t>(id)]; it == standing::member) {
      it = standing::leaving;
      leaving.push_back(id);
    }
  if (leaving.empty()) {
    if (config.released)
      config.released(x.process);
    return;
  }
  draining[x.process] = leaving;
  if (has_enough())
    change(fmt::format("process {} wants to go: node{} {} away", x.process,
                       leaving.size() > 1 ? "s" : "",
                       fmt::join(leaving, ", ")));
}

void membership_state::release() {
  if (draining.empty())
    return;
  for (const auto& [process, its] : std::exchange(draining, {})) {
    for (auto id : its) {
      nodes[static_cast<size_t>(id)] = standing::away;
      // They want to be back when their process is.
      unreachable[id] = {fmt::format("process {} has left", process), true};
    }
    if (config.released)
      config.released(process);
  }
  // Others may not have entered the view yet that is without them.
  if (config.waits)
    tell_who_is_gone(number);
}

/// A process begins within a minute, or never; what a scenario says may take
/// longer.
membership_state::duration membership_state::longest_wait() const {
  auto last = now();
  for (const auto& x : config.rules->faults)
    if (!x.gap)
      last = std::max(last, x.at + x.lasts.value_or(duration{0}));
  return last - now() + std::chrono::minutes{1};
}

void membership_state::await_server(node_id id) {
  auto patience = longest_wait();
  later(patience, [this, id, patience] {
    if (nodes[static_cast<size_t>(id)] == standing::away)
      fail(id, fmt::format("parameter server {} has not come back within {}",
                           id, to_text(patience)));
  });
}

void membership_state::bury(node_id id, const std::string& text) {
  unreachable.erase(id);
  nodes[static_cast<size_t>(id)] = standing::gone;
  caf::anon_send(coordinator,
                 node_failed{{id, 0, 0, 0},
                             static_cast<uint8_t>(error_code::node_crashed),
                             text});
}

void membership_state::stop() {
  over = true;
  for (const auto& [id, x] : std::exchange(unreachable, {}))
    bury(id, x.text);
}

/// A node that says nothing may be there again later without knowing.
void membership_state::lose_silent(node_id id, duration silent) {
  unaware.insert(id);
  lose(id, standing::away,
       fmt::format("node {} has said nothing for {}", id, to_text(silent)),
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

bool membership_state::some_away() const {
  return std::ranges::any_of(nodes, [](standing x) {
    return x == standing::away || x == standing::returning;
  });
}

/// Whether the run can go on; ends it if it cannot.
bool membership_state::has_enough() {
  for (auto id : config.servers) {
    auto it = nodes[static_cast<size_t>(id)];
    if (it == standing::away)
      await_server(id);
    if (it != standing::gone && it != standing::leaving)
      continue;
    fail(id, fmt::format("parameter server {} is gone, and nobody stands in "
                         "for it",
                         id));
    return false;
  }
  // Then they have ended, each for itself.
  if (std::ranges::count(nodes, standing::gone) == std::ssize(nodes))
    return false;
  int64_t left = 0;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == standing::member || nodes[i] == standing::finished)
      left += config.servers.contains(static_cast<node_id>(i)) ? 0 : 1;
  auto least = config.rules->min_nodes;
  // Servers have the state of the run, and wait for a while.
  if (left >= least || (least == 1 && !config.servers.empty() && some_away()))
    return true;
  if (!config.servers.empty())
    fail(no_node, fmt::format("{} workers are left, and {} must be "
                              "(protocol.min_workers, membership.min_nodes)",
                              left, least));
  else if (left == 0)
    fail(no_node, "no node is left that has the state of the run");
  else
    fail(no_node, fmt::format("{} nodes are left, membership.min_nodes is {}",
                              left, least));
  return false;
}

/// Of nodes that are away while all others have finished.
void membership_state::give_up_on_all() {
  auto trains = [](standing x) {
    return x == standing::member || x == standing::leaving;
  };
  if (over || std::ranges::any_of(nodes, trains))
    return;
  stop();
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == standing::away || nodes[i] == standing::returning
        || nodes[i] == standing::beginning)
      caf::anon_send(config.nodes[i].handle, give_up{});
  // They have heard it by then.
  for (auto [id, pause] : std::exchange(paused, {}))
    caf::anon_send(handle_of(id), resume_node{});
}

} // namespace caps
