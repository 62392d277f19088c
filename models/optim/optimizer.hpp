#pragma once

#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"
#include "models/optim/sgd_dynamics.hpp"
#include "models/tensor/parameter_layout.hpp"
#include "models/tensor/state.hpp"
#include "models/tensor/tensor_mask.hpp"

#include <ATen/core/Tensor.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace caps {

/// A step that a Python executor takes; see `optimizer::begin_step`.
struct remote_step {
  /// The new parameters. `task::fetch` waits for their values.
  at::Tensor weights;
  /// Takes the step, unless that has begun. Any thread may call it.
  std::function<void()> run;
  /// Does what `task::fetch` does for `weights`.
  std::function<void()> fetch;
};

/// Interface for optimizers on flat parameter vectors. Each node owns its
/// instance; not thread-safe.
class optimizer {
public:
  virtual ~optimizer() = default;

  /// Writes the updated parameters to `next`, which may alias `weights`. All
  /// three tensors have shape [P] and the same dtype and device. Report
  /// the memory traffic with `count_passes`: 3, plus 2 per vector of state.
  virtual void step(const at::Tensor& weights, const at::Tensor& gradient,
                    const at::Tensor& next) = 0;

  /// Whether this is a task's optimizer, which offers `begin_step`.
  virtual bool is_remote() const noexcept { return false; }

  /// Like `step`, but returns before the step is taken. `weights` may be the
  /// result of such a step. The arguments must not change.
  virtual remote_step begin_step(const at::Tensor& /*weights*/,
                                 const at::Tensor& /*gradient*/) {
    return {};
  }

  /// Whether a step is exactly w - learning_rate g. Only then may a protocol
  /// bypass the optimizer without an error.
  virtual bool is_plain() const noexcept { return false; }

  /// Returns the hyperparameters from which the runtime warns of unstable
  /// settings. Only variants of SGD return them; other optimizers are not
  /// checked.
  virtual std::optional<sgd_dynamics> dynamics() const { return {}; }

  /// Whether the parameters may be split, as among servers, only between
  /// tensors. Only an element-wise optimizer may return false.
  virtual bool needs_whole_tensors() const noexcept { return true; }

  /// Whether `step` honors `missing_gradients`. Otherwise, a node whose task
  /// may leave tensors without a gradient wraps the optimizer in a
  /// `per_tensor_optimizer`.
  virtual bool skips_tensors() const noexcept { return false; }

  /// Whether `step` overwrites its state tensors. If so, a caller that wants to
  /// keep the earlier state must copy them.
  virtual bool updates_state_in_place() const noexcept { return true; }

  /// Saves or restores the optimizer state, including the learning rate.
  virtual void visit_state(state_visitor& visitor);

  /// Returns the names of the state vectors that have one value per parameter.
  /// They follow torch.optim, as in "exp_avg" or "momentum_buffer".
  virtual std::set<std::string> state_names();

  /// Copies the state vector `name` to `result`, of shape [P]. Elements whose
  /// state does not exist yet are left unchanged.
  virtual void read_state(const std::string& name, const at::Tensor& result);

  /// Replaces the state vector `name` with a copy of `value`, of shape [P].
  /// This also works before the first step.
  virtual void write_state(const std::string& name, const at::Tensor& value);

  /// The learning rate of the last step, if the task's own code may set it.
  virtual std::optional<double> applied_rate() const { return {}; }

  /// The learning rate of the next step.
  double learning_rate() const noexcept { return learning_rate_; }
  void learning_rate(double rate) noexcept { learning_rate_ = rate; }

  /// Completed units of the learning rate schedule, such as epochs or steps. A
  /// task's scheduler may also set other hyperparameters by it. Not part of the
  /// state.
  int64_t schedule_position() const noexcept { return schedule_position_; }
  void schedule_position(int64_t position) noexcept {
    schedule_position_ = position;
  }

  /// The tensors without a gradient (`grad is None`) in the next steps. The
  /// node sets them with each gradient, and so does a communication group, such
  /// as a ring, when it combines gradients. They describe the gradient, so
  /// `visit_state` leaves them out.
  const tensor_mask& missing_gradients() const noexcept { return missing_; }
  void missing_gradients(tensor_mask mask) noexcept {
    missing_ = std::move(mask);
  }

protected:
  explicit optimizer(double learning_rate) : learning_rate_(learning_rate) {}

  /// Returns the state vectors by name. Override this to get `state_names`,
  /// `read_state` and `write_state`. A vector is undefined until it is needed.
  virtual std::map<std::string, at::Tensor*> state_vectors() { return {}; }

  /// Returns a flag for each tensor of `layout`: whether a step along
  /// `gradient` must leave it and its state unchanged, as torch.optim does if
  /// `grad` is None. These are the `missing_gradients` to which the protocol
  /// has not added anything, such as a proximal term or a neighbor's gradient.
  tensor_mask skipped_tensors(const parameter_layout& layout,
                              const at::Tensor& gradient) const;

private:
  double learning_rate_;
  int64_t schedule_position_ = 0;
  tensor_mask missing_;
};

using optimizer_factory
  = factory<std::unique_ptr<optimizer>, std::shared_ptr<const parameter_layout>,
            at::TensorOptions /* of the parameters */>;

/// The factory of an `Optimizer` that is constructed from its `Options` and the
/// layout. The options declare themselves in `describe`.
template <class Optimizer, class Options>
class optimizer_factory_for final : public optimizer_factory {
public:
  /// @param initial defaults that a scenario can override
  explicit optimizer_factory_for(const Options& initial = {})
    : options_(initial) {}

  void describe(option_visitor& visitor) override {
    options_.describe(visitor);
  }

  std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions) const override {
    return std::make_unique<Optimizer>(options_, *layout);
  }

private:
  Options options_;
};

/// The built-in optimizers.
registry<optimizer_factory> built_in_optimizers();

} // namespace caps
