// Updates each parameter tensor with a separate optimizer. Muon and parameter
// groups need this for their different rules. It also lets a step skip the
// tensors that have no gradient, as torch.optim does.

#include "models/optim/per_tensor_optimizer.hpp"

#include <algorithm>
#include <utility>

namespace caps {

per_tensor_optimizer::per_tensor_optimizer(
  std::shared_ptr<const parameter_layout> layout, double base_rate,
  const tensor_rule& make)
  : optimizer(base_rate), layout_(std::move(layout)) {
  // `part_of` copies the model's layout unless its argument is already a part.
  // Going through `whole` makes one copy instead of one per tensor.
  auto whole = part_of(*layout_, 0, layout_->numel());
  for (const auto& entry : layout_->entries()) {
    auto rule = make(std::make_shared<parameter_layout>(
      part_of(whole, entry.offset, entry.numel)));
    auto rate = rule->learning_rate();
    members_.push_back(
      {rate == base_rate ? 1 : rate / base_rate, std::move(rule)});
  }
}

void per_tensor_optimizer::step(const at::Tensor& weights,
                                const at::Tensor& gradient,
                                const at::Tensor& next) {
  auto skipped = skipped_tensors(*layout_, gradient);
  for (size_t i = 0; i < members_.size(); ++i) {
    const auto& entry = layout_->entries()[i];
    auto slice = [&entry](const at::Tensor& flat) {
      return flat.narrow(0, entry.offset, entry.numel);
    };
    auto& [rate_factor, rule] = members_[i];
    rule->learning_rate(learning_rate() * rate_factor);
    if (skipped[i])
      slice(next).copy_(slice(weights));
    else
      rule->step(slice(weights), slice(gradient), slice(next));
  }
}

bool per_tensor_optimizer::is_plain() const noexcept {
  return std::ranges::all_of(members_, [](const member& part) {
    return part.rate_factor == 1 && part.rule->is_plain();
  });
}

/// Planning uses this to warn of unstable settings, so it returns the worst
/// case: the SGD rule with the highest momentum.
std::optional<sgd_dynamics> per_tensor_optimizer::dynamics() const {
  std::optional<sgd_dynamics> result;
  for (const auto& part : members_)
    if (auto own = part.rule->dynamics();
        own && own->momentum >= result.value_or(sgd_dynamics{}).momentum)
      result = own;
  return result;
}

bool per_tensor_optimizer::needs_whole_tensors() const noexcept {
  return std::ranges::any_of(
    members_, [](const member& x) { return x.rule->needs_whole_tensors(); });
}

void per_tensor_optimizer::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  for (size_t i = 0; i < members_.size(); ++i)
    visit_nested(visitor, layout_->entries()[i].name, *members_[i].rule);
}

std::set<std::string> per_tensor_optimizer::state_names() {
  std::set<std::string> result;
  for (const auto& each : members_)
    result.merge(each.rule->state_names());
  return result;
}

void per_tensor_optimizer::read_state(const std::string& name,
                                      const at::Tensor& result) {
  for (size_t i = 0; const auto& entry : layout_->entries())
    members_[i++].rule->read_state(name,
                                   result.narrow(0, entry.offset, entry.numel));
}

void per_tensor_optimizer::write_state(const std::string& name,
                                       const at::Tensor& value) {
  for (size_t i = 0; const auto& entry : layout_->entries())
    members_[i++].rule->write_state(name,
                                    value.narrow(0, entry.offset, entry.numel));
}

} // namespace caps
