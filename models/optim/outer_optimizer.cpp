#include "models/optim/outer_optimizer.hpp"

#include "messages/base/prefixed_options.hpp"
#include "models/optim/delayed_nesterov.hpp"

#include <utility>

namespace caps {

namespace {

registry<optimizer_factory> outer_optimizers(const sgd_options& initial) {
  registry<optimizer_factory> result{"outer optimizer"};
  auto known = built_in_optimizers();
  for (auto x : known.entries()) {
    if (x.name == "muon") // depends on the model, which `check` does not know
      continue;
    if (x.name == "sgd")
      x.factory = [initial] { return std::make_unique<sgd_factory>(initial); };
    if (x.name == "delayed_nesterov")
      x.factory = [initial] {
        return std::make_unique<delayed_nesterov_factory>(
          delayed_nesterov_options{.learning_rate = initial.learning_rate,
                                   .momentum = initial.momentum});
      };
    result.add(std::move(x));
  }
  return result;
}

} // namespace

outer_optimizer_choice::outer_optimizer_choice(const sgd_options& initial,
                                               std::string name)
  : known_(outer_optimizers(initial)), name_(std::move(name)),
    factory_(known_.at(name_).factory()) {}

void outer_optimizer_choice::describe(option_visitor& visitor) {
  auto names = known_.names();
  auto before = name_;
  visitor.choice("outer", name_, {names.begin(), names.end()},
                 "outer optimizer, applied to the pseudo-gradient; see "
                 "`caps_runtime list optimizers`");
  if (name_ != before)
    factory_ = known_.at(name_).factory();
  prefixed_options own{"outer_", visitor};
  factory_->describe(own);
}

void outer_optimizer_choice::check() const {
  make(std::make_shared<parameter_layout>(), at::kFloat);
}

bool outer_optimizer_choice::needs_whole_tensors() const {
  return make(std::make_shared<parameter_layout>(), at::kFloat)
    ->needs_whole_tensors();
}

std::unique_ptr<optimizer>
outer_optimizer_choice::make(std::shared_ptr<const parameter_layout> layout,
                             at::TensorOptions like) const {
  return factory_->make(std::move(layout), like);
}

void visit_state_except_lr(state_visitor& visitor, optimizer& rule) {
  auto rate = rule.learning_rate();
  rule.visit_state(visitor);
  rule.learning_rate(rate);
}

} // namespace caps
