// The actor for one training participant: a peer, worker or parameter server.
// It starts and ends the node and routes its messages; the protocol and the
// components in `parts_` do the training. Each message is handled as one event
// (`run_event`), the unit of recording and replay.
//
// A node is paused by an injected fault or until a restored run resumes, and
// suspended while the evaluator is behind. Under elastic membership it may go
// offline, and rejoin when a view (a numbered list of live nodes) includes it.

#include "actors/node/node.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "actors/clock/virtual_scheduler.hpp"
#include "actors/node/model/initial_weights.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/observation/start_sequence.hpp"
#include "messages/base/options.hpp"
#include "messages/error_code.hpp"
#include "models/io/state_archive.hpp"

#include <caf/actor_clock.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <set>
#include <type_traits>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// Placeholder content for events that are not messages from other nodes.
const caf::message no_message;

/// Returns the origin of a numbered event that no node has caused.
event_origin origin_of(std::string_view kind, int64_t number) {
  return {.kind = kind, .stamp = {.sequence = static_cast<uint64_t>(number)}};
}

/// Returns a minimal origin for a run that is not recorded, so that errors can
/// name the event. `message` must outlive the result.
template <class Message>
event_origin untraced_origin([[maybe_unused]] const Message& message) {
  if constexpr (std::is_same_v<Message, protocol_message>)
    return {.kind = message.label(), .stamp = message.stamp};
  else if constexpr (std::is_same_v<Message, deadline_tick>)
    return {.kind = event_kind::timer};
  else
    return {};
}

template <class Message>
bool is_protocol_timer([[maybe_unused]] const Message& message) {
  if constexpr (std::is_same_v<Message, observed_message>)
    return message.origin.kind == event_kind::timer;
  return std::is_same_v<Message, deadline_tick>;
}

/// Returns the latest run snapshot that a message's sender has taken, if known.
template <class Message>
int64_t snapshot_number_in([[maybe_unused]] const Message& message) {
  if constexpr (std::is_same_v<Message, observed_message>)
    return message.origin.states;
  else if constexpr (std::is_same_v<Message, snapshot_marker>)
    return message.number;
  return 0;
}

} // namespace

node::node(caf::actor_config& config,
           std::shared_ptr<const node_environment> environment, node_config own)
  : node_actor::base(config),
    parts_(*this, std::move(environment), std::move(own)),
    computation_(*this, parts_), results_(parts_),
    stepper_(parts_, computation_, [this] { membership_.enter_views(); }),
    membership_(parts_, computation_, stepper_),
    snapshotter_(parts_, computation_, stepper_, membership_),
    backpressure_(parts_),
    transfers_(*this, parts_, computation_, backpressure_) {}

node::~node() {
  call_scope scope{parts_.site("the protocol's destructor")};
  parts_.protocol.reset(); // it refers to later members
}

void node::on_exit() {
  parts_.messenger.links().close();
  parts_.reporter.close();
  membership_.connect(nullptr);
  held_.clear();
}

// -- the mailbox --------------------------------------------------------------

template <class Message>
void node::process(const Message& message) {
  // The timers of the send queue pass, or probes would get no answers.
  auto starts_work
    = std::is_same_v<Message, computed>
      || (is_protocol_timer(message) && !parts_.messenger.has_due_message());
  if (!starts_work || !backpressure_.hold(message))
    handle(message);
  if (!backpressure_.is_idle() && !parts_.status.is_paused())
    apply_backpressure();
}

void node::apply_backpressure() {
  if (auto wait = backpressure_.update(computation_.is_computing()))
    handle(*wait);
  for (const auto& message : backpressure_.release())
    if (message.match_elements<computed>())
      process(computed{});
    else if (message.match_elements<observed_message>())
      process(message.get_as<observed_message>(0));
    else
      process(deadline_tick{});
}

template <class Message>
auto node::at_once() {
  return [this](const Message& message) { process(message); };
}

template <class Message>
auto node::unless_paused() {
  return [this](const Message& message) {
    if (parts_.status.is_paused())
      held_.push_back({[this, message] { process(message); },
                       std::is_same_v<Message, computed>
                         || std::is_same_v<Message, flow_mark>});
    else
      process(message);
  };
}

template <class Message>
auto node::unless_suspended() {
  auto pass = [this](const Message& message) {
    // Only a timeout needs postponing. Other timers continue the node's work.
    if (is_protocol_timer(message))
      if (auto delay = parts_.reporter.gate().timer_delay(clock().now());
          delay.count() > 0 && parts_.status.is_training()
          && !parts_.protocol->awaited_nodes(/*by_timer=*/true).empty())
        return parts_.messenger.send_after(delay, caf::make_message(message));
    unless_paused<Message>()(message);
  };
  return [this, pass](const Message& message) {
    if constexpr (std::is_same_v<Message, computed>)
      snapshotter_.save_if_deferred();
    else
      snapshotter_.defer(snapshot_number_in(message));
    if (!parts_.reporter.gate().is_closed())
      return pass(message);
    parts_.reporter.gate().hold([this, pass, message, since = clock().now()] {
      // Time spent at the gate must not count as compute time.
      if (std::is_same_v<Message, computed>)
        parts_.device.exclude_wait(clock().now() - since);
      pass(message);
    });
  };
}

template <class Message>
auto node::once_started() {
  return [this](const Message& message) -> caf::result<void> {
    if (parts_.status.is_idle() && !parts_.status.is_paused())
      return caf::skip();
    unless_suspended<Message>()(message);
    return caf::unit;
  };
}

template <class Message, class Handler>
auto node::if_elastic(Handler handler) {
  return [this, handler](const Message& message) -> caf::result<void> {
    if (!parts_.environment->is_elastic)
      return once_started<caf::message>()(caf::make_message(message));
    handler(message);
    return caf::unit;
  };
}

node::behavior_type node::make_behavior() {
  // If a plugin's exception escapes a handler, CAF would end the actor silently
  // and the run would wait for it forever. End the process instead.
  if (!parts_.site().plugin.empty())
    set_exception_handler(
      [this](caf::scheduled_actor*, std::exception_ptr&) -> caf::error {
        call_scope failed{parts_.site("a callback")};
        std::terminate();
      });
  call_scope scope{parts_.site()};
  parts_.protocol.make(parts_.environment->protocol, stepper_);
  set_default_handler(
    [this](caf::scheduled_actor*,
           caf::message_view& unknown) -> caf::result<caf::message> {
      auto content = unknown.copy_content_to_message();
      if (once_started<caf::message>()(content).flag == caf::rt_skip)
        return caf::skip();
      return caf::message{};
    });
  // CAF finds a handler by comparing type names, so frequent messages go first.
  return {
    unless_suspended<computed>(),
    once_started<protocol_message>(),
    once_started<observed_message>(),
    once_started<sent_in_view>(),
    once_started<deadline_tick>(),
    once_started<flow_mark>(),
    at_once<edge_full>(),
    at_once<transfer_progress>(),
    once_started<worker_lost>(),
    unless_paused<peer_table>(),
    unless_paused<start_training>(),
    at_once<stop_training>(),
    at_once<model_request>(),
    at_once<evaluation_due>(),
    at_once<evaluator_status>(),
    unless_suspended<node_finished>(),
    [this](const snapshot_marker& marker) {
      // A neighbor's marker must stay behind that neighbor's held messages.
      if (marker.stamp.source != no_node)
        unless_suspended<snapshot_marker>()(marker);
      else if (!snapshotter_.defer(marker.number))
        handle(marker);
    },
    unless_paused<node_visit>(),
    unless_paused<crash_due>(),
    at_once<resume_node>(),
    if_elastic<view_proposal>(unless_paused<view_proposal>()),
    if_elastic<node_view>(unless_paused<node_view>()),
    if_elastic<pause_node>(unless_paused<pause_node>()),
    if_elastic<inject_crash>(at_once<inject_crash>()),
    if_elastic<abandon_training>(unless_paused<abandon_training>()),
    if_elastic<partition_links>(at_once<partition_links>()),
    if_elastic<heal_links>(at_once<heal_links>()),
  };
}

void node::handle(pause_node) {
  auto& status = parts_.status;
  status.set_paused(status.is_training() || status.is_offline());
}

void node::handle(resume_node) {
  if (!parts_.status.is_paused())
    return;
  parts_.status.set_paused(false);
  for (const auto& message : std::exchange(held_, {}))
    message.handle();
}

// -- events -------------------------------------------------------------------

template <class F>
void node::run_event(const event_origin& origin, const caf::message& content,
                     F work) {
  auto& events = parts_.events;
  events.begin(origin, content, clock().now().time_since_epoch(), parts_.step(),
               parts_.training.stored_weights());
  // Note what is running, so that an error or a crash can name the event.
  auto site = parts_.site();
  site.event = origin.kind.empty() && !content.empty() && !site.plugin.empty()
                 ? message_kind(content)
                 : origin.kind;
  site.sender = origin.stamp.source;
  site.sequence = events.sequence();
  call_scope scope{site};
  // A pending run snapshot needs the node's state from before this event.
  if (auto number = events.pending_snapshot())
    snapshotter_.save_and_mark(number);
  auto version = parts_.training.weights_version();
  if (applied_config_ != parts_.environment->updated_config)
    apply_config_change();
  if (!parts_.status.is_finished()) {
    // Do the work. The two guards let messages share their tensors, and measure
    // the memory traffic that the simulated device is charged for.
    shared_payloads sent_once_per_host;
    auto memory_traffic = parts_.device.collect();
    work();
    parts_.status.guarded([this] { computation_.end_event(); });
    parts_.device.backlog(parts_.messenger.now());
    if (!parts_.status.is_training())
      parts_.messenger.send_queued();
  }
  // Send the final reports only now, so that they count all messages of the
  // event.
  if (parts_.status.take_end()) {
    report_end(origin.kind == event_kind::stop
                 ? node_reporter::trigger::stop
                 : node_reporter::trigger::end_of_training);
    if (events.needs_final_weights() && !parts_.status.failure())
      events.add_final_weights(parts_.training.vectors().weights().read());
  }
  parts_.messenger.links().end_event();
  events.end(origin, content, parts_.step(), parts_.training.stored_weights(),
             parts_.training.weights_version() != version);
  transfers_.update();
  // If the event has entered a view, messages that waited for it are now due.
  for (const auto& message : membership_.take_deferred())
    receive_in_view(message);
}

void node::apply_config_change() {
  applied_config_ = parts_.environment->updated_config;
  auto& own = parts_.config;
  const auto& next = applied_config_->at(static_cast<size_t>(id()));
  auto have_links_changed
    = next.links != own.links || next.new_link != own.new_link;
  own.copy_changeable_settings(next);
  // Changing the links wakes their actors, which can reorder simultaneous
  // messages. So leave unchanged links alone.
  if (have_links_changed)
    parts_.messenger.links().change(own.links, own.new_link);
  parts_.training.change_optimizer();
  parts_.status.guarded([this] {
    auto problem = parts_.protocol.change(parts_.environment->protocol,
                                          stepper_, device());
    if (!problem.empty())
      parts_.status.fail(
        error_code::refused_change,
        fmt::format("node {} cannot change these protocol options mid-run: {}",
                    id(), problem));
  });
}

bool node::is_config_current() const noexcept {
  return parts_.status.is_finished()
         || (!parts_.status.is_idle()
             && applied_config_ == parts_.environment->updated_config);
}

// -- starting -----------------------------------------------------------------

void node::handle(const peer_table& peers) {
  parts_.reporter.open(peers);
  membership_.connect(peers.membership);
  parts_.messenger.open(peers);
  // All nodes exist by now, so the initial weights can be freed. Federated
  // clients still need them as placeholders between their rounds.
  if (!parts_.environment->has_idle_nodes)
    parts_.environment->first->release();
  if (parts_.environment->is_on_demand(id())
      && virtual_scheduler::of(system()) != nullptr)
    start_on_demand();
}

/// A simulation may spawn this client at any time. It then needs no start
/// signal and no event, because its protocol does nothing at the start.
void node::start_on_demand() {
  parts_.status.enter(node_status::phase::training);
  // Traced events count their time from the start of the run.
  auto is_traced = parts_.environment->events != nullptr;
  parts_.messenger.set_start(is_traced ? duration{0} : virtual_start);
  // This also reports an exception from the protocol's constructor.
  parts_.status.guarded([&] { parts_.protocol->process_start(duration{0}); });
  if (parts_.status.take_end())
    report_end(node_reporter::trigger::end_of_training);
}

void node::inherit(const std::string& retained) {
  membership_.load_retained_state(retained);
  has_inherited_ = !retained.empty();
}

void node::handle(const start_training& signal) {
  // An on-demand client has started by itself. It gets the signal only if it is
  // to crash, or in the replay of a real-clock run.
  if (parts_.environment->is_on_demand(id()) ? parts_.status.is_finished()
                                             : !parts_.status.is_idle())
    return;
  // Encode how the node starts in the origin, so that a replay starts it in the
  // same way; see start_sequence.hpp.
  event_origin origin{.kind = event_kind::start};
  if (parts_.config.is_restarted)
    origin.stamp.sequence
      = has_inherited_ ? inherited_start_sequence : restart_sequence;
  else if (parts_.config.absent)
    origin.stamp.sequence = late_join_sequence;
  origin.stamp.step = signal.step;
  origin.stamp.version = static_cast<uint64_t>(signal.elapsed); // for replay
  origin.digest = static_cast<uint64_t>(signal.taken_steps);
  run_event(origin, no_message, [&] {
    // Only now, so that a pending run snapshot sees that the node has not
    // started.
    parts_.status.enter(node_status::phase::training);
    parts_.messenger.set_start(parts_.events.time() - duration{signal.elapsed});
    if (signal.step > 0) {
      parts_.training.set_step(signal.step);
      parts_.reporter.skip_completed_positions();
    }
    // A late or restarted node stays offline until a membership view admits it.
    if (parts_.config.absent || parts_.config.is_restarted) {
      // A reset model is partly untrained, and is not reported. Only in a
      // federated run does a node inherit its whole model from its previous
      // incarnation.
      parts_.training.set_reset(!has_inherited_
                                || !parts_.environment->has_idle_nodes);
      // A reset server goes back to version 0, so that any worker's copy of the
      // parameters is newer and replaces its own.
      if (parts_.config.role == node_role::parameter_server
          && parts_.training.is_reset())
        parts_.training.set_step(0);
      if (parts_.config.duties.has_data && !has_inherited_
          && parts_.environment->layout().private_numel() > 0)
        parts_.reporter.log(
          parts_.config.is_restarted ? event_severity::warning
                                     : event_severity::info,
          fmt::format(
            "node {} starts with the initial values of its personal and "
            "local tensors, unless it loads its own saved state",
            parts_.id()));
      membership_.go_offline();
      parts_.status.guarded(
        [&] { computation_.gradients().skip_steps(signal.taken_steps); });
      return;
    }
    parts_.reporter.record_weights(snapshot_reason::start);
    if (parts_.environment->evaluates_at_start && signal.step == 0
        && signal.elapsed == 0 && parts_.config.duties.reports_model)
      results_.report(node_reporter::trigger::start);
    parts_.status.guarded([&] {
      parts_.protocol->process_start(duration{0});
      parts_.reporter.models().reset();
    });
  });
  schedule_crash(parts_.messenger.now());
}

// -- the protocol's events ----------------------------------------------------

void node::handle(computed) {
  if (parts_.status.is_finished()) {
    // The result is unused, but later snapshots need the node's state to be
    // final.
    computation_.wait();
    return;
  }
  report_transfers(/*is_timer=*/false);
  auto complete = [this] {
    auto symptom = computation_.complete();
    if (!symptom)
      return;
    // The result is not finite. With fixed membership the run has diverged.
    // Otherwise the node can rejoin with the state of a healthy node.
    if (!parts_.environment->is_elastic)
      parts_.status.diverge(*symptom);
    else if (auto reason = membership_.reject_update(*symptom))
      report_crash(*reason);
  };
  auto origin = computation_.take_origin();
  if (parts_.environment->events == nullptr)
    origin.kind = event_kind::gradient_ready;
  run_event(origin, no_message, [&] { parts_.status.guarded(complete); });
}

template <class Message>
void node::handle(const Message& content) {
  // An offline node may still receive timers set earlier.
  if (parts_.status.is_finished()
      || (parts_.environment->is_elastic && !parts_.status.is_training()))
    return;
  report_transfers(std::is_same_v<Message, deadline_tick>);
  auto work = [&] { parts_.status.guarded([&] { dispatch(content); }); };
  if (parts_.environment->events == nullptr) {
    run_event(untraced_origin(content), no_message, work);
    return;
  }
  auto boxed = caf::make_message(content);
  run_event({.kind = message_kind(boxed)}, no_message, work);
}

void node::handle(const observed_message& message) {
  if (parts_.status.is_finished())
    parts_.events.discard(message);
  else if (parts_.environment->is_elastic)
    receive_in_view(message);
  else
    deliver(message);
}

void node::handle(const sent_in_view& message) {
  receive_in_view({message.content, {.stamp = message.stamp}});
}

void node::receive_in_view(const observed_message& message) {
  if (parts_.status.is_finished())
    return;
  switch (membership_.admit(message)) {
    case node_membership::admission::deliver:
      deliver(message);
      break;
    case node_membership::admission::join:
      run_event(message.origin, message.content, [&] {
        membership_.join_with(message.content.get_as<state_transfer>(0));
      });
      break;
    case node_membership::admission::none:
      break;
  }
}

void node::deliver(const observed_message& message) {
  auto is_timer = message.origin.stamp.source == id();
  report_transfers(is_timer);
  run_event(message.origin, is_timer ? no_message : message.content,
            [&] { parts_.status.guarded([&] { dispatch(message.content); }); });
}

void node::dispatch(const protocol_message& content) {
  parts_.protocol->process_message(content);
}

void node::dispatch(deadline_tick) {
  // The send queue and the protocol use the same timer message.
  if (!parts_.messenger.send_due())
    parts_.protocol->process_timer();
}

void node::dispatch(const worker_lost& loss) {
  parts_.protocol->process_loss(loss.worker, loss.text);
}

void node::dispatch(const caf::message& content) {
  if (content.match_elements<protocol_message>())
    dispatch(content.get_as<protocol_message>(0));
  else if (content.match_elements<deadline_tick>())
    dispatch(deadline_tick{});
  else if (content.match_elements<worker_lost>())
    dispatch(content.get_as<worker_lost>(0));
  else
    parts_.status.fail(
      error_code::fault,
      fmt::format("node {} received a message of the unexpected type '{}'; "
                  "all processes must run the same program and plugins",
                  id(), content.empty() ? "" : message_kind(content)));
}

std::vector<waiting> node::waits() const {
  if (!parts_.status.is_training())
    return {};
  return parts_.protocol->waits();
}

// -- backpressure -------------------------------------------------------------

void node::handle(const flow_mark& mark) {
  backpressure_.handle(mark);
}

void node::handle(edge_full wait) {
  if (!parts_.status.is_training())
    return;
  run_event(origin_of(event_kind::edge_full, wait.to), no_message, [&] {
    if (computation_.is_computing())
      parts_.device.stall(parts_.messenger.now());
  });
}

// -- slow transfers -----------------------------------------------------------

void node::handle(const transfer_progress& notice) {
  transfers_.receive(notice);
  transfers_.update();
}

void node::notice_transfers(const std::function<bool(node_id)>& uses_link) {
  const auto& out = parts_.config.out_neighbors;
  std::set<node_id> senders{out.begin(), out.end()};
  for (const auto& from : in_neighbors())
    senders.insert(from.id);
  if (auto view = parts_.views.joining_view())
    senders.insert(view->donor);
  auto lasts = parts_.environment->communication.progress_interval();
  for (auto from : senders)
    if (uses_link(from))
      transfers_.receive({{from}, lasts});
  transfers_.update();
}

void node::report_transfers(bool is_timer) {
  for (auto [peer, lasts] : transfers_.take_news(is_timer))
    report_transfer(peer, lasts);
}

void node::report_transfer(node_id peer, duration lasts) {
  if (!parts_.status.is_training())
    return;
  auto origin = origin_of(event_kind::transfer_progress, peer);
  origin.stamp.version = static_cast<uint64_t>(lasts.count()); // for replay
  run_event(origin, no_message, [&] {
    parts_.protocol->process_transfer(peer, parts_.messenger.now() + lasts);
  });
}

// -- evaluations --------------------------------------------------------------

void node::handle(evaluation_due request) {
  if (parts_.status.is_training()
      && parts_.reporter.joins_cut(request.position))
    run_event(origin_of(event_kind::evaluation, request.position), no_message,
              [&] { results_.report_cut(request.position); });
}

void node::handle(model_request request) {
  if (request.is_last)
    parts_.reporter.gate().close_for_stop();
  parts_.reporter.send_model(request.is_last);
  // Selecting the model runs the protocol's code, which may fail.
  if (parts_.status.take_end())
    report_end(node_reporter::trigger::end_of_training);
}

void node::handle(evaluator_status status) {
  parts_.reporter.gate().update(status, parts_.step(), clock().now());
}

// -- snapshots ----------------------------------------------------------------

void node::visit_links(state_visitor& visitor) {
  parts_.messenger.links().visit_links(visitor);
  // Snapshots of real-clock runs lack this too, so their edges start empty.
  visit_added(visitor, "backpressure",
              [&] { backpressure_.visit_state(visitor); });
  visit_added(visitor, "transfers", [&] { transfers_.visit_state(visitor); });
}

void node::handle(const node_visit& visitor) {
  visitor.visit(*this);
}

void node::handle(const snapshot_marker& marker) {
  snapshotter_.handle_marker(marker);
}

void node::handle(const node_finished& neighbor) {
  if (auto events = parts_.environment->events)
    events->end_edge(neighbor.stamp.source, id());
}

// -- membership ---------------------------------------------------------------

void node::handle(const view_proposal& proposal) {
  // A finished node must answer too, because the membership service waits.
  view_bound answer;
  answer.number = proposal.number;
  answer.finished = parts_.status.is_finished();
  if (!answer.finished)
    run_event(origin_of(event_kind::proposal, proposal.number),
              caf::make_message(proposal),
              [&] { answer.step = membership_.accept_proposal(proposal); });
  membership_.send_bound(answer);
}

void node::handle(const node_view& view) {
  if (parts_.status.is_offline() && view.ends)
    crash_permanently(
      fmt::format("node {} leaves before it has finished joining", id()));
  if (!parts_.status.is_finished() && !parts_.views.has_seen(view.number))
    run_event(origin_of(event_kind::view, view.number), caf::make_message(view),
              [&] { membership_.accept_view(view); });
}

void node::handle(const partition_links& fault) {
  parts_.messenger.links().adjust_partitions(fault.peers, /*by=*/1);
}

void node::handle(const heal_links& fault) {
  parts_.messenger.links().adjust_partitions(fault.peers, /*by=*/-1);
}

// -- termination --------------------------------------------------------------

void node::handle(stop_training) {
  if (parts_.status.is_offline())
    crash_permanently(
      fmt::format("node {} was offline when the run was stopped", id()));
  else if (!parts_.status.is_finished())
    run_event({.kind = event_kind::stop}, no_message,
              [this] { stepper_.stop(); });
  // A run snapshot may be waiting for the messages and markers that emulated
  // links and the gate still hold.
  auto& gate = parts_.reporter.gate();
  if (gate.is_stopping() && parts_.events.has_remote_nodes())
    parts_.messenger.broadcast_control(
      caf::make_message(caf::flush_atom::value));
  gate.open_after_stop();
}

void node::handle(abandon_training) {
  if (parts_.status.is_offline())
    crash_permanently(fmt::format(
      "node {} cannot rejoin: the other nodes have finished", id()));
  else if (parts_.status.is_training() && !parts_.environment->servers.empty())
    run_event({.kind = event_kind::stop}, no_message, [this] {
      parts_.reporter.degrade(
        fmt::format(
          "node {} stops after {} steps: its server finished while unreachable",
          id(), parts_.step()),
        id());
      parts_.status.conclude();
    });
}

std::string node::withdraw() {
  auto has_state = parts_.status.is_training() || parts_.status.is_offline();
  parts_.status.enter(node_status::phase::finished);
  return has_state ? membership_.save_retained_state() : std::string{};
}

void node::schedule_crash(duration now) {
  if (auto time = crash_time(); time && parts_.status.is_training())
    parts_.messenger.send_after(std::max(duration{0}, *time - now),
                                caf::make_message(crash_due{*time}));
}

const std::optional<node::duration>& node::crash_time() const {
  const auto& next = parts_.environment->updated_config;
  return applied_config_ == next ? parts_.config.crash_at
                                 : next->at(static_cast<size_t>(id())).crash_at;
}

void node::handle(const crash_due& timer) {
  if (parts_.status.is_training() && crash_time() == timer.at)
    crash_permanently(
      fmt::format("node {} crashes at {} after {} steps, injected by [[fault]]",
                  id(), to_text(timer.at), parts_.step()));
}

void node::handle(const inject_crash& fault) {
  parts_.status.set_paused(false);
  auto held = std::exchange(held_, {});
  membership_.forget(fault.returns);
  if (!fault.returns)
    crash_permanently();
  else if (parts_.status.is_training())
    run_event({.kind = event_kind::down}, no_message, [this] {
      parts_.messenger.drop_queued();
      parts_.reporter.note(crash_text());
      membership_.go_offline();
    });
  else if (parts_.status.is_offline()) // a replay must also discard the state
    run_event({.kind = event_kind::down}, no_message, [] {});
  // A crash drops messages, but computation completions and flow marks must
  // still be handled.
  for (const auto& message : held)
    if (message.survives_crash)
      message.handle();
}

std::string node::crash_text() const {
  return fmt::format("node {} crashes at {} after {} steps", id(),
                     to_text(parts_.messenger.now()), parts_.step());
}

void node::crash_permanently(const std::string& reason) {
  if (parts_.status.is_finished())
    return;
  // The other nodes' protocols are not notified: they must detect the crash.
  run_event({.kind = event_kind::crash}, no_message,
            [&] { report_crash(reason.empty() ? crash_text() : reason); });
}

void node::report_crash(const std::string& text) {
  parts_.messenger.drop_queued();
  parts_.status.crash(text);
  report_end(node_reporter::trigger::crash);
}

void node::report_end(node_reporter::trigger when) {
  results_.report(when);
  parts_.reporter.record_weights(snapshot_reason::end);
  // Neighbors in other processes must learn that nothing more will come.
  if (parts_.events.has_remote_nodes())
    parts_.messenger.broadcast_control(
      caf::make_message(node_finished{{id(), parts_.step(), 0, 0}}));
  parts_.reporter.send_end();
}

} // namespace caps
