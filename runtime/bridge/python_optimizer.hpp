#pragma once

#include "models/optim/task_optimizer.hpp"
#include "runtime/bridge/python_executor.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

// A task's torch.optim optimizers, which step in its executors (Python
// subprocesses). Their state stays in this process and is passed with each
// request; see _executor/optimization/optimizers.py.

namespace caps {

/// Calls `job` with exclusive use of an executor, like
/// `python_executor_pool::run`. `vectors` may hold a node's weights or
/// gradient, to select the executor whose GPU already has that node's state.
using executor_runner = std::function<void(
  at::TensorList vectors, const std::function<void(python_executor&)>& job)>;

/// Returns the optimizers that an executor has described.
task_optimizers python_optimizers(const task_wire::description& description,
                                  const executor_runner& run);

/// A copy of an optimizer's state in the shared heap, which an executor
/// updates. The original is kept, so that the request can be repeated if the
/// executor crashes.
struct exported_state {
  task_wire::optimizer_input optimizer_state;
  /// Keeps the memory that `optimizer_state.vectors` refers to alive.
  std::map<std::string, at::Tensor> vectors{};
};

struct optimizer_recipe;

/// One node's instance of a task's torch.optim optimizer. It holds the state,
/// such as Adam's moments, and passes it to an executor for each step.
class python_optimizer final : public optimizer {
public:
  python_optimizer(std::shared_ptr<const optimizer_recipe> recipe,
                   std::shared_ptr<const parameter_layout> layout);

  /// Copies the state to the shared heap. The caller must send the result in
  /// the executor's next request, because this notes that the executor has the
  /// state's structure, which later requests then omit.
  exported_state export_state(python_executor& executor) const;

  /// Returns the settings of the next step.
  task_wire::step_rates rates() const;

  /// Adopts the state that the executor has updated. If the state no longer
  /// fits the exported vectors, fetching it takes another request. This object
  /// is unchanged if that request fails.
  void import_state(python_executor& executor, exported_state exported,
                    task_wire::optimizer_output returned);

  /// Reports the memory traffic of one step.
  /// @param element_size the size of one weight, in bytes
  void count_step(int64_t element_size) const;

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;
  bool is_plain() const noexcept override;
  bool skips_tensors() const noexcept override { return true; }
  bool updates_state_in_place() const noexcept override { return false; }
  void visit_state(state_visitor& visitor) override;
  std::set<std::string> state_names() override;
  void read_state(const std::string& name, const at::Tensor& result) override;
  void write_state(const std::string& name, const at::Tensor& value) override;
  std::optional<double> applied_rate() const override { return applied_rate_; }

private:
  /// Returns a read-only vector [P] with the `values` of `layout_`.
  shared_vector as_whole(python_executor& executor,
                         const at::Tensor& values) const;
  void step_in(python_executor& executor, const at::Tensor& weights,
               const at::Tensor& gradient, const at::Tensor& next);

  std::shared_ptr<const optimizer_recipe> recipe_;
  std::shared_ptr<const parameter_layout> layout_;
  int64_t steps_ = 0;
  /// JSON that only executors interpret; empty before the first step.
  std::string structure_;
  /// The state's tensors, concatenated by kind, such as "exp_avg".
  std::map<std::string, at::Tensor> vectors_;
  std::optional<double> applied_rate_;
};

} // namespace caps
