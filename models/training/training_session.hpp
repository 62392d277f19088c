// The interface with which a node takes several optimizer steps inside an
// executor, the Python process that runs its task; see `task::train`.

#pragma once

#include "models/optim/optimizer.hpp"
#include "models/optim/step_correction.hpp"
#include "models/training/gradient.hpp"
#include "models/training/model_function.hpp"

#include <chrono>
#include <functional>
#include <span>
#include <utility>
#include <vector>

namespace caps {

struct session_step;
struct step_request;

/// The parameters that `model.tensors` keeps out of the weights that nodes
/// exchange: those that each node trains for itself, and those not trained.
/// Null stands for none.
struct unshared_parameters {
  const parameter_layout* personal = nullptr;
  const parameter_layout* frozen = nullptr;
};

/// The report of one step that an executor took. The step's tensors stay in the
/// executor.
struct step_record {
  gradient_summary summary{};
  /// Marks the shared parameters that got no gradient; see `gradient_tensors`.
  tensor_mask missing{};
  /// The L2 norm of the gradient, if the request `measures_norm`.
  double norm = 0;
  /// Bytes that the optimizers have read and written.
  double memory_traffic = 0;
  /// The real time that the step took.
  std::chrono::nanoseconds time{0};
};

/// A handle to a node's model while a Python executor holds it. Keeping the
/// model there for several steps avoids copying its tensors for each one. A
/// session must end with a step that `is_last`, or with one `call`. Otherwise
/// `task::train` returns no result.
class training_session {
public:
  virtual ~training_session() = default;

  /// Takes at least the first of the `planned` steps, and as many more as fit
  /// into a short time. Each step gives the same bits as `task::step_gradient`
  /// followed by `optimizer::step`.
  /// @param is_last whether the final planned step ends the session, if it is
  ///   reached. `task::train` then returns that step's gradient.
  /// @returns one record for each step that was taken
  virtual std::vector<step_record> steps(std::span<const session_step> planned,
                                         bool is_last) = 0;

  /// Runs `function` on the batches of `request`, at the current learning
  /// rates.
  /// @param seed seeds the random generators if there is no batch
  /// @returns the function's result and a summary. The summary holds the
  ///   returned value named "loss", or counts 0 samples if there is none.
  virtual std::pair<function_result, gradient_summary>
  call(const model_function& function, const step_request& request,
       uint64_t seed) = 0;
};

/// Where a step is in the learning rate schedule.
struct step_rate {
  double learning_rate = 0;
  int64_t position = 0;

  bool operator==(const step_rate&) const = default;
};

/// An optimizer with the parameters that it updates.
struct optimizer_part {
  optimizer* rule;
  const parameter_layout* layout;

  void set_rate(const step_rate& rate) const {
    rule->learning_rate(rate.learning_rate);
    rule->schedule_position(rate.position);
  }
};

/// The argument of `task::train`. If the executor is lost, the session
/// starts over, so `optimizers` and `work` may be called more than once.
struct training_request {
  /// The source of all batches; null if there are none.
  const dataset* data = nullptr;
  int64_t node = -1;
  /// Returns the optimizers in their state at the start of the session. The
  /// first updates the shared parameters. A second one follows if the personal
  /// parameters have their own.
  std::function<std::vector<optimizer_part>()> optimizers{};
  std::function<void(training_session&)> work{};
  step_correction correction{};
  unshared_parameters unshared{};
  /// Whether the steps are taken ahead of time, so that the node may not need
  /// them. If they crash the executor for good, only later speculative requests
  /// fail at once.
  bool is_speculative = false;
};

} // namespace caps
