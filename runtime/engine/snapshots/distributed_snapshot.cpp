// Takes consistent run snapshots on the real clock without pausing the nodes
// (Chandy and Lamport, "Distributed Snapshots", 1985). A snapshot's cut is the
// point in the order of events at which it is taken; messages that cross the
// cut are saved as in flight. Snapshots are numbered, and `states` is always
// the number of the latest one that a process or a message's sender has begun.
// With several processes, each saves its own share. The class observes the
// nodes' events and messages, and passes them on to `next_`, the event sink
// that records the run.

#include "runtime/engine/snapshots/distributed_snapshot.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"
#include "runtime/engine/snapshots/snapshot_storage.hpp"

#include <caf/actor_clock.hpp>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <type_traits>
#include <utility>

namespace caps {

namespace {

/// Whether a tracked message can no longer arrive, because the link dropped it
/// or its receiver has exited. Nothing reports that, but the in-flight map then
/// holds the only reference to its content.
bool is_lost(const in_flight& item) {
  return item.msg.content.empty() || item.msg.content.cvals()->unique();
}

/// Whether any link may deliver a traced message twice.
bool duplicates(const run_plan& plan) {
  return plan.training.disclosures.allows(disclosure::trace)
         && std::ranges::any_of(plan.nodes, [](const node_config& config) {
              return std::ranges::any_of(config.links, [](const auto& link) {
                return link.second.duplicate > 0;
              });
            });
}

bool has_required_interval(const event_sink& recorder) {
  return recorder.snapshots() && recorder.snapshots()->is_required;
}

/// The duration of a snapshot before one has been measured: a few vectors per
/// node, at the speed of a disk.
std::chrono::nanoseconds assumed_snapshot_time(const run_plan& plan) {
  constexpr double bytes_per_parameter = 16;
  constexpr double bytes_per_second = 1e9;
  auto parameters = static_cast<double>(plan.model->layout().numel())
                    * static_cast<double>(plan.nodes.size());
  return bounded_duration(parameters * bytes_per_parameter / bytes_per_second);
}

void append(tensor_file& to, tensor_file file) {
  std::ranges::move(file.tensors, std::back_inserter(to.tensors));
  for (auto& [key, value] : file.metadata) {
    auto& all = to.metadata[key];
    all += (all.empty() ? "" : "\n") + value;
  }
}

} // namespace

distributed_snapshot::distributed_snapshot(
  event_sink& next, const run_plan& plan, caf::actor_system& system,
  const std::vector<node_id>& local_nodes, run_observer* observer,
  std::function<void(run_snapshot)> submit)
  : next_(next), plan_(plan), system_(system), is_local_(plan.nodes.size()),
    local_node_count_(local_nodes.size()), submit_(std::move(submit)),
    follows_recorder_(has_required_interval(next)),
    // A duplicated message would be tracked only once.
    enabled_(next.run_snapshots() != run_snapshot_times::never
             && !duplicates(plan)) {
  for (auto id : local_nodes)
    is_local_[static_cast<size_t>(id)] = true;
  if (observer == nullptr)
    return;
  for (auto log : {&coordinator_log_, &evaluator_log_, &membership_log_}) {
    log->emplace(*observer);
    if (!enabled_)
      (*log)->stop();
  }
}

void distributed_snapshot::install_hooks(coordinator_config& config) {
  config.observer = &*coordinator_log_;
  config.save_state = [this](coordinator_state& state) {
    save_head_actor("coordinator", state, *coordinator_log_);
  };
  if (!enabled_)
    return;
  config.last_ended_snapshot = [this] { return last_ended_.load(); };
  if (next_.run_snapshots() == run_snapshot_times::regularly
      && !has_required_interval(next_))
    config.first_snapshot_time = assumed_snapshot_time(plan_);
}

void distributed_snapshot::install_hooks(evaluator_config& config) {
  config.observer = &*evaluator_log_;
  config.save_state = [this](evaluator_state& state) {
    if (!state.parts.stopping.stopped_at())
      return save_head_actor("evaluator", state, *evaluator_log_);
    // After an early stop, the run has nothing left to resume.
    std::lock_guard lock{mutex_};
    abandon(state.gate.number());
  };
}

void distributed_snapshot::install_hooks(membership_config& config) {
  config.observer = &*membership_log_;
  config.save_state
    = std::bind_front(&distributed_snapshot::save_membership, this);
}

event_ticket distributed_snapshot::begin(const event_begin& event) {
  std::lock_guard lock{mutex_};
  auto result = next_.begin(event);
  if (!enabled_)
    return result;
  // Give up the snapshot when membership changes, because it could wait
  // forever for a node that has left.
  if (event_kind::is_membership_event(event.origin.kind))
    abandon(states_);
  // Cut before this event if its sender has already taken a newer snapshot
  // (Lai and Yang), or if the recorder asks for one.
  auto before = result.sequence - 1;
  if (event.origin.states > states_)
    open(event.origin.states, before);
  else if (follows_recorder_ && !state_ && !submitting_
           && next_.wants_run_snapshot())
    open(states_ + 1, before);
  // From `states`, the node learns whether it must save its state before this
  // event. The event's message is no longer in flight.
  position_ = result.sequence;
  time_ = result.time;
  result.states = states_;
  in_flight_.erase(in_flight_key_of(event.node, event.origin));
  if (state_)
    record_remote_message(event.node, {event.content, event.origin});
  return result;
}

void distributed_snapshot::discard(node_id to,
                                   const observed_message& message) {
  // The node may have been saved before it ended.
  std::lock_guard lock{mutex_};
  if (state_ && state_->edges.contains({message.origin.stamp.source, to}))
    record_remote_message(to, message);
}

void distributed_snapshot::record_remote_message(
  node_id to, const observed_message& message) {
  auto from = message.origin.stamp.source;
  if (from != no_node && !is_local_node(from)
      && message.origin.states < state_->number)
    state_->in_flight_messages[in_flight_key_of(to, message.origin)]
      = {message, {}};
}

void distributed_snapshot::open(int64_t number, int64_t position) {
  prune_dropped_messages();
  states_ = number;
  auto& snapshot = state_.emplace(partial_snapshot{});
  snapshot.number = number;
  snapshot.position = position;
  snapshot.time = time_;
  snapshot.in_flight_messages = in_flight_;
  snapshot.nodes.resize(plan_.nodes.size());
  snapshot.views.resize(plan_.nodes.size(), inactive_view);
  snapshot.nodes_missing = local_node_count_;
}

void distributed_snapshot::abandon(int64_t number) {
  auto is_current = state_ && state_->number == number;
  // A snapshot that is not in progress has either ended, or never begun here.
  if (!is_current && number <= (enabled_ ? states_ : last_ended_))
    return;
  if (is_current) {
    state_.reset();
    next_.count_run_snapshot(0);
  }
  last_ended_ = number;
  if (!submit_)
    return;
  run_snapshot notice;
  notice.number = number;
  submit_(std::move(notice));
}

void distributed_snapshot::prune_dropped_messages() {
  std::erase_if(in_flight_,
                [](const auto& entry) { return is_lost(entry.second); });
  // Doubling the threshold keeps the cost of pruning constant per message.
  prune_threshold_ = std::max<size_t>(1024, 2 * in_flight_.size());
}

bool distributed_snapshot::take(node_id to, const observed_message& message,
                                std::chrono::nanoseconds delay) {
  if (next_.take(to, message, delay))
    return true;
  std::lock_guard lock{mutex_};
  if (!enabled_ || !is_local_node(to))
    return false;
  auto key = in_flight_key_of(to, message.origin);
  // An event that started before the cut may still be running. Its effect is
  // part of the sender's saved state, so its messages belong to the snapshot.
  if (state_ && message.origin.cause <= state_->position)
    state_->in_flight_messages[key] = {message, delay};
  in_flight_[key] = {message, delay};
  if (in_flight_.size() > prune_threshold_)
    prune_dropped_messages();
  return false;
}

void distributed_snapshot::save_node(saved_node saved) {
  auto bytes
    = saved.is_settled ? to_snapshot_bytes(*saved.state) : shared_bytes{};
  {
    std::lock_guard lock{mutex_};
    if (enabled_ && saved.number > states_)
      open(saved.number, position_);
    if (!enabled_ || !saved.is_settled)
      return abandon(saved.number);
    if (!state_ || state_->number != saved.number)
      return;
    state_->nodes[static_cast<size_t>(saved.id)] = std::move(bytes);
    state_->views[static_cast<size_t>(saved.id)] = saved.view;
    --state_->nodes_missing;
    if (saved.computes)
      state_->computing.push_back(saved.id);
    // Wait for each remote edge that may still carry a message from before the
    // cut.
    for (auto from : saved.senders)
      if (edge in{from, saved.id}; !is_local_node(from)
                                   && !state_->drained.contains(in)
                                   && !ended_edges_.contains(in))
        state_->edges.insert(in);
  }
  finish();
}

void distributed_snapshot::end_edge(node_id from, node_id to) {
  {
    std::lock_guard lock{mutex_};
    ended_edges_.emplace(from, to);
    if (state_)
      state_->edges.erase({from, to});
  }
  finish();
}

void distributed_snapshot::drain_edge(node_id from, node_id to,
                                      int64_t number) {
  {
    std::lock_guard lock{mutex_};
    if (!state_ || state_->number != number)
      return;
    state_->edges.erase({from, to});
    state_->drained.emplace(from, to);
  }
  finish();
}

void distributed_snapshot::save_membership(membership_state& actor_state,
                                           int64_t number) {
  {
    std::lock_guard lock{mutex_};
    if (!state_ || state_->number != number)
      return;
    if (!actor_state.is_settled())
      return abandon(number);
    state_writer own;
    own.enter("membership");
    actor_state.visit_state(own, system_, plan_.nodes.size());
    own.leave();
    state_->heads.push_back(own.contents());
    state_writer log;
    membership_log_->visit_state(log, system_);
    membership_log_->clear();
    observed_.push_back(to_safetensors(log.contents()));
    // Note the membership view in which each node must have saved its state.
    for (node_id id = 0; auto status : actor_state.nodes) {
      auto view
        = status == member_status::member ? actor_state.number : inactive_view;
      auto is_down = actor_state.unreachable.contains(id)
                     || actor_state.ended_and_down.contains(id);
      state_->expected_views.push_back(is_down ? unreachable_view : view);
      ++id;
    }
  }
  finish();
}

template <class Head>
void distributed_snapshot::save_head_actor(const char* name, Head& actor_state,
                                           observation_log& observations) {
  if (!enabled_) {
    observations.stop();
    std::lock_guard lock{mutex_};
    return abandon(actor_state.gate.number());
  }
  try {
    snapshot_writer own;
    own.enter(name);
    int64_t elapsed = 0;
    if constexpr (std::is_same_v<Head, evaluator_state>) {
      actor_state.visit_state(own, system_);
    } else {
      // Snapshots use the virtual clock's time base.
      auto started = std::exchange(actor_state.started, virtual_start);
      actor_state.visit_state(own);
      actor_state.started = started;
      elapsed = (system_.clock().now().time_since_epoch() - started).count();
    }
    own.leave();
    state_writer log;
    observations.visit_state(log, system_);
    auto observed = to_safetensors(log.contents());
    std::lock_guard lock{mutex_};
    auto number = actor_state.gate.number();
    // A head without nodes sees no events, so it first learns of a snapshot
    // here. The evaluator may lag by several snapshots. The coordinator
    // therefore skips new ones while the current one still waits for the
    // evaluator, except for the snapshot at a stop.
    constexpr auto is_evaluator = std::is_same_v<Head, evaluator_state>;
    auto may_skip = false;
    if constexpr (!is_evaluator)
      may_skip = actor_state.phase == run_phase::training;
    if (local_node_count_ == 0 && number > states_
        && !(may_skip && state_ && !state_->has_evaluator))
      open(number, 0);
    if (!state_ || state_->number != number)
      return;
    state_->heads.push_back(own.contents());
    state_->has_evaluator |= is_evaluator;
    observed_.push_back(std::move(observed));
    if (state_->position == 0) // no event has told the time
      state_->time = std::max(state_->time, elapsed);
  } catch (const std::exception&) {
    abandon_snapshots();
    return;
  }
  observations.clear();
  finish();
}

bool distributed_snapshot::is_complete() const {
  // The coordinator and the evaluator, and the membership actor if there is
  // one. Only the head has them, and only it has a `coordinator_log_`.
  size_t head_actors = plan_.membership != nullptr ? 3 : 2;
  return state_ && state_->nodes_missing == 0 && state_->edges.empty()
         && state_->heads.size() == (coordinator_log_ ? head_actors : 0);
}

void distributed_snapshot::finish() {
  if (std::lock_guard lock{mutex_}; !is_complete())
    return;
  std::lock_guard in_order{submit_mutex_};
  std::optional<partial_snapshot> whole;
  std::vector<std::string> observed;
  {
    std::lock_guard lock{mutex_};
    if (!is_complete())
      return;
    // Nodes that saved their state in different views are inconsistent. With
    // several processes, `snapshot_assembler` checks this.
    if (!submit_ && plan_.membership != nullptr
        && state_->views != state_->expected_views)
      return abandon(state_->number);
    whole = std::exchange(state_, std::nullopt);
    observed = std::exchange(observed_, {});
    submitting_ = true;
  }
  // Serialize without the lock, which every event of a node needs.
  auto number = whole->number;
  try {
    // The head's share says which views it expects, and a node process's share
    // which views its nodes saved. `snapshot_assembler` compares them.
    auto views = coordinator_log_ ? whole->expected_views : whole->views;
    auto result = translate_snapshot(std::move(*whole));
    result.observed = std::move(observed);
    if (submit_) {
      next_.count_run_snapshot(result.size_bytes());
      result.views = std::move(views);
      submit_(std::move(result));
    } else {
      next_.add_run_snapshot(std::move(result));
    }
  } catch (const std::exception&) {
    abandon_snapshots(); // an unregistered attachment
  }
  std::lock_guard lock{mutex_};
  last_ended_ = std::max(last_ended_.load(), number);
  submitting_ = false;
}

run_snapshot
distributed_snapshot::translate_snapshot(partial_snapshot snapshot) {
  auto on_clock = [](int64_t time) {
    return virtual_start + std::chrono::nanoseconds{time};
  };
  auto now = on_clock(snapshot.time);
  // After a restore, timers keep their deadlines. Messages and results of
  // computations are due at once.
  std::vector<due_delivery> due;
  for (auto& [key, item] : snapshot.in_flight_messages) {
    auto time = std::get<in_flight_kind>(key) == in_flight_kind::timer
                  ? on_clock(item.msg.origin.sent) + item.delay
                  : now;
    due.push_back({std::max(time, now),
                   std::get<0>(key),
                   due_delivery::kind::message,
                   std::move(item.msg),
                   {}});
  }
  for (auto id : snapshot.computing)
    due.push_back({now, id, due_delivery::kind::computation, {}, {}});
  for (const auto& own : plan_.nodes)
    if (own.crash_at
        && snapshot.views[static_cast<size_t>(own.id)] != inactive_view)
      due.push_back({std::max(virtual_start + *own.crash_at, now),
                     own.id,
                     due_delivery::kind::crash,
                     {},
                     *own.crash_at});
  // Write the global state with the fields that `sim_snapshotter` uses, so that
  // `resumed_run` can read the snapshots of either clock.
  snapshot_writer run;
  visit_value(run, "now", now);
  visit_due(run, system_, due);
  // Link state is not saved, so links resample their delays.
  std::vector<int64_t> hosted_nodes;
  for (const auto& own : plan_.nodes)
    if (is_local_node(own.id))
      hosted_nodes.push_back(own.id);
  if (submit_ && !hosted_nodes.empty())
    run.integers("hosted_nodes", hosted_nodes);
  auto contents = run.contents();
  for (auto& head : snapshot.heads)
    append(contents, std::move(head));
  run_snapshot result;
  result.position = snapshot.position;
  if (submit_) {
    result.number = snapshot.number;
    result.elapsed = snapshot.time;
  }
  result.run = to_snapshot_bytes(contents);
  result.nodes = std::move(snapshot.nodes);
  return result;
}

void distributed_snapshot::abandon_snapshots() {
  enabled_ = false;
  std::lock_guard lock{mutex_};
  abandon(states_);
  observed_.clear();
  in_flight_.clear();
}

} // namespace caps
