#pragma once

#include "models/optim/task_optimizer.hpp"
#include "runtime/bridge/python_worker.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

// A task's torch.optim optimizers, which step in its workers. Their state stays
// in this process and is lent with each request; see
// _worker/optimization/optimizers.py.

namespace caps {

/// Calls a job with exclusive use of a worker, as `python_worker_pool::run`.
/// `vectors` of a node, if any, select the worker whose device has its state.
using worker_runner = std::function<void(
  at::TensorList vectors, const std::function<void(python_worker&)>& job)>;

/// Returns the optimizers that a worker's reply to "describe" lists.
task_optimizers python_optimizers(const worker_message& description,
                                  const worker_runner& run);

/// Returns a JSON array, which is empty for null.
nlohmann::json parameter_names(const parameter_layout* layout);

/// Passes vectors through a worker's arena. Each is described by its dtype,
/// size and offset.
class vector_transfer {
public:
  explicit vector_transfer(python_worker& worker)
    : arena_(worker.arena()), end_(worker.arena_start()) {}

  nlohmann::json put(const at::Tensor& vector);

  /// The result is valid until the next call.
  at::Tensor view(const nlohmann::json& place);

  /// The offset after the last vector.
  size_t end() const noexcept { return end_; }

  /// Whether the arena already had all vectors so far.
  bool is_unchanged() const noexcept { return is_unchanged_; }

private:
  shared_arena& arena_;
  size_t end_;
  bool is_unchanged_ = true;
};

struct optimizer_recipe;

/// A node's state of a task's optimizer.
class python_optimizer final : public optimizer {
public:
  python_optimizer(std::shared_ptr<const optimizer_recipe> recipe,
                   std::shared_ptr<const parameter_layout> layout);

  /// Puts the state into the arena, and returns the worker's `Loan`.
  nlohmann::json lend(vector_transfer& transfer) const;

  /// Returns the worker's `Rates` of the next step.
  nlohmann::json rates() const;

  /// Takes the state that a worker returns for a loan.
  void take_back(const nlohmann::json& state, vector_transfer& transfer);

  /// Reports the memory traffic of one step.
  /// @param element_size of the weights, in bytes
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
  /// Calls a method with a loan, and takes back the state if it returns one.
  void call(python_worker& worker, const std::string& method,
            nlohmann::json fields);

  std::shared_ptr<const optimizer_recipe> recipe_;
  std::shared_ptr<const parameter_layout> layout_;
  /// JSON that only workers interpret; empty before the first step.
  std::string structure_;
  /// The state's tensors, concatenated by kind, such as "exp_avg".
  std::map<std::string, at::Tensor> vectors_;
  std::optional<double> applied_rate_;
};

} // namespace caps
