// An outer optimizer for protocols that synchronize one fragment of the
// parameters at a time. A step changes neither the other fragments nor their
// momentum.

#include "actors/protocols/core/fragment_optimizer.hpp"

#include "models/optim/update.hpp"
#include "models/tensor/parameter_slices.hpp"

#include <ATen/ops/zeros_like.h>

#include <string>
#include <utility>

namespace caps {

namespace {

/// Makes `make_outer_optimizer` return null unless the task defines one.
struct no_default_optimizer {
  std::unique_ptr<optimizer>
  make(const std::shared_ptr<const parameter_layout>&,
       at::TensorOptions) const {
    return nullptr;
  }
};

} // namespace

std::vector<element_range> split_into_fragments(const parameter_layout& layout,
                                                int64_t count,
                                                bool whole_tensors,
                                                std::string_view key) {
  auto ends = slice_boundaries(layout, count, whole_tensors, key);
  std::vector<element_range> result;
  for (size_t i = 1; i < ends.size(); ++i)
    result.push_back({ends[i - 1], ends[i] - ends[i - 1]});
  return result;
}

std::unique_ptr<optimizer> task_outer_optimizer(node_context& node) {
  return node.make_outer_optimizer(no_default_optimizer{});
}

fragment_optimizer::fragment_optimizer(node_context& node,
                                       const outer_optimizer_choice& choice,
                                       std::unique_ptr<optimizer> of_task,
                                       std::vector<element_range> fragments)
  : layout_(node.parameters().layout_ptr()), fragments_(std::move(fragments)) {
  if (of_task)
    rules_.push_back(std::move(of_task));
  else if (fragments_.size() == 1)
    rules_.push_back(node.make_optimizer(choice));
  else
    for (auto [offset, numel] : fragments_)
      rules_.push_back(choice.make(
        std::make_shared<parameter_layout>(part_of(*layout_, offset, numel)),
        node.parameters().weights().handle().options()));
}

void fragment_optimizer::step(size_t fragment, const at::Tensor& parameters,
                              const at::Tensor& gradient) {
  auto [offset, numel] = fragments_.at(fragment);
  if (has_rule_per_fragment()) {
    auto part = parameters.narrow(0, offset, numel);
    return rules_[fragment]->step(part, gradient, part);
  }
  // Mark the other fragments' gradients as missing. A zero gradient would still
  // let momentum move them.
  auto padded = at::zeros_like(parameters);
  padded.narrow(0, offset, numel).copy_(gradient);
  tensor_mask others;
  for (const auto& entry : layout_->entries())
    others.push_back(entry.offset < offset || entry.offset >= offset + numel);
  rules_.front()->missing_gradients(std::move(others));
  rules_.front()->step(parameters, padded, parameters);
}

at::Tensor fragment_optimizer::stepped(size_t fragment, const at::Tensor& part,
                                       const at::Tensor& gradient) {
  if (has_rule_per_fragment()) {
    flat_buffer next{part};
    update(*rules_.at(fragment), next, gradient);
    return next.read();
  }
  // The task's optimizer skips the other fragments, so any values will do.
  auto [offset, numel] = fragments_.at(fragment);
  auto parameters = part.new_zeros({layout_->numel()});
  parameters.narrow(0, offset, numel).copy_(part);
  step(fragment, parameters, gradient);
  return parameters.narrow(0, offset, numel);
}

void fragment_optimizer::visit_state(state_visitor& visitor) {
  for (size_t i = 0; i < rules_.size(); ++i) {
    visitor.enter(std::to_string(i));
    visit_state_except_lr(visitor, *rules_[i]);
    visitor.leave();
  }
}

} // namespace caps
