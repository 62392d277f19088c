// The actor that manages elastic membership, which lets nodes leave and join a
// run. It injects the scenario's faults, handles lost and returning processes,
// and maintains the view: the numbered list of live nodes, with their edges.
//
// Synchronous nodes must all enter a view at the same step. The actor therefore
// proposes it, each node answers with a bound (the last step that it may
// start), and the view is committed for the step after the largest bound.
//
// An `offline` node may return, whereas a `gone` node never does. A returning
// node is `rejoining` until a view admits it. A peer is then `joining` until it
// has the state of its donor, a live node. `unreachable` lists the nodes whose
// process is down.

#include "actors/membership/membership.hpp"

#include "actors/node/membership/view_tracker.hpp"
#include "messages/base/options.hpp"
#include "messages/error_code.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace caps {

// -- time ---------------------------------------------------------------------

membership_state::duration membership_state::now() const {
  return self->clock().now().time_since_epoch() - started;
}

const caf::actor& membership_state::handle_of(node_id id) const {
  return config.nodes[static_cast<size_t>(id)].handle;
}

void membership_state::schedule(const membership_timer& timer) {
  timers.emplace(now() + timer.delay, timer);
  arm();
}

void membership_state::expire(const membership_timer& timer) {
  auto id = timer.node;
  auto pause = paused.find(id);
  auto waited = std::chrono::round<std::chrono::milliseconds>(timer.delay);
  // Extend the deadline while a restarted process is still loading.
  auto awaits_rejoin = timer.what == membership_timer::action::await_server
                       || timer.what == membership_timer::action::await_workers;
  if (awaits_rejoin && config.is_process_loading && config.is_process_loading())
    return schedule(timer);
  switch (timer.what) {
    case membership_timer::action::restart:
      readmit(id);
      return;
    case membership_timer::action::end_pause:
      if (pause != paused.end() && pause->second != timer.number)
        return; // superseded by a later pause
      paused.erase(id);
      caf::anon_send(handle_of(id), resume_node{});
      return;
    case membership_timer::action::detect_pause:
      if (pause != paused.end() && pause->second == timer.number
          && !is_irreplaceable(id))
        evict_unresponsive(id, timer.delay);
      return;
    case membership_timer::action::heal_partition:
      heal_partition(timer.number);
      return;
    case membership_timer::action::detect_partition:
      if (auto detected = partitions.detect(timer.number))
        change(detected->describe("lost contact"), timer.delay);
      return;
    case membership_timer::action::await_server:
      // A later outage has its own timer.
      if (!(joined_in.contains(id) && joined_in.at(id) > timer.number)
          && status_of(id) == member_status::offline)
        fail(id, fmt::format("parameter server {} did not rejoin within {}", id,
                             to_text(waited)));
      return;
    case membership_timer::action::await_workers:
      if (isolated_since == timer.number)
        fail(id, fmt::format(
                   "parameter server {} has had no reachable worker for {}", id,
                   to_text(waited)));
      return;
    case membership_timer::action::await_bounds:
      if (!proposing || attempt != timer.number)
        return;
      if (config.is_transferring
          && std::ranges::any_of(awaited, config.is_transferring))
        return schedule(timer);
      if (std::ranges::any_of(awaited, [this](node_id silent) {
            return paused.contains(silent) && is_irreplaceable(silent);
          }))
        return schedule(timer);
      for (auto silent : std::exchange(awaited, {}))
        evict_unresponsive(silent, timer.delay);
      return;
  }
}

void membership_state::arm() {
  auto next = faults->next();
  if (!timers.empty() && (!next || timers.begin()->first < *next))
    next = timers.begin()->first;
  if (!next || (armed && *armed <= *next))
    return;
  armed = next;
  self->delayed_send(self, std::max(duration{0}, *next - now()),
                     caf::tick_atom::value);
}

void membership_state::tick() {
  // One tick can cover many timers and faults, and handling one can schedule
  // another. At equal times, a timer goes before a fault.
  armed.reset();
  while (!stopped) {
    auto at = faults->next();
    if (!timers.empty() && timers.begin()->first <= now()
        && (!at || timers.begin()->first <= *at)) {
      expire(timers.extract(timers.begin()).mapped());
    } else if (at && *at <= now()) {
      ++injected_faults;
      inject_fault(faults->take());
    } else {
      break;
    }
  }
  if (!stopped)
    arm();
}

void membership_state::initialize(membership_config settings) {
  config = std::move(settings);
  const auto& rules = *config.rules;
  nodes.assign(config.nodes.size(), member_status::member);
  for (auto id : rules.absent)
    status_of(id) = member_status::offline;
  edges = edges_among(rules.graph, live_nodes(),
                      [](node_id, node_id) { return false; });
  senders.resize(nodes.size());
  record_senders();
  faults.emplace(rules.faults, config.seed);
  if (config.from)
    static_cast<membership_record&>(*this) = *config.from;
}

void membership_state::attach(caf::actor head, duration start_time) {
  coordinator = std::move(head);
  started = start_time;
  // The seed determines the schedule, so a restored run only needs to skip the
  // faults that were already injected.
  for (int64_t i = 0; i < injected_faults && faults->next(); ++i)
    faults->take();
}

void membership_state::start(caf::actor head, duration elapsed) {
  attach(std::move(head), self->clock().now().time_since_epoch() - elapsed);
  announce_members();
  // When a run resumes, all of its processes are up unless reported lost.
  process_rejoined up;
  for (const auto& [id, entry] : unreachable)
    up.nodes.push_back(id);
  for (const auto& change : early_changes)
    if (auto lost = std::get_if<nodes_lost>(&change))
      for (auto id : lost->nodes)
        std::erase(up.nodes, id);
  readmit(up);
  for (const auto& event : std::exchange(early_changes, {}))
    handle_process_change(event);
  arm();
}

bool membership_state::is_settled() const {
  auto is_changing = [](member_status status) {
    return status == member_status::joining
           || status == member_status::rejoining
           || status == member_status::leaving;
  };
  return !stopped && !proposing && ending.empty() && paused.empty()
         && suspected.empty() && draining.empty() && partitions.empty()
         && std::ranges::none_of(nodes, is_changing);
}

// -- faults -------------------------------------------------------------------

void membership_state::inject_fault(const fault& fault) {
  if (fault.kind == fault_kind::partition)
    start_partition(fault);
  else if (fault.kind == fault_kind::heal)
    while (auto id = partitions.oldest())
      heal_partition(*id);
  else
    for (auto id : fault.nodes)
      inject_fault(fault, id);
}

void membership_state::inject_fault(const fault& fault, node_id id) {
  auto& status = status_of(id);
  if (fault.kind == fault_kind::join) {
    if (status == member_status::offline)
      readmit(id);
    return;
  }
  if (fault.kind == fault_kind::unavailable) {
    begin_absence(fault, id);
    return;
  }
  // Faults apply only to active or joining nodes.
  if (status != member_status::member && status != member_status::joining)
    return;
  switch (fault.kind) {
    case fault_kind::crash:
      crash(id, /*returns=*/false);
      return;
    case fault_kind::restart:
      crash(id, /*returns=*/true);
      schedule({membership_timer::action::restart, id, 0, *fault.lasts});
      return;
    case fault_kind::pause:
      if (!paused.emplace(id, ++pauses).second)
        return;
      caf::anon_send(handle_of(id), pause_node{});
      schedule({membership_timer::action::end_pause, id, pauses, *fault.lasts});
      // A pause that outlasts the deadline looks like a failure to the others.
      schedule({membership_timer::action::detect_pause, id, pauses,
                config.rules->deadline});
      return;
    case fault_kind::leave:
      // The node keeps training until the next view takes effect.
      status = member_status::leaving;
      if (check_min_nodes())
        change(fmt::format("node {} leaves", id));
      return;
    default:
      return;
  }
}

void membership_state::crash(node_id id, bool returns) {
  paused.erase(id);
  caf::anon_send(handle_of(id), inject_crash{returns});
  if (remove(id, returns ? member_status::offline : member_status::gone))
    change(fmt::format("node {} crashed", id));
}

void membership_state::begin_absence(const fault& fault, node_id id) {
  auto time = now();
  // The absence may already be over: the real clock can be late, and a fork
  // that changes the faults injects past ones again.
  if (!fault.covers(time)) {
    if (fault.starts_offline() && !joined_in.contains(id))
      readmit(id);
    return;
  }
  auto status = status_of(id);
  // An evicted node counts as offline, but may still be running. It too must
  // crash, or it would keep its state.
  auto was_evicted = suspected.erase(id) > 0;
  if (was_evicted || status == member_status::member
      || status == member_status::joining || status == member_status::rejoining)
    crash(id, /*returns=*/true);
  if (fault.lasts)
    schedule({membership_timer::action::restart, id, 0,
              fault.at + *fault.lasts - time});
}

bool membership_state::is_unavailable(node_id id) const {
  return std::ranges::any_of(config.rules->faults, [&](const fault& entry) {
    return entry.kind == fault_kind::unavailable && entry.nodes.front() == id
           && entry.covers(now());
  });
}

// -- leaving and rejoining ----------------------------------------------------

std::set<node_id> membership_state::live_nodes() const {
  std::set<node_id> result;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::member || nodes[i] == member_status::joining
        || nodes[i] == member_status::finished)
      result.insert(static_cast<node_id>(i));
  return result;
}

bool membership_state::remove(node_id id, member_status to) {
  auto& status = status_of(id);
  if (status == member_status::gone || status == member_status::finished
      || status == member_status::offline)
    return false;
  status = to;
  return check_min_nodes();
}

void membership_state::readmit(node_id id) {
  auto& status = status_of(id);
  if (status != member_status::offline || is_unavailable(id))
    return;
  // If the node's process is down, the node rejoins when that process does.
  if (auto i = unreachable.find(id); i != unreachable.end()) {
    i->second.returns = true;
    return;
  }
  status = member_status::rejoining;
  change(fmt::format(
    "node {} is {}", id,
    joined_in.contains(id) || !config.rules->absent.contains(id) ? "back"
                                                                 : "new"));
}

void membership_state::handle_rejoin_request(node_id id) {
  suspected.erase(id);
  auto& status = status_of(id);
  auto donor = donors.find(id);
  if (status != member_status::joining || donor == donors.end()
      || donor->second != id) {
    readmit(id);
    return;
  }
  // The node was told to load its own saved state, but has none. Admit it
  // again, this time with another node as its donor.
  stateless.insert(id);
  status = member_status::rejoining;
  change(fmt::format("node {} has no saved state", id));
}

void membership_state::handle_rejected_update(
  const update_rejected& rejection) {
  auto id = rejection.stamp.source;
  auto& status = status_of(id);
  if (stopped)
    return;
  auto cause = fmt::format("node {} rejected a non-finite update", id);
  if (status == member_status::gone) { // it was making its last steps
    if (ending.erase(id) > 0) {
      caf::anon_send(handle_of(id), abandon_training{});
      change_after_failure(cause);
    }
    return;
  }
  // The run has diverged if too few healthy nodes remain. With servers, even
  // the only worker can recover, because the servers have the parameters.
  auto others
    = count_training_nodes() - (status == member_status::member ? 1 : 0);
  auto needs_others = config.servers.empty() || config.rules->min_nodes > 1
                      || (rejection.permanent && !any_offline());
  if (needs_others && others < config.rules->min_nodes) {
    fail(no_node, rejection.text, error_code::diverged);
    return;
  }
  if (remove(id, rejection.permanent ? member_status::gone
                                     : member_status::offline))
    change_after_failure(cause);
  if (!rejection.permanent)
    readmit(id);
}

void membership_state::handle_finish(const message_stamp& last) {
  auto id = last.source;
  auto is_on_ring = [this](node_id other) {
    return edges[static_cast<size_t>(other)].self_weight > 0;
  };
  auto was_on_ring = config.rules->graph.ring && is_on_ring(id);
  ending.erase(id);
  if (auto& status = status_of(id); status != member_status::gone)
    status = member_status::finished;
  if (config.servers.contains(id))
    stop_unreachable_workers(id, view_tracker::view_number(last));
  abandon_offline_nodes();
  if (!was_on_ring)
    return;
  // A ring needs a new view in two cases. If the node finished before it
  // entered the latest view, that view's ring would wait for it. And once the
  // whole ring has finished, the nodes outside of it can form their own.
  if (view_tracker::view_number(last) < number
      || std::ranges::none_of(active_senders(), is_on_ring))
    change(fmt::format("node {} has finished", id));
}

void membership_state::handle_process_change(const process_change& event) {
  if (!coordinator)
    early_changes.push_back(event);
  else if (auto lost = std::get_if<nodes_lost>(&event))
    lose(*lost);
  else if (auto leaving = std::get_if<drain_request>(&event))
    drain(*leaving);
  else
    readmit(std::get<process_rejoined>(event));
}

void membership_state::lose(const nodes_lost& message) {
  std::vector<node_id> lost;
  for (auto id : message.nodes) {
    auto& status = status_of(id);
    if (status == member_status::gone || status == member_status::finished) {
      ended_and_down.insert(id);
      continue;
    }
    // A node that was already offline keeps its scheduled rejoin time.
    auto& lost_node = unreachable[id];
    lost_node
      = {message.text, lost_node.returns || status != member_status::offline};
    paused.erase(id);
    suspected.erase(id);
    caf::anon_send(config.evaluator,
                   node_offline{{id, 0, 0, 0}, /*counters_reset=*/true});
    if (status == member_status::leaving)
      declare_dead(id, message.text);
    else if (status != member_status::offline)
      lost.push_back(id);
    status = status == member_status::leaving ? member_status::gone
                                              : member_status::offline;
  }
  if (!lost.empty() && check_min_nodes())
    change_after_failure(fmt::format("{}: node{} {} lost", message.text,
                                     lost.size() > 1 ? "s" : "",
                                     fmt::join(lost, ", ")),
                         duration{message.silent});
  if (stopped)
    stop(); // these nodes cannot return any more
  abandon_offline_nodes();
}

void membership_state::readmit(const process_rejoined& message) {
  std::vector<node_id> back;
  for (auto id : message.nodes) {
    ended_and_down.erase(id);
    auto was = unreachable.extract(id);
    if (stopped || was.empty())
      continue;
    // The new process does not know the run's time or the node's step count.
    caf::anon_send(handle_of(id),
                   start_training{now().count(), steps[id], taken_steps[id]});
    if (!was.mapped().returns || is_unavailable(id))
      continue;
    status_of(id) = member_status::rejoining;
    back.push_back(id);
  }
  if (!back.empty())
    change(fmt::format("node{} {} rejoining", back.size() > 1 ? "s" : "",
                       fmt::join(back, ", ")));
}

bool membership_state::is_draining(node_id id) const {
  return std::ranges::any_of(draining, [id](const auto& entry) {
    return std::ranges::contains(entry.second, id);
  });
}

void membership_state::drain(const drain_request& request) {
  if (draining.contains(request.process))
    return; // duplicate request
  std::vector<node_id> leaving;
  for (auto id : request.nodes)
    if (auto& status = status_of(id); status == member_status::member) {
      status = member_status::leaving;
      leaving.push_back(id);
    }
  if (leaving.empty()) {
    if (config.released)
      config.released(request.process);
    return;
  }
  draining[request.process] = leaving;
  if (check_min_nodes())
    change(fmt::format("process {} is draining: node{} {} leaving",
                       request.process, leaving.size() > 1 ? "s" : "",
                       fmt::join(leaving, ", ")));
}

void membership_state::release() {
  if (draining.empty())
    return;
  for (const auto& [process, ids] : std::exchange(draining, {})) {
    for (auto id : ids) {
      status_of(id) = member_status::offline;
      // The nodes rejoin when their process does.
      unreachable[id] = {fmt::format("process {} has left", process), true};
    }
    if (config.released)
      config.released(process);
  }
  // The processes may now exit, although some nodes may still be in an earlier
  // view that includes their nodes. A proposal with the current view's number
  // changes no view, but tells those nodes to stop waiting for them.
  if (config.synchronous)
    send_proposals(number);
}

/// Allows one minute for a process to be launched. The minute starts no earlier
/// than the end of the scenario's last one-time fault, because until then a
/// node may be absent on purpose.
membership_state::duration membership_state::rejoin_timeout() const {
  auto last = now();
  for (const auto& entry : config.rules->faults)
    if (!entry.gap)
      last = std::max(last, entry.at + entry.lasts.value_or(duration{0}));
  return last - now() + std::chrono::minutes{1};
}

void membership_state::declare_dead(node_id id, const std::string& text) {
  unreachable.erase(id);
  ended_and_down.insert(id);
  status_of(id) = member_status::gone;
  caf::anon_send(coordinator,
                 node_failed{{id, 0, 0, 0},
                             static_cast<uint8_t>(error_code::node_crashed),
                             text});
}

void membership_state::stop() {
  stopped = true;
  for (const auto& [id, entry] : std::exchange(unreachable, {}))
    declare_dead(id, entry.text);
}

/// Removes a node that has been silent for too long. It may be alive and
/// unaware of its eviction, so it stays `suspected` and is sent the next views.
void membership_state::evict_unresponsive(node_id id, duration silent) {
  suspected.insert(id);
  if (!remove(id, member_status::offline))
    return;
  auto cause
    = fmt::format("node {} has not responded for {}", id, to_text(silent));
  if (paused.contains(id))
    change(cause, silent);
  else
    change_after_failure(cause, silent);
}

/// Ends the run.
void membership_state::fail(node_id id, const std::string& text,
                            error_code code) {
  stopped = true;
  caf::anon_send(coordinator,
                 node_failed{{id, 0, 0, 0}, static_cast<uint8_t>(code), text});
}

int64_t membership_state::count_training_nodes() const {
  // Servers and site aggregators have the highest ids.
  auto end = config.servers.empty()
               ? nodes.size()
               : static_cast<size_t>(*config.servers.begin());
  auto is_present = [this](auto id) {
    return status_of(id) != member_status::gone
           && status_of(id) != member_status::leaving;
  };
  int64_t result = 0;
  for (size_t i = 0; i < end; ++i) {
    // A worker counts only if it still has a server or site to send to.
    auto is_live = nodes[i] == member_status::member
                   || nodes[i] == member_status::finished;
    auto is_served
      = config.servers.empty()
        || std::ranges::any_of(config.rules->graph.out[i], is_present);
    result += is_live && is_served ? 1 : 0;
  }
  return result;
}

bool membership_state::any_offline() const {
  return std::ranges::any_of(nodes, [](member_status status) {
    return status == member_status::offline
           || status == member_status::rejoining;
  });
}

/// Returns whether enough nodes remain to continue; fails the run otherwise.
bool membership_state::check_min_nodes() {
  // No other node can take a server's place. Wait for a server that may return,
  // and fail at once if it cannot.
  for (auto id : config.servers) {
    auto status = status_of(id);
    if (status == member_status::offline)
      schedule(
        {membership_timer::action::await_server, id, number, rejoin_timeout()});
    if (status != member_status::gone && status != member_status::leaving)
      continue;
    fail(id,
         fmt::format("parameter server {} is lost and has no replacement", id));
    return false;
  }
  if (!check_parts())
    return false;
  // If all nodes are gone, each has reported its own end to the coordinator, so
  // there is no failure left to report.
  if (std::ranges::count(nodes, member_status::gone) == std::ssize(nodes))
    return false;
  auto left = count_training_nodes();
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

bool membership_state::check_parts() {
  auto has_part = [this](int64_t id) {
    auto status = status_of(id);
    if (config.rules->restore_own_state) // a node that returns has it in a file
      return status != member_status::gone && status != member_status::leaving;
    return status == member_status::member || status == member_status::finished;
  };
  auto loss = find_lost_part(config.rules->parts, has_part);
  if (!loss && config.rules->is_aligned && any_offline())
    loss = "a node is lost and cannot rejoin, because with Task.aligned it "
           "would draw other rows than the rest";
  if (loss)
    fail(no_node, *loss);
  return !loss;
}

bool membership_state::is_irreplaceable(node_id id) const {
  auto can_replace = [&](int64_t other) {
    return other != id
           && (status_of(other) == member_status::member
               || status_of(other) == member_status::finished);
  };
  return config.rules->is_aligned
         || std::ranges::any_of(config.rules->parts, [&](const auto& part) {
              return std::ranges::contains(part.owners, id)
                     && std::ranges::none_of(part.owners, can_replace);
            });
}

/// Terminates offline nodes once all others have finished.
void membership_state::abandon_offline_nodes() {
  auto trains = [](member_status status) {
    return status == member_status::member || status == member_status::leaving;
  };
  if (stopped || std::ranges::any_of(nodes, trains))
    return;
  stop();
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::offline
        || nodes[i] == member_status::rejoining
        || nodes[i] == member_status::joining)
      caf::anon_send(config.nodes[i].handle, abandon_training{});
  // Resume after sending `abandon_training`, so that paused nodes process it.
  for (auto [id, pause] : std::exchange(paused, {}))
    caf::anon_send(handle_of(id), resume_node{});
}

// -- network partitions -------------------------------------------------------

void membership_state::broadcast_partition(const network_partition& partition,
                                           bool cut) {
  for (const auto& node : config.nodes) {
    std::vector<node_id> peers;
    for (const auto& other : config.nodes)
      if (partition.separates(node.id, other.id))
        peers.push_back(other.id);
    if (peers.empty())
      continue;
    if (cut)
      caf::anon_send(node.handle, partition_links{std::move(peers)});
    else
      caf::anon_send(node.handle, heal_links{std::move(peers)});
  }
}

void membership_state::start_partition(const fault& fault) {
  network_partition added{fault.nodes, fault.edge};
  auto id = partitions.add(added);
  broadcast_partition(added, /*cut=*/true);
  schedule({membership_timer::action::detect_partition, no_node, id,
            config.rules->deadline});
  if (fault.lasts)
    schedule(
      {membership_timer::action::heal_partition, no_node, id, *fault.lasts});
}

void membership_state::heal_partition(int64_t id) {
  auto healed = partitions.heal(id);
  if (!healed)
    return;
  const auto& ended = *healed;
  broadcast_partition(ended, /*cut=*/false);
  // The partition may have dropped a state transfer to a joining node.
  std::vector<node_id> waiting;
  for (const auto& [to, from] : donors)
    if (status_of(to) == member_status::joining && ended.separates(to, from)) {
      status_of(to) = member_status::rejoining;
      waiting.push_back(to);
    }
  if (!waiting.empty())
    change(fmt::format("node{} {} may have missed a state transfer",
                       waiting.size() > 1 ? "s" : "",
                       fmt::join(waiting, ", ")));
  // An undetected partition has changed no view, but it has dropped messages
  // that nodes may be waiting for.
  if (ended.detected)
    change(ended.describe("contact") + " again");
  else if (config.synchronous || !config.tolerates_drops)
    recover_from_drops(ended);
}

void membership_state::recover_from_drops(const network_partition& ended) {
  auto lost_some = [&](const std::set<node_id>& from) {
    auto to = static_cast<node_id>(&from - senders.data());
    return std::ranges::any_of(
      from, [&](node_id sender) { return ended.separates(sender, to); });
  };
  if (!std::ranges::any_of(senders, lost_some))
    return;
  partitions.record_drops(ended);
  change(ended.describe("briefly lost contact"));
}

bool membership_state::is_edge_cut(node_id a, node_id b) const {
  if (partitions.detected_between(a, b))
    return true;
  if (config.servers.contains(a) == config.servers.contains(b))
    return false;
  // A worker needs the slices of all its servers. If it is cut off from one of
  // them, the others must not wait for it either.
  auto worker = config.servers.contains(a) ? b : a;
  return std::ranges::any_of(
    config.rules->graph.out[static_cast<size_t>(worker)], [&](int64_t server) {
      return partitions.detected_between(worker, static_cast<node_id>(server));
    });
}

std::optional<node_id> membership_state::isolated_server() const {
  for (auto server : config.servers) {
    auto reaches = [&](const member_status& status) {
      auto id = static_cast<node_id>(&status - nodes.data());
      return (status == member_status::member
              || status == member_status::finished)
             && !config.servers.contains(id) && !is_edge_cut(id, server);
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
  schedule({membership_timer::action::await_workers, *server, number,
            rejoin_timeout()});
}

void membership_state::stop_unreachable_workers(node_id server,
                                                int64_t last_view) {
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    // While a server awaits its last acknowledgments, it enters no more views.
    // It therefore never hears of a worker that returns during that time.
    auto returned = reconnected_in.find(id);
    auto is_too_late = returned != reconnected_in.end()
                       && returned->second > last_view
                       && std::ranges::binary_search(edges[i].out, server);
    if (nodes[i] == member_status::member
        && (is_too_late || partitions.separates(id, server)
            || is_edge_cut(id, server)))
      caf::anon_send(handle_of(id), abandon_training{});
  }
}

// -- view agreement -----------------------------------------------------------

void membership_state::change(const std::string& cause, duration ago) {
  if (stopped)
    return;
  auto then = std::max(duration{0}, now() - ago);
  if (causes.empty()) {
    detected_at = now();
    happened = then;
  }
  happened = std::min(happened, then);
  causes.push_back(cause);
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
  // Asynchronous nodes enter a view whenever it arrives, so they need not agree
  // on a step.
  if (!config.synchronous || awaited.empty()) {
    commit();
    return;
  }
  send_proposals(number + 1);
  // One silent node must not block the view change, so it is evicted after a
  // timeout. The attempt number makes the timers of earlier proposals void.
  auto timeout = config.proposal_timeout.value_or(config.rules->deadline);
  schedule(
    {membership_timer::action::await_bounds, no_node, ++attempt, timeout});
}

/// The proposal lists the lost nodes that have ever been the recipient's
/// neighbors, because a node that is still in an earlier view may wait for a
/// former one. Joining and leaving nodes also wait for others, so they get the
/// proposal too.
void membership_state::send_proposals(int64_t view) {
  auto recipients = ending;
  std::vector<node_id> missing;
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (is_missing(id))
      missing.push_back(id);
    if (nodes[i] == member_status::member || nodes[i] == member_status::leaving
        || (donors.contains(id)
            && (nodes[i] == member_status::joining
                || nodes[i] == member_status::rejoining)))
      recipients.insert(id);
  }
  for (auto id : recipients) {
    view_proposal proposal;
    proposal.number = view;
    for (auto lost : missing)
      if (senders[static_cast<size_t>(id)].contains(lost)
          || senders[static_cast<size_t>(lost)].contains(id))
        proposal.gone.push_back(lost);
    // A live sender behind a network partition is as good as lost to this node,
    // and so is one whose messages a partition has dropped.
    for (auto peer : senders[static_cast<size_t>(id)])
      if (partitions.detected_between(id, peer)
          || partitions.dropped_messages(id, peer))
        proposal.gone.push_back(peer);
    caf::anon_send(handle_of(id), std::move(proposal));
  }
}

void membership_state::handle_bound(const view_bound& reply) {
  if (reply.finished)
    status_of(reply.stamp.source) = member_status::finished;
  if (!proposing || reply.number != number + 1)
    return;
  // The view must start after the last step that any node has reserved. A
  // joining node is not awaited, but its bound counts if it has replied.
  auto begins_now = status_of(reply.stamp.source) == member_status::joining;
  auto asked = awaited.erase(reply.stamp.source) != 0;
  if (!reply.finished && (asked || begins_now))
    bound = std::max(bound, reply.step);
  if (asked && awaited.empty())
    commit();
}

/// Selects the state donor of a joining node: the node itself if it has saved
/// state, else the neighbor with the fewest transfers, else any reachable
/// member. Of a model in parts, the donor must own what the node owns.
node_id membership_state::donor_of(node_id id) const {
  if (config.rules->restore_own_state && !stateless.contains(id)
      && !config.rules->absent.contains(id))
    return id;
  std::optional<std::pair<int64_t, node_id>> best;
  auto consider = [&](node_id candidate) {
    if (status_of(candidate) != member_status::member
        || partitions.detected_between(id, candidate)
        || !owns_parts_of(config.rules->parts, candidate, id))
      return;
    int64_t transfers
      = std::ranges::count_if(donors, [candidate](const auto& entry) {
          return entry.second == candidate;
        });
    if (!best || transfers < best->first)
      best = {transfers, candidate};
  };
  for (auto candidate : config.rules->graph.in[static_cast<size_t>(id)])
    consider(static_cast<node_id>(candidate));
  if (!best)
    for (size_t i = 0; i < nodes.size(); ++i)
      consider(static_cast<node_id>(i));
  return best ? best->second : no_node;
}

bool membership_state::has_replica(node_id id) const {
  for (node_id other = 0; other < std::ssize(nodes); ++other)
    if (other != id && owns_parts_of(config.rules->parts, other, id))
      return true;
  return false;
}

bool membership_state::is_missing(node_id id) const {
  switch (status_of(id)) {
    case member_status::gone:
    case member_status::offline:
    case member_status::rejoining:
      return true;
    case member_status::joining:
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
         || (status_of(donor) == member_status::member
             && !partitions.detected_between(id, donor));
}

bool membership_state::servers_have_finished() const {
  return std::ranges::any_of(config.servers, [this](node_id id) {
    return status_of(id) == member_status::finished;
  });
}

/// Whether `id` is a server that a worker still waits for. Workers need the
/// last reply for each parameter slice, even if other servers have finished.
bool membership_state::is_awaited_server(node_id id) const {
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i] == member_status::member
        && !config.servers.contains(static_cast<node_id>(i)))
      return config.servers.contains(id);
  return false;
}

/// Admits every rejoining node that has a donor, and replaces donors that have
/// been lost.
void membership_state::admit_joiners() {
  std::erase_if(donors, [this](const auto& entry) {
    return status_of(entry.first) != member_status::joining;
  });
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    // A join in progress continues while its donor is reachable. Otherwise the
    // node starts over like any other rejoining node.
    if (nodes[i] == member_status::joining) {
      if (has_reachable_donor(id))
        continue;
      donors.erase(id);
    } else if (nodes[i] != member_status::rejoining) {
      continue;
    }
    nodes[i] = member_status::rejoining;
    // A worker cannot get parameters from a finished server, so it is too late
    // to join. A peer for which no donor is found remains `rejoining`, and is
    // considered again for the next view.
    if (servers_have_finished() && !is_awaited_server(id)) {
      nodes[i] = member_status::gone;
      caf::anon_send(handle_of(id), abandon_training{});
    } else if (!config.servers.empty()) { // servers hold the parameters
      nodes[i] = member_status::member;
      joined_in[id] = number;
    } else if (auto donor = donor_of(id); donor != no_node) {
      nodes[i] = member_status::joining;
      joined_in[id] = number;
      donors[id] = donor;
    } else if (!config.rules->parts.empty() && !has_replica(id)) {
      fail(no_node, fmt::format("node {} cannot join: it has no saved state, "
                                "and no other node owns all of its parts; give "
                                "it a replica in Task.parts",
                                id));
    } else if (joined_in.contains(id)) {
      suspected.insert(id); // it may still join an earlier view
    }
  }
}

bool membership_state::begins(node_id id) const {
  auto i = joined_in.find(id);
  return i != joined_in.end() && i->second == number;
}

node_view membership_state::view_of(node_id id,
                                    const std::vector<node_id>& live_nodes,
                                    const node_edges& before) const {
  const auto& own = edges[static_cast<size_t>(id)];
  node_view view;
  view.number = number;
  view.from_step = from_step;
  // Each node's view is recorded, so the whole list would take N² bytes.
  if (config.redistributes_samples)
    view.live_nodes = live_nodes;
  else if (std::ranges::binary_search(live_nodes, id))
    view.live_nodes = {id};
  view.in = own.in;
  view.out = own.out;
  view.self_weight = own.self_weight;
  view.begins = begins(id);
  view.ends = status_of(id) == member_status::leaving && !is_draining(id);
  for (const auto& [to, from] : donors) {
    if (to == id && view.begins)
      view.donor = from;
    if (from == id && to != id && begins(to))
      view.receivers.push_back(to);
  }
  // Per-edge protocol state must start afresh if the edge is new, the neighbor
  // has rejoined, or the edge has lost messages that the protocol needs.
  auto needs_reset = [&](node_id peer) {
    return !config.tolerates_drops && partitions.dropped_messages(id, peer);
  };
  std::set<node_id> reset_peers;
  for (const auto& peer : own.in)
    if (begins(peer.id) || needs_reset(peer.id)
        || !std::ranges::binary_search(before.in, peer.id, {},
                                       &weighted_peer::id))
      reset_peers.insert(peer.id);
  for (auto to : own.out)
    if (needs_reset(to) || !std::ranges::binary_search(before.out, to))
      reset_peers.insert(to);
  view.reset_peers.assign(reset_peers.begin(), reset_peers.end());
  return view;
}

/// Returns the members that get edges in the next view. Finished nodes are left
/// out where others would wait for them in vain:
///
/// - among asynchronous peers, which may finish long before each other;
/// - after a server has restarted and forgotten which workers have finished.
///
/// Synchronous peers keep them, because their last messages may be in flight.
std::set<node_id> membership_state::active_senders() const {
  auto result = live_nodes();
  auto has_restarted = [this](node_id id) { return joined_in.contains(id); };
  if (config.servers.empty()
        ? !config.synchronous
        : std::ranges::any_of(config.servers, has_restarted))
    std::erase_if(result, [this](node_id id) {
      return status_of(id) == member_status::finished
             && !config.servers.contains(id);
    });
  return result;
}

void membership_state::commit() {
  proposing = false;
  ++number;
  // Choose a step that no node has passed, and not before the previous view's.
  from_step = config.synchronous ? std::max(from_step, bound + 1) : -1;
  admit_joiners();
  // Derive the new edges and mixing weights from the remaining nodes.
  auto participants = live_nodes();
  auto before = std::exchange(
    edges,
    edges_among(config.rules->graph, active_senders(),
                [this](node_id a, node_id b) { return is_edge_cut(a, b); }));
  record_senders();
  if (!config.servers.empty())
    for (size_t i = 0; i < nodes.size(); ++i)
      if (before[i].out.empty() && !edges[i].out.empty())
        reconnected_in[static_cast<node_id>(i)] = number;
  std::vector<node_id> members{participants.begin(), participants.end()};
  report_view(members);
  announce_members();
  // Leaving and evicted nodes get the view too, to learn that they are out.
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
  partitions.clear_drops();
  watch_isolated_server();
  release();
  abandon_offline_nodes();
}

void membership_state::report_view(const std::vector<node_id>& members) {
  auto cause = fmt::format("{}", fmt::join(std::exchange(causes, {}), "; "));
  config.observer->notify(view_row{number, now(), detected_at, from_step,
                                   members, cause, happened,
                                   std::exchange(after_failure, false)});
}

void membership_state::announce_members() const {
  auto members = live_nodes();
  node_view view;
  view.number = number;
  view.live_nodes.assign(members.begin(), members.end());
  caf::anon_send(coordinator, view);
  caf::anon_send(config.evaluator, view);
}

// -- the actor ----------------------------------------------------------------

membership_actor::behavior_type
membership(membership_actor::stateful_pointer<membership_state> self,
           membership_config config) {
  self->state.initialize(std::move(config));
  return {
    [self](const start_training& message) {
      self->state.start(caf::actor_cast<caf::actor>(self->current_sender()),
                        std::chrono::nanoseconds{message.elapsed});
    },
    [self](const node_finished& message) {
      self->state.handle_finish(message.stamp);
    },
    [self](const view_bound& message) { self->state.handle_bound(message); },
    [self](const node_joined& message) {
      auto& state = self->state;
      auto& status = state.status_of(message.stamp.source);
      if (status != member_status::joining
          || state.joined_in[message.stamp.source] != message.view)
        return;
      status = member_status::member;
      state.donors.erase(message.stamp.source);
    },
    [self](const rejoin_request& message) {
      self->state.handle_rejoin_request(message.stamp.source);
    },
    [self](const nodes_lost& message) {
      self->state.handle_process_change(message);
    },
    [self](const process_rejoined& message) {
      self->state.handle_process_change(message);
    },
    [self](const drain_request& message) {
      self->state.handle_process_change(message);
    },
    [self](const progress& message) {
      // The coordinator sends either a node's total of steps, or its step.
      auto& state = self->state;
      auto& known = message.steps > 0 ? state.taken_steps : state.steps;
      auto& value = known[message.stamp.source];
      value = std::max({value, message.steps, message.stamp.step});
    },
    [self](const update_rejected& message) {
      self->state.handle_rejected_update(message);
    },
    [self](const snapshot_marker& message) {
      if (const auto& save_state = self->state.config.save_state)
        save_state(self->state, message.number);
    },
    [self](stop_training) { self->state.stop(); },
    [self](caf::tick_atom) { self->state.tick(); },
  };
}

} // namespace caps
