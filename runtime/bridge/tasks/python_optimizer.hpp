#pragma once

#include "models/optim/task_optimizer.hpp"
#include "runtime/bridge/tasks/executor_pool.hpp"

#include <future>
#include <map>
#include <memory>
#include <string>

// A task's torch.optim optimizers, which step in its executors. The
// runtime holds their state, and passes it with each request; see
// _executor/optimization/optimizers.py.

namespace caps {

/// Returns the optimizers that the executors have described.
task_optimizers
python_optimizers(const std::shared_ptr<python_executor_pool>& pool);

/// A copy of an optimizer's state in the executor's heap, which an executor
/// updates. The original is kept, so that the request can be repeated if the
/// executor crashes.
struct exported_state {
  task_wire::optimizer_input optimizer_state;
  /// Keeps the memory that `optimizer_state.vectors` refers to alive.
  std::map<std::string, shared_vector> vectors{};
};

struct optimizer_recipe;

/// One node's instance of a task's torch.optim optimizer. It holds the state,
/// such as Adam's moments, and passes it to an executor for each step.
class python_optimizer final : public optimizer {
public:
  /// @param device that of the node's vectors
  python_optimizer(std::shared_ptr<const optimizer_recipe> recipe,
                   std::shared_ptr<const parameter_layout> layout,
                   c10::Device device);

  /// Waits for a pending step, which would otherwise keep the executors alive.
  ~python_optimizer() override {
    if (step_.valid())
      step_.wait();
  }

  python_optimizer(const python_optimizer&) = default;

  /// Copies the state to the executor's heap. The caller must send the result
  /// in the executor's next request, because this notes that the executor has
  /// the state's structure, which later requests then omit.
  exported_state export_state(python_executor& executor) const;

  /// Returns the settings of the next step.
  task_wire::step_rates rates() const;

  /// Adopts the state that the executor has updated. If the state no longer
  /// fits the exported vectors, fetching it takes another request. This object
  /// is unchanged if that request fails.
  void import_state(python_executor& executor, exported_state exported,
                    task_wire::optimizer_output returned);

  /// Moves that state off the GPU if the node's vectors are not there. Call it
  /// once the executor's kernels have been waited for.
  void keep_state_with_node();

  /// Reports the memory traffic of one step, from which its simulated time
  /// follows.
  /// @param element_size the size of one weight, in bytes
  void count_step(int64_t element_size) const;

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;
  bool is_remote() const noexcept override { return true; }
  remote_step begin_step(const at::Tensor& weights,
                         const at::Tensor& gradient) override;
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
  /// Takes a step on this thread, and writes the new parameters to `next`.
  void take_step(const at::Tensor& weights, const at::Tensor& gradient,
                 const at::Tensor& next);
  /// Waits for the step of `begin_step`, and adopts its state or rethrows.
  void settle();

  /// What a step changes.
  struct step_state {
    int64_t steps = 0;
    /// JSON that only executors interpret; empty before the first step.
    std::string structure;
    /// The state's tensors, concatenated by kind, such as "exp_avg".
    std::map<std::string, at::Tensor> vectors;
  };

  std::shared_ptr<const optimizer_recipe> recipe_;
  std::shared_ptr<const parameter_layout> layout_;
  c10::Device device_;
  step_state state_;
  /// While a step is pending, the copy of this object that has the state.
  std::shared_ptr<python_optimizer> stepping_;
  std::shared_future<void> step_;
  std::optional<double> applied_rate_;
};

} // namespace caps
