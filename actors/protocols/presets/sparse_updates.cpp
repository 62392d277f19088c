// Compresses and decodes the messages of DeMo and SparseLoCo, by chunked top-k
// with error feedback. Also has the factory that both share, with their options
// and estimates. Their messages cannot be summed, so the nodes all-gather them.

#include "actors/protocols/presets/sparse_updates.hpp"

#include "actors/protocols/core/common_results.hpp"
#include "models/compression/sparse_mean.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace caps {

sparse_updates::sparse_updates(node_context& node,
                               const sparse_update_options& options,
                               aggregation_rule rule)
  : node_(node), error_decay_(options.error_decay), rule_(std::move(rule)),
    compressor_(node.parameters().layout(), options.compression,
                node.parameters().weights().read().options()),
    error_(node.parameters().layout().numel(),
           node.parameters().weights().read().options()) {}

sparse_message sparse_updates::compress(const at::Tensor& update,
                                        double factor) {
  auto unsent = error_.writable();
  // Charge the simulated host for the compression, and for 3 passes over
  // memory: reading the update, and reading and writing the error.
  count_passes(3, unsent);
  count_compression(unsent);
  unsent.mul_(error_decay_).add_(update, factor);
  auto packed = compressor_.pack(unsent);
  // Subtract exactly what the receivers will decode, so that the quantization
  // error is fed back too.
  auto sent = compressor_.unpack(packed);
  unsent.sub_(compressor_.from_chunks(sparse_mean({&sent, 1}, unsent.numel())));
  // Otherwise each receiver would copy them to the device.
  auto device = unsent.device();
  sparse_message result{packed.indices.to(device), packed.values.to(device)};
  if (packed.levels.defined())
    result.levels = packed.levels.to(device);
  return result;
}

at::Tensor sparse_updates::mean(
  const std::vector<incoming<sparse_message>>& messages) const {
  // Charge the simulated host for writing the mean, which has the error's size.
  count_passes(1, error_.read());
  std::vector<at::Tensor> inputs;
  for (const auto& received : messages)
    inputs.append_range(std::array{received->indices, received->values,
                                   received->levels.value_or(at::Tensor{})});
  return common_results::of(node_, messages.size(), std::move(inputs),
                            [&] { return decode(messages); });
}

at::Tensor sparse_updates::decode(
  const std::vector<incoming<sparse_message>>& messages) const {
  std::vector<kept_elements> updates;
  for (const auto& received : messages) {
    try {
      updates.push_back(
        compressor_.unpack({received->indices, received->values,
                            received->levels.value_or(at::Tensor{})}));
    } catch (const error& problem) {
      throw error(fmt::format("the message from node {}: {}", received.from,
                              problem.what()));
    }
  }
  return compressor_.from_chunks(
    sparse_mean(updates, error_.read().numel(), rule_));
}

void sparse_updates::visit_state(state_visitor& visitor) {
  visit_value(visitor, "error", error_);
}

// -- configuration ------------------------------------------------------------

void sparse_ring_factory::describe(option_visitor& visitor) {
  auto& compression = updates_.compression;
  visitor.integer(
    "chunk", compression.chunk, {.min = 1, .max = 1024},
    "largest side length, in elements, of the chunks in which top_k selects; "
    "each tensor is cut into chunks whose sides divide its own");
  visitor.integer(
    "top_k", compression.top_k, {.min = 1, .max = 1024 * 1024},
    compression.same_density
      ? "number of elements that a node sends from a full chunk of chunk x "
        "chunk elements; smaller chunks send the same fraction"
      : "number of DCT coefficients that a node sends from each chunk, those "
        "of the largest magnitude");
  visitor.real(
    "error_decay", updates_.error_decay, between(0, 1),
    "factor by which a node multiplies the unsent remainder of its earlier "
    "updates before adding a new one; 1 keeps all of it, and 0 discards it");
  ring_.allreduce.describe_edges(visitor);
  ring_.aggregation.describe(visitor);
}

/// The options that a fork or a resumed run must not change, because messages
/// in flight depend on them.
std::map<std::string, int64_t> sparse_ring_factory::fixed_options() const {
  const auto& format = updates_.compression;
  auto result = ring_factory::fixed_options();
  result.insert(
    {{"chunk", format.chunk}, {"top_k", format.top_k}, {"bits", format.bits}});
  return result;
}

round_cost sparse_ring_factory::cost(const node_setting& node) const {
  double hops = node.nodes - 1;
  return {.steps = local_steps(), .messages = hops, .vectors = hops};
}

memory_cost sparse_ring_factory::memory(const node_setting&) const {
  // The size of a message, for full chunks of float32 parameters.
  const auto& options = updates_.compression;
  auto numel = static_cast<double>(options.chunk * options.chunk);
  auto bits = static_cast<double>(options.bits > 0 ? options.bits : 32);
  auto ratio = std::min(1.0, static_cast<double>(options.top_k) / numel)
               * (bits + std::ceil(std::log2(numel))) / 32;
  // In model-sized vectors: parameters, gradient and error.
  return {3, 3, ratio};
}

/// Declares the lengths of a message's fields for any model, so that a run can
/// simulate the traffic of a larger one.
std::vector<field_size> sparse_ring_factory::field_sizes() const {
  std::vector<field_size> result;
  for (auto name : {"indices", "values", "levels"}) {
    auto elements
      = [name, options = updates_.compression](const parameter_layout& layout) {
          return chunked_top_k{layout, options, at::kFloat}.packed_numels().at(
            name);
        };
    // Large matrices have full chunks, whatever their shapes.
    result.push_back(
      {.name = name, .elements = elements, .needs_shapes = false});
  }
  return as_optional(std::move(result));
}

} // namespace caps
