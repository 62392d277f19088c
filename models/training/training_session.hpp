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

/// The parameters that a scenario's policies exclude from a node's weights.
/// Null stands for none.
struct unshared_parameters {
  const parameter_layout* personal = nullptr;
  const parameter_layout* frozen = nullptr;
};

/// What a node learns of a step whose tensors stay in a worker.
struct step_record {
  gradient_summary summary{};
  /// As in `gradient_tensors`, for the shared parameters.
  tensor_mask missing{};
  double norm = 0;
  /// Bytes that the optimizers have read and written.
  double memory_traffic = 0;
  /// The real time that the step took.
  std::chrono::nanoseconds time{0};
};

/// A node's model while it is in a worker. It ends with a last step or with
/// one `call`; without these, `task::train` has no result.
class training_session {
public:
  virtual ~training_session() = default;

  /// Takes the first of the `planned` steps, and as many others as fit into a
  /// short time. Each has the same bits as `task::step_gradient` followed by
  /// `optimizer::step`.
  /// @param is_last whether the last of them, if it is taken, ends the session.
  ///   `task::train` returns its gradient.
  virtual std::vector<step_record> steps(std::span<const session_step> planned,
                                         bool is_last) = 0;

  /// Runs a function on the batches of `request`, at the current learning
  /// rates.
  /// @param seed of the random generators, if there is no batch
  /// @returns the summary has the function's value "loss", or else no samples
  virtual std::pair<function_result, gradient_summary>
  call(const model_function& function, const step_request& request,
       uint64_t seed) = 0;
};

/// An optimizer with the parameters that it updates.
struct optimizer_part {
  optimizer* rule;
  const parameter_layout* layout;
};

/// The argument of `task::train`. If the worker is lost, both functions are
/// called again.
struct training_request {
  /// The source of all batches; null if there are none.
  const dataset* data = nullptr;
  int64_t node = -1;
  /// Returns optimizers in their state at the start: that of the shared
  /// parameters, and then that of the personal ones, if they have their own.
  std::function<std::vector<optimizer_part>()> optimizers{};
  std::function<void(training_session&)> work{};
  step_correction correction{};
  unshared_parameters unshared{};
  /// Whether the node may not need the result. A failure then has no effect on
  /// other kinds of requests.
  bool is_speculative = false;
};

} // namespace caps
