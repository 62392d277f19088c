// Reports a node's events to an `event_sink`, such as the recorder. Without a
// sink, no event is traced and `event_` stays empty.
//
// `replaced` means that the event has changed the weights. A message is
// `versioned` if its sender has stated the version of the parameters that it is
// based on.

#include "actors/node/reports/event_tracer.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/checksums.hpp"
#include "models/kernels/digest.hpp"
#include "models/kernels/norms.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace caps {

void event_tracer::begin_traced(const event_origin& origin,
                                const caf::message& content, int64_t step,
                                const flat_buffer& weights) {
  event_.emplace(sink_->begin({id_, origin, content, time_.count(), step}));
  event_->staleness = staleness_of(origin, step);
  // Use the sink's time, which in a replay is the recorded time.
  time_ = duration{event_->ticket.time};
  // The sender has already hashed the large tensors of the message.
  digest_.forget(origin.pieces);
  // A peer steps in one event, and sends its weights when the timer of that
  // event fires. Do not hash them twice.
  if (origin.kind == event_kind::timer && hashed_
      && hashed_->event == origin.cause
      && hashed_->version == weights.version()) {
    const auto& kept = seen_.emplace_back(weights.read());
    digest_.forget({{kept.data_ptr(), kept.nbytes(), hashed_->digest}});
  }
}

void event_tracer::end_traced(const event_origin& origin,
                              const caf::message& content, int64_t step,
                              const flat_buffer& weights, bool replaced) {
  auto& current = *event_;
  if (replaced) {
    hashed_.reset();
    // Hashing an executor's result would wait for it.
    if (!current.state && (weights.is_remote() || !digest_.hashes_tensors())) {
      current.state = static_cast<uint64_t>(step);
    } else if (!current.state) {
      current.state = digest_.of_vector(weights.read());
      hashed_ = {current.ticket.sequence, weights.version(), *current.state};
    }
  }
  if (current.snapshot)
    current.snapshot->weights = to_payload(weights.read());
  sink_->end({current.ticket, id_, origin, content, step, current.staleness,
              current.loss, current.norm, current.digest, current.state,
              std::move(current.snapshot)});
  event_.reset();
  sent_.clear();
  seen_.clear();
}

std::optional<snapshot_frequency> event_tracer::snapshots() const {
  return sink_ != nullptr ? sink_->snapshots() : std::nullopt;
}

void event_tracer::add_gradient(std::optional<double> loss,
                                const at::Tensor& values, bool may_be_sent) {
  event_->loss = loss;
  if (loss)
    event_->norm = caps::norm(values, {0, values.numel()});
  if (!may_be_sent) {
    // The cache would keep the tensor until the end of the event, so the node
    // could not reuse its memory for the next gradient.
    event_->digest = tensor_digest(values);
    return;
  }
  seen_.push_back(values);
  event_->digest = digest_.of_vector(values);
}

void event_tracer::add_gradient_norm(int64_t step, std::optional<double> loss,
                                     double norm) {
  event_->loss = loss;
  if (loss)
    event_->norm = norm;
  std::array numbers{static_cast<double>(step), loss.value_or(0),
                     event_->norm.value_or(0)};
  event_->digest = checksum(std::as_bytes(std::span{numbers}));
}

void event_tracer::add_inner_step(int64_t step, std::optional<double> loss,
                                  double norm) {
  add_gradient_norm(step, loss, norm);
  event_->state = event_->digest;
}

void event_tracer::add_function(std::optional<double> loss, double norm,
                                const std::vector<named_tensor>& values) {
  event_->loss = loss;
  event_->norm = norm;
  std::vector<uint64_t> digests;
  for (const auto& [name, value] : values)
    digests.push_back(tensor_digest(value));
  event_->digest = checksum(std::as_bytes(std::span{digests}));
}

void event_tracer::add_final_weights(const at::Tensor& weights) {
  event_->state = tensor_digest(weights);
}

void event_tracer::attach_snapshot(parameter_snapshot snapshot,
                                   const flat_buffer& buffers) {
  snapshot.buffers = to_payload(buffers.read());
  event_->snapshot = std::move(snapshot);
}

void event_tracer::note(bool failure, const std::string& text) {
  sink_->note(id_, event_->ticket, failure, text);
}

void event_tracer::begin_computation(int64_t step, event_origin& answer) {
  ++computations_;
  if (event_)
    answer = local_origin(event_kind::gradient_ready, step, computations_);
}

bool event_tracer::pass(node_id to, const message_stamp& stamp, bool versioned,
                        size_t bytes, caf::message& content) {
  if (!event_)
    return false;
  observed_message msg{content, local_origin(message_kind(content), 0, 0)};
  auto& origin = msg.origin;
  origin.stamp = stamp;
  origin.versioned = versioned;
  origin.bytes = bytes;
  origin.digest = digest_.result();
  origin.pieces = digest_.pieces();
  sent_.push_back(std::move(content));
  return pass(to, std::move(msg), content, duration{0});
}

bool event_tracer::trace_timer(int64_t step, duration delay,
                               caf::message& content) {
  if (!event_)
    return false;
  auto kind = message_kind(content);
  observed_message msg{std::move(content),
                       local_origin(event_kind::timer, step, ++timers_)};
  msg.origin.digest = checksum(std::as_bytes(std::span{kind}));
  return pass(id_, std::move(msg), content, delay);
}

/// Returns true if the sink takes over the delivery, as a replay does.
/// Otherwise the caller must send `content`, which now includes its origin.
bool event_tracer::pass(node_id to, observed_message&& msg,
                        caf::message& content, duration delay) {
  if (sink_->take(to, msg, delay))
    return true;
  content = caf::make_message(std::move(msg));
  return false;
}

void event_tracer::visit_state(state_visitor& visitor) {
  visit_value(visitor, "event_time", time_);
  visit_value(visitor, "computations", computations_);
  visit_value(visitor, "timers", timers_);
}

std::optional<int64_t> event_tracer::staleness_of(const event_origin& origin,
                                                  int64_t step) const {
  auto source = origin.stamp.source;
  if (source == no_node || source == id_)
    return std::nullopt;
  // A worker's step count is not a version of the servers' parameters.
  if (role_ != node_role::peer
      && !(role_ == node_role::parameter_server && origin.versioned))
    return std::nullopt;
  // A message from a neighbor that is ahead has staleness 0.
  auto version = static_cast<int64_t>(origin.stamp.version);
  return std::max<int64_t>(0, step - version);
}

event_origin event_tracer::local_origin(std::string_view kind, int64_t step,
                                        uint64_t number) const {
  event_origin result;
  result.kind = kind;
  result.stamp = {id_, step, number, static_cast<uint64_t>(step)};
  result.cause = event_->ticket.sequence;
  result.sent = event_->ticket.time;
  result.states = event_->ticket.states; // the number of run snapshots so far
  return result;
}

} // namespace caps
