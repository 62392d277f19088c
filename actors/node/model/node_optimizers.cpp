// Creates a node's optimizers, and copies them for steps that run on a compute
// thread. The node's own optimizers then stay unchanged, so such steps can be
// repeated or discarded.
//
// Personal parameters, which a node never sends, have an optimizer of their
// own. A custom step is a task's own training step, which applies the optimizer
// itself.

#include "actors/node/model/node_optimizers.hpp"

#include "models/io/state_archive.hpp"
#include "models/optim/custom_step.hpp"
#include "models/optim/per_tensor_optimizer.hpp"

#include <utility>

namespace caps {

namespace {

std::unique_ptr<optimizer>
make_optimizer_of(const node_environment& environment,
                  const std::shared_ptr<const parameter_layout>& tensors,
                  const at::TensorOptions& like) {
  const auto& rule = *environment.optimizer;
  auto make = [&](auto layout) { return rule.make(std::move(layout), like); };
  auto whole = make(tensors);
  // A dynamic model may leave some tensors without a gradient. If the optimizer
  // cannot skip those, give each tensor an optimizer of its own.
  if (!environment.describe_model().is_dynamic || whole->skips_tensors())
    return whole;
  return std::make_unique<per_tensor_optimizer>(tensors, whole->learning_rate(),
                                                make);
}

} // namespace

std::unique_ptr<optimizer>
make_node_optimizer(const node_environment& environment,
                    const parameter_vector& vectors) {
  auto like = vectors.weights().handle().options();
  if (environment.describe_model().has_custom_step)
    return std::make_unique<custom_step_optimizer>(
      [factory = environment.optimizer, layout = vectors.layout_ptr(), like] {
        return factory->make(layout, like);
      });
  return make_optimizer_of(environment, vectors.layout_ptr(), like);
}

std::unique_ptr<optimizer>
make_personal_optimizer(const node_environment& environment,
                        const parameter_vector& vectors) {
  const auto& personal = environment.describe_model().personal;
  if (personal == nullptr)
    return nullptr;
  return make_optimizer_of(environment, personal,
                           vectors.weights().handle().options());
}

void move_optimizer_state(optimizer& from, optimizer& to, c10::Device device) {
  state_writer memory;
  from.visit_state(memory);
  state_reader reader{memory.contents(), "the optimizer", device};
  to.visit_state(reader);
}

optimizer_copies::optimizer_copies(const node_environment& environment,
                                   const parameter_vector& vectors,
                                   optimizer& own, optimizer* own_personal)
  : shared_(make_node_optimizer(environment, vectors)),
    personal_(make_personal_optimizer(environment, vectors)),
    device_(vectors.weights().handle().device()) {
  auto* custom = dynamic_cast<custom_step_optimizer*>(shared_.get());
  parts_.push_back(
    {custom ? &custom->rule() : shared_.get(), &environment.layout()});
  if (personal_ && custom == nullptr)
    parts_.push_back(
      {personal_.get(), environment.describe_model().personal.get()});
  state_writer writer;
  visit_nested(writer, "shared", own);
  if (personal_)
    visit_nested(writer, "personal", own_personal ? *own_personal : *personal_);
  start_ = writer.contents();
}

std::vector<optimizer_part> optimizer_copies::reset() {
  auto state = start_;
  // `start_` shares its tensors with the node's optimizers.
  if (parts_.front().rule->updates_state_in_place())
    for (auto& [name, value] : state.tensors)
      value = value.clone();
  state_reader reader{std::move(state), "the optimizer", device_};
  visit_state(reader);
  return parts_;
}

void optimizer_copies::set_rate(const step_rate& rate) {
  for (const auto& part : parts_)
    part.set_rate(rate);
}

void optimizer_copies::visit_state(state_visitor& visitor) {
  visit_nested(visitor, "shared", *shared_);
  if (personal_)
    visit_nested(visitor, "personal", *personal_);
}

} // namespace caps
