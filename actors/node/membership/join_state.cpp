// Serializes and loads the state that a node needs to join a run in progress.
// Here, private state is that which only the node's own checkpoint has:
// personal parameters, the buffers that a node keeps to itself, and an
// optimizer with state for personal parameters.

#include "actors/node/membership/join_state.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "messages/payload_chunks.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/model_parts.hpp"

#include <ATen/ops/cat.h>

#include <fmt/format.h>

#include <array>
#include <span>
#include <vector>

namespace caps {

namespace {

uint64_t checksum_of(const tensor_payload& payload) {
  if (payload.empty())
    return 0;
  if (auto data = payload.storage()->host_data())
    return checksum({data, payload.size_bytes()});
  std::vector<std::byte> copy(payload.size_bytes());
  payload.storage()->copy_to(copy.data());
  return checksum(copy);
}

/// Covers weights and buffers; `rest` has its own checksums.
uint64_t transfer_digest(const state_transfer& transfer) {
  std::array both{checksum_of(transfer.weights), checksum_of(transfer.buffers)};
  return checksum(std::as_bytes(std::span{both}));
}

/// Visits the state that a node saves for itself but never sends to another.
void visit_private(state_visitor& visitor, training_state& training) {
  training.visit_local_state(visitor);
  if (training.optimizer_has_personal_state())
    visit_nested(visitor, "optimizer", training.optimizer());
}

/// Visits the optimizer state and the shared protocol state.
void visit_shared(state_visitor& visitor, node_parts& parts) {
  if (!parts.training.optimizer_has_personal_state())
    visit_nested(visitor, "optimizer", parts.training.optimizer());
  visitor.enter("protocol");
  parts.protocol->share_state(visitor);
  visitor.leave();
}

/// Validates a received vector of shape [numel] and returns it as a read-only
/// tensor on this node's device, copying only across devices. If the length
/// or the dtype is wrong, fails the run and returns an undefined tensor.
at::Tensor accept_vector(node_parts& parts, const message_stamp& from,
                         const tensor_payload& payload, int64_t numel) {
  const auto& own = parts.training.vectors().weights().handle();
  auto problem = check_payload(payload, to_element_type(own.scalar_type()),
                               static_cast<size_t>(numel));
  if (problem) {
    parts.status.fail(
      error_code::mismatched_payload,
      fmt::format("node {} cannot use the parameters of node {} at step {}: {}",
                  parts.id(), from.source, from.step,
                  describe(parts.messenger.system(), problem)));
    return {};
  }
  return to_tensor(payload).to(own.device());
}

} // namespace

state_transfer make_state_transfer(node_parts& parts, int64_t view,
                                   node_id to) {
  const auto& model = parts.environment->describe_model();
  const auto& vectors = parts.training.vectors();
  state_transfer transfer;
  transfer.view = view;
  auto weights = vectors.weights().read();
  if (!model.parts.empty())
    weights = weights.masked_select(
      owned_parameters(model, to).to(*parts.config.device));
  transfer.weights = to_payload(weights);
  // Counters are buffers that nodes do not average. A joining node copies them.
  transfer.buffers
    = to_payload(at::cat({vectors.buffers().read(), vectors.counters()}));
  state_writer rest;
  visit_shared(rest, parts);
  transfer.rest = to_payload_chunks(to_safetensors(rest.contents()));
  transfer.digest = transfer_digest(transfer);
  return transfer;
}

bool load_state_transfer(node_parts& parts, const state_transfer& transfer) {
  // Validate the vectors before changing any state of this node.
  if (transfer.digest != transfer_digest(transfer))
    throw input_error(
      fmt::format("the state transfer from node {} is corrupt: digest mismatch",
                  transfer.stamp.source));
  const auto& model = parts.environment->describe_model();
  const auto& layout = parts.training.vectors().layout();
  auto device = *parts.config.device;
  auto owned
    = model.parts.empty() ? at::Tensor{} : owned_parameters(model, parts.id());
  auto weights = accept_vector(parts, transfer.stamp, transfer.weights,
                               owned.defined() ? owned.sum().item<int64_t>()
                                               : layout.numel());
  auto buffers
    = accept_vector(parts, transfer.stamp, transfer.buffers,
                    layout.averaged_numel() + layout.counter_numel());
  if (!weights.defined() || !buffers.defined())
    return false;
  if (owned.defined()) // the other parts start from their initial values
    weights = model.start.weights.to(weights.options())
                .masked_scatter(owned.to(device), weights);
  auto name = fmt::format("the state of node {}", transfer.stamp.source);
  state_reader rest{from_safetensors(bytes_in(transfer.rest), name), name,
                    device};
  visit_shared(rest, parts);
  rest.finish();
  parts.training.initialize_counters(buffers.slice(0, layout.averaged_numel()));
  parts.training.resume_from(transfer.stamp.step, weights,
                             buffers.slice(0, 0, layout.averaged_numel()));
  return true;
}

void save_node_checkpoint(node_parts& parts) {
  state_writer writer;
  auto step = parts.step();
  visit_value(writer, "step", step);
  auto weights = parts.training.vectors().weights().read();
  visit_value(writer, "weights", weights);
  auto buffers = parts.training.vectors().buffers().read();
  visit_value(writer, "buffers", buffers);
  visit_private(writer, parts.training);
  visit_shared(writer, parts);
  parts.environment->states->save(parts.id(),
                                  to_safetensors(writer.contents()));
}

std::optional<state_reader> open_node_checkpoint(const node_parts& parts) {
  auto file = parts.environment->states->find(parts.id());
  if (!file)
    return std::nullopt;
  auto name = fmt::format("the saved state of node {}", parts.id());
  try {
    return state_reader{from_safetensors(*file, name), name,
                        *parts.config.device};
  } catch (const error&) {
    return std::nullopt;
  }
}

void load_node_checkpoint(node_parts& parts, state_reader& reader,
                          int64_t from_step) {
  int64_t step = 0;
  at::Tensor weights, buffers;
  visit_value(reader, "step", step);
  visit_value(reader, "weights", weights);
  visit_value(reader, "buffers", buffers);
  visit_private(reader, parts.training);
  visit_shared(reader, parts);
  reader.finish();
  parts.training.resume_from(from_step < 0 ? step : from_step, weights,
                             buffers);
}

} // namespace caps
