#include "models/optim/per_tensor_optimizer.hpp"

#include <ATen/ops/tensor.h>
#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// @param first the gradient's first element, which settles most cases
bool is_missing_gradient(const at::Tensor& gradient, double first) {
  // The reciprocal of -0.0 is negative infinity.
  return first == 0 && std::signbit(first) && !gradient.any().item<bool>()
         && gradient.reciprocal().max().item<double>() < 0;
}

} // namespace

per_tensor_optimizer::per_tensor_optimizer(const optimizer_factory& rule,
                                           const parameter_layout& layout,
                                           at::TensorOptions tensor_options)
  : optimizer(0) {
  // The parts of a part share one copy of the unsharded layout.
  auto whole = part_of(layout, 0, layout.numel());
  std::vector<int64_t> offsets;
  for (const auto& entry : layout.entries()) {
    auto part = std::make_shared<parameter_layout>(
      part_of(whole, entry.offset, entry.numel));
    members_.push_back({entry, 1, rule.make(std::move(part), tensor_options)});
    offsets.push_back(entry.offset);
  }
  offsets_ = at::tensor(offsets).to(tensor_options.device());
  learning_rate(members_.front().rule->learning_rate());
}

void per_tensor_optimizer::add(const parameter_entry& parameter,
                               std::unique_ptr<optimizer> rule) {
  auto rate_factor = rule->learning_rate() / learning_rate();
  members_.push_back({parameter, rate_factor, std::move(rule)});
}

void per_tensor_optimizer::step(const at::Tensor& weights,
                                const at::Tensor& gradient,
                                const at::Tensor& next) {
  // One transfer from the device, instead of one per parameter.
  auto firsts = offsets_.defined()
                  ? gradient.index_select(0, offsets_).to(at::kCPU, at::kDouble)
                  : at::Tensor{};
  for (size_t i = 0; i < members_.size(); ++i) {
    auto& x = members_[i];
    auto slice = [&](const at::Tensor& flat) {
      return flat.narrow(0, x.parameter.offset, x.parameter.numel);
    };
    x.rule->learning_rate(learning_rate() * x.rate_factor);
    auto own = slice(gradient);
    if (firsts.defined()
        && is_missing_gradient(own, firsts.data_ptr<double>()[i]))
      slice(next).copy_(slice(weights));
    else
      x.rule->step(slice(weights), own, slice(next));
  }
}

bool per_tensor_optimizer::is_plain() const noexcept {
  return std::ranges::all_of(members_, [](const member& x) {
    return x.rate_factor == 1 && x.rule->is_plain();
  });
}

void per_tensor_optimizer::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  for (auto& x : members_)
    visit_nested(visitor, x.parameter.name, *x.rule);
}

} // namespace caps
