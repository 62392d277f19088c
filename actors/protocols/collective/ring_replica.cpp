#include "actors/protocols/collective/ring_replica.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/local_buffers.hpp"
#include "messages/payload_chunks.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace caps {

namespace {

constexpr auto replica_kind = "replica";

} // namespace

ring_replica::ring_replica(node_context& context, ring_channel& channel,
                           replicated_state& state)
  : context_(context), channel_(channel), state_(state), roster_(channel),
    version_{.ring = context.shared_init() ? 0 : context.id()} {}

void ring_replica::enter_ring() {
  roster_.start({context_.id(), version_, next_step_});
  is_synchronized_ = roster_.is_complete();
}

bool ring_replica::synchronize() {
  if (is_synchronized_)
    return true;
  if (!roster_.collect())
    return false;
  const auto& newest = roster_.source().version;
  if (version_ != newest && !receive_copy())
    return false;
  version_ = newest;
  if (roster_.successor().version != newest)
    send_copy();
  skip_completed_steps();
  is_synchronized_ = true;
  return true;
}

void ring_replica::skip_completed_steps() {
  next_step_ = roster_.next_step();
  // A node that copies the result of its current step skips nothing.
  if (next_step_ > context_.step() + 1)
    context_.note(fmt::format("node {} skips from step {} to step {}, which "
                              "another node of its ring has reached",
                              context_.id(), context_.step(), next_step_));
}

void ring_replica::count_allreduce() {
  version_ = {version_.terms + roster_.size(), context_.view().value_or(0),
              roster_.lowest_id()};
  next_step_ = context_.step() + 1;
}

void ring_replica::visit_copied(state_visitor& visitor) {
  auto& own = context_.parameters();
  visit_value(visitor, "weights", own.weights());
  if (context_.averages_buffers())
    average_shared_buffers(own, [&](flat_buffer& buffers) {
      visit_value(visitor, "buffers", buffers);
    });
  visitor.enter("optimizer");
  visit_state_except_lr(visitor, context_.optimizer());
  visitor.leave();
  state_.visit_replicated(visitor);
}

void ring_replica::send_copy() {
  state_writer writer;
  visit_copied(writer);
  generic_message x{.kind = replica_kind};
  for (auto& piece : to_payload_chunks(to_safetensors(writer.contents())))
    x.tensors.push_back({std::to_string(x.tensors.size()), std::move(piece)});
  channel_.send(std::move(x));
}

bool ring_replica::receive_copy() {
  auto x = channel_.take(replica_kind);
  if (!x)
    return false;
  std::vector<tensor_payload> pieces;
  for (const auto& field : x->tensors)
    pieces.push_back(field.value);
  auto name = fmt::format("the replica of node {}", x->stamp.source);
  state_reader reader{from_safetensors(bytes_in(pieces), name), name,
                      context_.parameters().weights().read().device()};
  visit_copied(reader);
  reader.finish();
  return true;
}

void ring_replica::share_state(state_visitor& visitor) {
  visit_nested(visitor, "version", version_);
  visit_value(visitor, "next_step", next_step_);
}

void ring_replica::visit_state(state_visitor& visitor) {
  share_state(visitor);
  visit_nested(visitor, "roster", roster_);
  visit_value(visitor, "synchronized", is_synchronized_);
}

} // namespace caps
