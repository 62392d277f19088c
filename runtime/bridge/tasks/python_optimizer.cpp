// Holds one node's state of a task's torch.optim optimizer, and passes it to a
// Python process for each step. Any of the task's processes (executors) can
// thus take the step, or repeat it after a crash.
// The state consists of flat vectors, and a `structure`: JSON with
// everything else. `is_plain` means that a step is exactly w - lr * g.

#include "runtime/bridge/tasks/python_optimizer.hpp"

#include "models/io/state_archive.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/task.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <sstream>
#include <tuple>
#include <utility>

namespace caps {

/// The settings that all instances of a task's optimizer share.
struct optimizer_recipe {
  std::shared_ptr<python_executor_pool> pool;
  /// The field of `Task`: "optimizer" or "outer_optimizer".
  std::string field;
  task_wire::optimizer_description described;
  /// Without a scheduler, it has a single position.
  task_wire::schedule_table schedule{{1}, {"[]"}, described.is_plain};

  /// Returns the index into `schedule`. Positions past the end use the last
  /// entry.
  size_t index(int64_t position) const noexcept {
    return std::min(static_cast<size_t>(position), schedule.factors.size() - 1);
  }
};

python_optimizer::python_optimizer(
  std::shared_ptr<const optimizer_recipe> recipe,
  std::shared_ptr<const parameter_layout> layout, c10::Device device)
  : optimizer(recipe->described.rate), recipe_(std::move(recipe)),
    layout_(std::move(layout)), device_(device) {}

exported_state python_optimizer::export_state(python_executor& executor) const {
  exported_state result{{.field = recipe_->field, .steps = state_.steps}};
  if (!executor.is_whole(*layout_))
    result.optimizer_state.parameters = executor.indices_of(layout_.get());
  for (const auto& [name, vector] : state_.vectors) {
    result.vectors[name]
      = executor.heap().copy_of(vector, vector.scalar_type());
    result.optimizer_state.vectors[name] = wire_place(result.vectors[name]);
  }
  // Federated clients start a new optimizer in every round. Offering the
  // vectors that the previous one needed saves the request to store its state.
  if (state_.structure.empty() && executor.is_whole(*layout_))
    for (const auto& [name, size] : executor.needed_vectors[recipe_->field]) {
      result.vectors[name] = executor.heap().empty(size.numel, size.dtype);
      result.optimizer_state.vectors[name] = wire_place(result.vectors[name]);
    }
  // Send the structure only if the executor does not have it already.
  if (executor.last_structure != state_.structure)
    result.optimizer_state.structure = executor.last_structure
      = state_.structure;
  return result;
}

void python_optimizer::import_state(python_executor& executor,
                                    exported_state exported,
                                    task_wire::optimizer_output returned) {
  if (returned.needed_vectors) {
    // The state needs other vectors, as it does after the first step. Keep the
    // old ones alive until the executor has copied the state out of them.
    auto outgrown = std::exchange(exported.vectors, {});
    for (auto& [name, place] : *returned.needed_vectors) {
      exported.vectors[name] = executor.heap().empty(place.numel, place.dtype);
      place.offset = exported.vectors[name].offset;
    }
    executor.call(task_wire::store_optimizer_state{*returned.needed_vectors});
    if (state_.structure.empty())
      executor.needed_vectors[recipe_->field] = *returned.needed_vectors;
  }
  state_.steps = returned.steps;
  if (returned.structure)
    executor.last_structure = state_.structure = std::move(*returned.structure);
  if (state_.structure.empty()) // no step has filled the offered vectors
    exported.vectors.clear();
  state_.vectors.clear();
  for (const auto& [name, vector] : exported.vectors)
    state_.vectors[name] = spillable(vector.tensor);
  if (returned.applied_rate)
    applied_rate_ = returned.applied_rate;
}

void python_optimizer::keep_state_with_node() {
  if (device_.is_cpu())
    for (auto& [name, vector] : state_.vectors)
      if (!vector.is_cpu())
        vector = spillable(vector.cpu());
}

task_wire::step_rates python_optimizer::rates() const {
  auto index = recipe_->index(schedule_position());
  auto scheduled = recipe_->described.rate * recipe_->schedule.factors[index];
  return {.position = schedule_position(),
          .factor = scheduled != 0 ? learning_rate() / scheduled : 1.0,
          .learning_rate = learning_rate(),
          .hyperparameters = recipe_->schedule.hyperparameters[index]};
}

shared_vector python_optimizer::as_whole(python_executor& executor,
                                         const at::Tensor& values) const {
  if (executor.is_whole(*layout_))
    return executor.heap().input(values, executor.dtype());
  auto result = executor.new_vector();
  executor.scatter(*layout_, values, result.tensor);
  return result;
}

void python_optimizer::step(const at::Tensor& weights,
                            const at::Tensor& gradient,
                            const at::Tensor& next) {
  take_step(weights, gradient, next);
  count_step(weights.element_size());
}

remote_step python_optimizer::begin_step(const at::Tensor& weights,
                                         const at::Tensor& gradient) {
  count_step(weights.element_size());
  auto pool = recipe_->pool;
  auto next = weights.new_empty({weights.numel()});
  // A copy takes the step, so that this object's settings may change meanwhile.
  auto state = std::exchange(state_, {});
  stepping_ = std::make_shared<python_optimizer>(*this);
  stepping_->state_ = std::move(state);
  auto work = [inputs
               = std::tuple{stepping_, weights, gradient, next}]() mutable {
    auto [rule, old, direction, result] = std::move(inputs); // frees them early
    auto& steps = rule->recipe_->pool->steps();
    try {
      rule->take_step(old, direction, result);
    } catch (const std::exception&) {
      // The failed run saves the old weights.
      try {
        steps.await(old);
      } catch (const std::exception&) { // of an earlier step, as this one's is
      }
      result.copy_(old);
      throw;
    }
    steps.end(result);
  };
  step_ = std::async(std::launch::deferred, std::move(work)).share();
  pool->steps().begin(next, step_);
  return {next, [step = step_] { step.wait(); },
          [pool, next] { pool->steps().await(next); }};
}

void python_optimizer::settle() {
  if (stepping_ == nullptr)
    return;
  step_.get();
  state_ = std::move(std::exchange(stepping_, nullptr)->state_);
  step_ = {};
}

void python_optimizer::take_step(const at::Tensor& weights,
                                 const at::Tensor& gradient,
                                 const at::Tensor& next) {
  settle();
  auto& pool = *recipe_->pool;
  pool.steps().await(weights);
  auto is_whole
    = layout_->entries().size() == pool.description().parameters.size();
  auto skipped = skipped_tensors(*layout_, gradient);
  skipped.resize(layout_->entries().size());
  auto job = [&](python_executor& executor) {
    auto direction = as_whole(executor, gradient);
    // The executor updates a copy of the weights, so that a retry finds the
    // original. Using `next` as that copy saves another one.
    auto is_direct
      = is_whole && !next.is_alias_of(weights) && !next.is_alias_of(gradient);
    auto target = is_direct ? executor.heap().output(next, executor.dtype())
                            : executor.new_vector();
    if (is_whole)
      executor.heap().copy(target.tensor, weights);
    else
      executor.scatter(*layout_, weights, target.tensor);
    auto exported = export_state(executor);
    auto returned = executor.call(task_wire::optimizer_step{
      target.offset, direction.offset, std::move(exported.optimizer_state),
      rates(), skipped});
    import_state(executor, std::move(exported), std::move(returned));
    keep_state_with_node();
    executor.heap().copy(next, executor.gather(*layout_, target.tensor));
  };
  pool.run("optimizer", job);
}

void python_optimizer::count_step(int64_t element_size) const {
  // A step reads the gradient, and reads and writes the weights and the state.
  auto bytes = static_cast<double>(layout_->numel() * element_size);
  count_memory_traffic(
    std::round((3 + 2 * recipe_->described.state_vectors) * bytes));
}

bool python_optimizer::is_plain() const noexcept {
  return recipe_->schedule.is_plain;
}

std::set<std::string> python_optimizer::state_names() {
  const auto& names = recipe_->described.state_names;
  return {names.begin(), names.end()};
}

void python_optimizer::read_state(const std::string& name,
                                  const at::Tensor& result) {
  settle();
  recipe_->pool->run("optimizer", [&](python_executor& executor) {
    auto values = executor.new_vector();
    auto exported = export_state(executor);
    executor.call(task_wire::read_optimizer_state{
      values.offset, exported.optimizer_state, name});
    executor.heap().copy(result, executor.gather(*layout_, values.tensor));
  });
}

void python_optimizer::write_state(const std::string& name,
                                   const at::Tensor& value) {
  settle();
  recipe_->pool->run("optimizer", [&](python_executor& executor) {
    auto values = as_whole(executor, value);
    auto exported = export_state(executor);
    auto returned = executor.call(task_wire::write_optimizer_state{
      values.offset, exported.optimizer_state, name});
    import_state(executor, std::move(exported), std::move(returned));
  });
}

void python_optimizer::visit_state(state_visitor& visitor) {
  settle();
  optimizer::visit_state(visitor);
  visit_value(visitor, "applied_rate", applied_rate_);
  visitor.integer("steps", state_.steps);
  visitor.bytes("structure", state_.structure);
  // The vectors depend on the user's optimizer, so their names are saved too.
  std::string names;
  for (const auto& [name, vector] : state_.vectors)
    names += name + '\n';
  visitor.bytes("names", names);
  if (is_state_reader(visitor)) {
    state_.vectors.clear();
    std::istringstream lines{names};
    for (std::string name; std::getline(lines, name);)
      state_.vectors[name];
  }
  for (auto& [name, vector] : state_.vectors) {
    visitor.tensor("state." + name, vector);
    if (!vector.defined() || vector.dim() != 1)
      throw input_error("snapshot field '" + name + "' is not a vector");
  }
}

namespace {

class python_optimizer_factory final : public optimizer_factory {
public:
  explicit python_optimizer_factory(
    std::shared_ptr<const optimizer_recipe> recipe)
    : recipe_(std::move(recipe)) {}

  std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions options) const override {
    return std::make_unique<python_optimizer>(recipe_, std::move(layout),
                                              options.device());
  }

private:
  std::shared_ptr<const optimizer_recipe> recipe_;
};

/// Returns the optimizer with its learning rate schedule. An executor runs the
/// task's scheduler, if any, through all `length` positions once, and training
/// then looks the values up.
scheduled_optimizer tabulate_schedule(const optimizer_recipe& unscheduled,
                                      std::optional<schedule_unit> unit,
                                      int64_t length) {
  auto recipe = std::make_shared<optimizer_recipe>(unscheduled);
  scheduled_optimizer result{
    std::make_shared<python_optimizer_factory>(recipe)};
  if (!unit)
    return result;
  recipe->pool->run("optimizer", [&](python_executor& executor) {
    recipe->schedule
      = executor.call(task_wire::optimizer_schedule{recipe->field, length});
  });
  result.rates.emplace(*unit, warm_up{}, [recipe](int64_t position) {
    return recipe->schedule.factors[recipe->index(position)];
  });
  const auto& factors = recipe->schedule.factors;
  auto peak = std::ranges::is_sorted_until(factors);
  auto restarts = !std::is_sorted(peak, factors.end(), std::greater{});
  result.rates->may_amplify(restarts && !recipe->schedule.is_plain);
  result.rates->describe_other_values([recipe](int64_t position) {
    return recipe->schedule.hyperparameters[recipe->index(position)];
  });
  return result;
}

std::optional<task_optimizer>
described_optimizer(const std::shared_ptr<python_executor_pool>& pool,
                    const std::string& field) {
  const auto& all = pool->description().optimizers;
  if (!all.contains(field))
    return std::nullopt;
  const auto& described = all.at(field);
  std::optional<schedule_unit> unit;
  if (const auto& interval = described.interval; interval.has_value())
    unit = interval == "epoch"     ? schedule_unit::epoch
           : interval == "percent" ? schedule_unit::percent
                                   : schedule_unit::step;
  optimizer_recipe recipe{pool, field, described};
  return task_optimizer{
    described.name,
    described.state_vectors,
    described.couples_tensors,
    unit,
    std::bind_front(tabulate_schedule, std::move(recipe), unit),
    described.sgd_momentum};
}

} // namespace

task_optimizers
python_optimizers(const std::shared_ptr<python_executor_pool>& pool) {
  return {described_optimizer(pool, "optimizer"),
          described_optimizer(pool, "outer_optimizer")};
}

} // namespace caps
