#pragma once

#include "actors/protocols/core/incoming.hpp"
#include "actors/protocols/groups/ring/ring_factory.hpp"
#include "models/compression/chunked_top_k.hpp"
#include "models/rules/aggregation.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <optional>
#include <utility>
#include <vector>

// The common parts of DeMo and SparseLoCo. In both, each node cuts its update
// into chunks, sends the values of largest magnitude in each chunk to all other
// nodes, and keeps the rest for later. SparseLoCo selects among the chunk's
// elements. DeMo selects among the coefficients of the chunk's discrete cosine
// transform (DCT), so its decoded update is dense.

namespace caps {

/// The options that DeMo and SparseLoCo have in common.
struct sparse_update_options {
  chunked_top_k_options compression;
  /// The factor by which the unsent remainder is multiplied in each round.
  double error_decay = 1;
};

/// The elements or DCT coefficients that a node has selected, in the format of
/// `packed_chunks`.
struct sparse_message {
  /// Their bit-packed positions within the chunks; uint8.
  at::Tensor indices;
  /// Their values, or with quantization their bit-packed codes.
  at::Tensor values;
  /// With quantization, the value of each code; [tensors * 2^bits].
  std::optional<at::Tensor> levels{};
};
CAPS_MESSAGE(sparse_message, indices, values, levels)

/// Compresses and decodes the messages of DeMo and SparseLoCo, by chunked top-k
/// with error feedback. It keeps the error e: the part of this node's updates
/// that has not been sent yet.
class sparse_updates {
public:
  /// @param node must outlive this object
  sparse_updates(node_context& node, const sparse_update_options& options,
                 aggregation_rule rule);

  /// Returns the message C(e) for e <- error_decay e + factor update, and keeps
  /// e - C(e).
  /// @param update shape [P]
  sparse_message compress(const at::Tensor& update, double factor = 1);

  /// Decodes at least one message into a vector of shape [P]. Unless a robust
  /// rule is set, each element or DCT coefficient is averaged over the nodes
  /// that sent it.
  /// @throws error naming the sender of a malformed message
  at::Tensor mean(const std::vector<incoming<sparse_message>>& messages) const;

  void visit_state(state_visitor& visitor);

private:
  at::Tensor
  decode(const std::vector<incoming<sparse_message>>& messages) const;

  const node_context& node_;
  double error_decay_;
  aggregation_rule rule_;
  chunked_top_k compressor_;
  flat_buffer error_;
};

/// The common options and settings of protocols that all-gather
/// `sparse_updates` on a ring, once in `local_steps`. Of `ring_`, they set only
/// the aggregation rule, the `collective` and the `order`.
class sparse_ring_factory : public ring_factory<> {
public:
  void describe(option_visitor& visitor) override;
  std::map<std::string, int64_t> fixed_options() const final;
  round_cost cost(const node_setting& node) const final;
  memory_cost memory(const node_setting& node) const override;
  std::vector<field_size> field_sizes() const final;

protected:
  explicit sparse_ring_factory(sparse_update_options defaults)
    : updates_(std::move(defaults)) {
    ring_.only_gathers = true;
  }

  sparse_update_options updates_;
};

} // namespace caps
