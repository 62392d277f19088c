#pragma once

#include "actors/protocols/core/role_base.hpp"
#include "actors/protocols/groups/ring/ring_options.hpp"
#include "models/compression/compressor.hpp"
#include "models/tensor/tensor_mask.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

// The types that the all-reduce algorithms share, and the encoding of their
// messages. A run may train a small proxy model but simulate the traffic of a
// large target model; the sizes of both are tracked here.

namespace caps {

/// A node's input to one all-reduce, that is, its term of the sum.
struct allreduce_term {
  /// Shape [N], the same on all nodes.
  at::Tensor values{};
  /// The number of extra elements at the end of `values`, such as the model's
  /// buffers. They are never rounded, nor scaled up to a target model.
  int64_t appended = 0;
  /// The factor by which the number of the other elements grows for the target
  /// model; unset without one, and `no_growth` if their number is fixed.
  std::optional<double> growth{};
  /// The parameter tensors that have no gradient on this node.
  tensor_mask missing{};
  /// Whether `values` is zero and does not count for the mean.
  bool abstains = false;
  /// Whether `protocol.compressor` applies to it.
  bool is_compressed = false;

  /// The number of elements before the appended ones.
  int64_t proper_numel() const { return values.numel() - appended; }

  void visit_state(state_visitor& visitor);
};

/// How an all-reduce reports its progress to the class that started it.
struct allreduce_callbacks {
  /// Called once all nodes are known to have started the all-reduce. The mean
  /// is allocated next, so this is the time to free the previous result.
  std::function<void()> on_sum;
  /// Gets the mean, and the tensors that are missing on all nodes.
  std::function<void(at::Tensor, tensor_mask)> on_mean;
};

/// One of the pieces into which an all-reduce splits its vector.
struct chunk_place {
  element_range range{};
  /// The part that corresponds to `range` in a vector of
  /// `chunk_codec::target_numel` elements.
  element_range in_target{};
  /// False for chunks that travel within a site (such as a data center), which
  /// are sent exactly.
  bool may_round = true;
};

/// Converts the chunks of an all-reduce to message fields and back, for
/// `ring_reducer` and `butterfly_reducer`. It serves one all-reduce at a time.
///
/// By default, a chunk is sent exactly. `allreduce_options::dtype` or a
/// quantizing compressor rounds it, and the CaPS compressor omits the blocks
/// that it skips.
class chunk_codec {
public:
  /// @param owner, options must outlive this object
  chunk_codec(role_base& owner, const ring_options& options);

  /// Prepares for the chunks of a new all-reduce of `term`.
  void begin(const allreduce_term& term);

  /// The length of the vector, and the same for the target model, if any.
  int64_t numel() const noexcept { return proper_numel_ + appended_; }
  int64_t target_numel() const { return proper_target_numel() + appended_; }

  /// Returns the fields for a chunk, which they may alias.
  /// @param divisor 1 for a term or a sum; for a mean, its number of terms
  /// @throws diverged_error if a quantizer meets NaN or infinity
  named_values encode(const at::Tensor& chunk, const chunk_place& place,
                      int64_t divisor = 1);

  /// @throws error if the fields do not fit
  at::Tensor decode(const named_values& values, const chunk_place& place) const;

  /// Prepares a result of `encode`, from this node or forwarded, for sending.
  /// With a target model, the network charges the message as that model's
  /// chunk, even if the chunk of the proxy model is empty.
  named_values for_sending(named_values values, const chunk_place& place);

  /// Returns what this node's rounding has removed from the sum since `begin`,
  /// without the appended elements; undefined without error feedback.
  at::Tensor take_error();

  /// The bytes that the compressor has saved in all messages so far.
  int64_t bytes_saved() const noexcept { return bytes_saved_; }

private:
  bool quantizes() const { return is_compressed_ && quantizer_; }
  bool rounds(const chunk_place& place) const;
  int64_t rounded_in(const chunk_place& place) const;
  int64_t proper_target_numel() const;
  void set_rounded(named_values& values, const char* field,
                   const at::Tensor& chunk, random_stream& stream) const;
  void project(named_values& values, const chunk_place& place) const;
  void visit_state(state_visitor& visitor);

  role_base& owner_;
  const ring_options& options_;
  std::unique_ptr<compressor> quantizer_;
  bool keeps_error_ = false;
  /// Shape [0], with the dtype and device of the term.
  at::Tensor like_;
  int64_t proper_numel_ = 0;
  int64_t appended_ = 0;
  std::optional<double> growth_;
  bool is_compressed_ = false;
  at::Tensor error_;
  int64_t bytes_saved_ = 0;
};

} // namespace caps
