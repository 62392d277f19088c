// Sends a node's messages and sets its timers. Each message is stamped, checked
// against the size limits, counted and recorded, and then goes to the `outbox`.

#include "actors/node/messaging/node_messenger.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/links/ring_path.hpp"
#include "actors/node/membership/view_tracker.hpp"
#include "actors/node/messaging/message_projection.hpp"
#include "actors/node/serialized_state.hpp"
#include "messages/message_limits.hpp"
#include "messages/message_size.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/actor_clock.hpp>
#include <caf/scheduled_actor.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

node_messenger::node_messenger(caf::scheduled_actor& self,
                               const node_environment& environment,
                               const node_config& config,
                               const training_state& training,
                               event_tracer& events, node_status& status,
                               device_timeline& device)
  : self_(self), environment_(environment), config_(config),
    training_(training), events_(events), status_(status), device_(device),
    outbox_(self, config.id, environment.seed,
            environment.communication.progress_interval()),
    flow_(environment, config.id, outbox_) {
  // A launched program's messages stay in the process, and have no size limit.
  if (environment.protocol->program())
    return;
  const auto& layout = environment.model->layout();
  vector_bytes_ = vector_bytes_max(layout.numel(), layout.buffer_numel());
}

void node_messenger::open(const peer_table& peers) {
  outbox_.open(peers.neighbors, peers.resolve_peer, config_.links);
  outbox_.connect({config_.id, peers.network, environment_.network});
}

void node_messenger::add_links(const std::vector<node_id>& receivers) {
  outbox_.extend(receivers, config_.links, config_.new_link);
}

void node_messenger::broadcast_control(const caf::message& content) {
  add_links(config_.out_neighbors); // those to on-demand clients may be missing
  outbox_.broadcast_control(content);
}

void node_messenger::enter_view(int64_t number) {
  sequence_ = std::max(sequence_, static_cast<uint64_t>(number)
                                    * view_tracker::sequences_per_view);
}

void node_messenger::visit_state(state_visitor& visitor) {
  auto added = outbox_.added_links();
  visit_serialized(system(), visitor, "added_links", added);
  for (auto to : added)
    if (to < 0 || to >= environment_.nodes)
      throw input_error("the snapshot has an edge to an unknown node");
  add_links(added);
  visit_value(visitor, "sequence", sequence_);
  visit_value(visitor, "started", started_);
  outbox_.visit_state(visitor);
  visit_serialized(system(), visitor, "queue", queue_);
}

caf::actor_system& node_messenger::system() noexcept {
  return self_.home_system();
}

message_stamp node_messenger::next_stamp() {
  auto step = training_.step();
  return {config_.id, step, ++sequence_, static_cast<uint64_t>(step)};
}

/// If the sizes are unknown, fails the node here: the protocol might catch an
/// exception.
template <class Message>
payload_sizes node_messenger::project(node_id to, Message& content) {
  payload_sizes result;
  if (environment_.projection)
    status_.guarded([&] {
      result = environment_.projection->project(config_.id, to, content);
    });
  return result;
}

template <class Message>
void node_messenger::digest(Message& content) {
  // The digest covers only the content. The stamp is recorded separately.
  auto stamp = std::exchange(content.stamp, {});
  if (auto running = events_.begin_digest())
    running->take(content);
  content.stamp = stamp;
}

size_t node_messenger::bytes_of(node_id to, protocol_message content) {
  auto payload = project(to, content);
  return message_size(system(), content) - payload.actual + payload.projected;
}

bool node_messenger::is_condensed(const protocol_message& content) const {
  return environment_.communication.condensed_ring && !content.is_control()
         && (content.kind == ring_lap_kind || content.kind == ring_hops_kind);
}

void node_messenger::transmit_condensed(node_id to, protocol_message content) {
  auto number = [&](std::string_view name) {
    const auto& all = content.body.scalars;
    auto found = std::ranges::find(all, name, &message_field<double>::name);
    return found != all.end() ? static_cast<uint64_t>(found->value) : 0;
  };
  auto bytes = number(hops_bytes_field);
  duration arrival{number(hops_arrival_field)};
  auto& link = *outbox_.find(to);
  outbox_.count(link, bytes, number(hops_messages_field));
  digest(content);
  auto stamp = content.stamp;
  auto message = caf::make_message(std::move(content));
  if (!events_.pass(to, stamp, /*versioned=*/false, bytes, message))
    outbox_.deliver_after(link, std::move(message), arrival - now());
}

template <class Message>
void node_messenger::transmit(node_id to, Message content) {
  constexpr auto is_transfer = std::is_same_v<Message, state_transfer>;
  auto is_versioned = false;
  auto round = no_round;
  if constexpr (!is_transfer) {
    if (is_condensed(content))
      return transmit_condensed(to, std::move(content));
    is_versioned = content.has(protocol_message::versioned);
    if (const auto& body = content.body;
        config_.duties.has_data
        && !(body.tensors.empty() && body.compressed.empty()))
      round = environment_.protocol->synchronization_at(content.stamp.step);
  }
  // With [target], count the bytes that the message would have for the large
  // model that the run simulates.
  auto payload = project(to, content);
  digest(content);
  auto stamp = content.stamp;
  auto link = outbox_.find(to);
  if (link == nullptr) {
    status_.fail(
      error_code::unknown_sender,
      fmt::format("node {} cannot send to node {}, which is not its neighbor",
                  config_.id, to));
    return;
  }
  // Local messages are not serialized, but traffic statistics must not depend
  // on node placement.
  auto bytes = message_size(system(), content);
  bytes = bytes - payload.actual + payload.projected;
  auto message = caf::make_message(std::move(content));
  outbox_.count(*link, bytes);
  auto repeated
    = std::min(bytes, outbox_.repeated_bytes(to, message, payload.factors));
  // The event sink may take over the delivery, as it does in a replay.
  if (events_.pass(to, stamp, is_versioned, bytes, message))
    return;
  // The receiver needs to know the view in which the message was sent.
  if (environment_.is_elastic && !events_.is_traced())
    message = caf::make_message(sent_in_view{stamp, std::move(message)});
  // Message loss does not apply to state transfers, just as it does not apply
  // to the membership views that request them.
  outbox_.deliver(*link, std::move(message), bytes, repeated, !is_transfer,
                  round);
  // A launched program does its own waiting.
  if (!vector_bytes_ || !flow_.count(to, bytes))
    return;
  flow_mark due{.stamp = {.source = config_.id},
                .use = flow_mark::purpose::due,
                .path = {to}};
  // In a simulation, the mark takes a detour through the clock, so that it
  // cannot change the order of simultaneous events. The real clock is another
  // thread, and the segment would grow for as long as that thread is late.
  if (virtual_scheduler::of(system()) != nullptr)
    send_after({}, caf::make_message(std::move(due)));
  else
    flow_.handle(std::move(due));
}

void node_messenger::send(node_id to, protocol_message content) {
  if (training_.is_reset() && status_.failure()) // its vectors may be lost
    return;
  // Links against the direction of an edge, and those to on-demand clients, are
  // created when first used. A former neighbor may be known only to the
  // previous incarnation.
  if (outbox_.find(to) == nullptr
      && (has_neighbor(config_.in_neighbors, to)
          || (content.has(protocol_message::outlives_edge) && to >= 0
              && to < environment_.nodes)))
    add_links({to});
  // An unknown type could not be serialized, and would count as zero bytes.
  for (const auto& attachment : content.body.attachments)
    if (const auto& types = system().types();
        types.portable_name(attachment.type(0)) == types.default_type_name())
      throw error(fmt::format("cannot send a value of type '{}': register its "
                              "type id block with messages.add in the plugin",
                              message_kind(attachment)));
  if (vector_bytes_ && !is_condensed(content))
    check_message_limits(system(), content, *vector_bytes_);
  auto version = std::exchange(content.stamp, next_stamp()).version;
  if (content.has(protocol_message::versioned))
    content.stamp.version = version;
  // Wait for the device, and never overtake a message that is already waiting.
  auto delay = device_.backlog(now());
  if (delay.count() == 0 && queue_.empty())
    return transmit(to, std::move(content));
  auto due = now() + delay;
  if (queue_.empty() || queue_.back().due < due)
    set_timer(delay);
  queue_.push_back({due, to, std::move(content)});
}

std::optional<double>
node_messenger::growth_of_average(const std::string& handler, int64_t numel) {
  if (!environment_.projection)
    return std::nullopt;
  auto result = no_growth;
  status_.guarded([&] {
    result = environment_.projection->growth_of_average(handler, numel);
  });
  return result;
}

node_messenger::duration node_messenger::send_delay() {
  return std::max(device_.backlog(now()), queue_time());
}

bool node_messenger::send_due() {
  if (queue_.empty() || queue_.front().due > now())
    return false;
  send_until(queue_.front().due);
  return true;
}

bool node_messenger::has_due_message() const {
  return !queue_.empty()
         && queue_.front().due
              <= self_.clock().now().time_since_epoch() - started_;
}

void node_messenger::send_queued() {
  send_until(duration::max());
}

void node_messenger::send_until(duration time) {
  auto next = queue_.begin();
  for (; next != queue_.end() && next->due <= time; ++next)
    transmit(next->to, std::move(next->content));
  queue_.erase(queue_.begin(), next);
}

void node_messenger::send_transfer(node_id to, state_transfer content) {
  if (vector_bytes_)
    check_message_limits(content, *vector_bytes_);
  content.stamp = next_stamp();
  transmit(to, std::move(content));
}

void node_messenger::set_timer(duration delay) {
  auto tick = caf::make_message(deadline_tick{});
  if (!events_.trace_timer(training_.step(), delay, tick))
    send_after(delay, std::move(tick));
}

void node_messenger::send_after(duration delay, caf::message content) {
  auto& clock = self_.clock();
  clock.schedule_message(
    clock.now() + delay, caf::strong_actor_ptr{self_.ctrl()},
    caf::make_mailbox_element(self_.ctrl(), caf::make_message_id(), {},
                              std::move(content)));
}

} // namespace caps
