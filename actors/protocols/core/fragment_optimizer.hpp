#pragma once

#include "actors/node/node_context.hpp"
#include "models/kernels/vector_loop.hpp"
#include "models/optim/outer_optimizer.hpp"

#include <memory>
#include <string_view>
#include <vector>

namespace caps {

/// Returns the ranges between the `slice_boundaries` of these arguments.
std::vector<element_range> split_into_fragments(const parameter_layout& layout,
                                                int64_t count,
                                                bool whole_tensors,
                                                std::string_view key);

/// Returns the outer optimizer that the task defines, or null.
std::unique_ptr<optimizer> task_outer_optimizer(node_context& node);

/// Takes the outer step of one fragment, a range of the parameters, at a time.
/// A built-in optimizer gets one instance per fragment. An optimizer that the
/// task defines covers the whole model, so each step tells it to skip the other
/// fragments.
class fragment_optimizer {
public:
  /// @param of_task replaces `choice` unless it is null; the fragments must
  /// then
  ///   consist of whole tensors
  /// @param fragments cover the node's parameters, in ascending order
  fragment_optimizer(node_context& node, const outer_optimizer_choice& choice,
                     std::unique_ptr<optimizer> of_task,
                     std::vector<element_range> fragments);

  /// Updates one fragment of the flat vector `parameters`, [P], in place.
  /// @param gradient as long as the fragment
  void step(size_t fragment, const at::Tensor& parameters,
            const at::Tensor& gradient);

  /// Returns `part`, the values of one fragment, after a step.
  at::Tensor stepped(size_t fragment, const at::Tensor& part,
                     const at::Tensor& gradient);

  /// One optimizer for each fragment, or the task's for all.
  const std::vector<std::unique_ptr<optimizer>>& rules() const noexcept {
    return rules_;
  }

  void visit_state(state_visitor& visitor);

private:
  bool has_rule_per_fragment() const noexcept {
    return rules_.size() == fragments_.size();
  }

  std::shared_ptr<const parameter_layout> layout_;
  std::vector<element_range> fragments_;
  std::vector<std::unique_ptr<optimizer>> rules_;
};

} // namespace caps
