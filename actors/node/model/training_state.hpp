#pragma once

#include "actors/node/model/node_optimizers.hpp"
#include "actors/node/model/schedule_clock.hpp"
#include "actors/node/node_config.hpp"
#include "models/optim/custom_step.hpp"
#include "models/optim/scheduled_rate.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace caps {

class state_visitor;

/// A node's parameters, optimizer and step counter. Applies the learning rate
/// schedule. Personal parameters are those that the node trains but never
/// shares, and local buffers those that nodes do not average.
///
/// A federated client counts its local steps, but its position follows the
/// server's rounds. Between its rounds it holds no model: its
/// vectors refer to placeholders that all clients share. It keeps only its
/// local buffers and personal parameters, once it has trained. A protocol may
/// still write to any of them, so snapshots omit only what is unchanged.
class training_state {
public:
  /// Initializes the node's parameters or parameter slice.
  /// @param config must have `part` and `device` filled in
  training_state(std::shared_ptr<const node_environment> environment,
                 const node_config& config);

  /// Returns to the initial state, but with a new `weights_version`.
  void reinitialize(const node_config& config);

  parameter_vector& vectors() noexcept {
    catch_up();
    return vectors_;
  }
  const parameter_vector& vectors() const noexcept {
    catch_up();
    return vectors_;
  }
  caps::optimizer& optimizer() noexcept {
    catch_up();
    return *optimizer_;
  }

  // -- while the Python executor holds the model; see `local_trainer` ---------

  /// Sets a function that brings vectors and optimizers up to date. The next
  /// access to either calls it, once. It must not throw.
  void before_access(std::function<void()> update) {
    update_ = std::move(update);
  }

  /// Calls and clears the function set by `before_access`, if there is one.
  void catch_up() const noexcept {
    if (update_)
      std::exchange(update_, {})();
  }

  /// `stored_weights` and `optimizer_settings` do not call `catch_up`, so their
  /// tensors may be stale.
  const flat_buffer& stored_weights() const noexcept {
    return vectors_.weights();
  }
  const caps::optimizer& optimizer_settings() const noexcept {
    return *optimizer_;
  }

  /// A number that changes with each update, even one in the Python executor.
  uint64_t weights_version() const noexcept {
    return vectors_.weights().version() + version_offset_;
  }

  /// The learning rate of the current step.
  step_rate rate() const {
    return {optimizer_->learning_rate(), optimizer_->schedule_position()};
  }

  /// Returns the learning rate of a local step `ahead` steps from now, if that
  /// step begins at `time`.
  step_rate rate_after(int64_t ahead, std::chrono::nanoseconds time) const;

  optimizer_copies copy_optimizers();

  /// Frees the gradient, until `take_vectors` or `ensure_gradient`.
  void release_gradient() { vectors_.gradient().commit({}); }

  /// Replaces a released gradient by zeros.
  void ensure_gradient();

  /// Notes that the Python executor has updated its copy of the weights.
  void note_remote_update(tensor_mask missing);

  /// Replaces the node's vectors with those that the executor has returned.
  /// @param is_remote whether the weights are the result of a remote optimizer
  void take_vectors(gradient_tensors trained, bool is_remote);

  /// Copies the local vector from the end of a task's buffers, [B], unless it
  /// is unchanged. Most clients thus share the initial one.
  void take_local(const at::Tensor& all_buffers);

  /// Takes the state of the copies, but not their learning rate.
  void take_optimizers(optimizer_copies& trained);

  // -- steps ------------------------------------------------------------------

  /// See `node_context::optimizer_step`.
  void optimizer_step(at::Tensor direction);

  /// The job of the last such step; null if it was taken at once.
  const compute_pool::ticket& last_step_job() const noexcept {
    return step_job_;
  }

  /// Calls `task::fetch`, and passes its error to `on_failed_fetch`.
  void fetch(const at::Tensor& vector) const noexcept;

  /// Must end the node, and not throw.
  std::function<void(const std::exception&)> on_failed_fetch;

  /// Updates the personal parameters with a second instance of the optimizer,
  /// at the learning rate of the first.
  /// @param gradient shape [Q]
  void step_personal(const at::Tensor& gradient, tensor_mask missing);

  /// The optimizer if the task has its own training step; otherwise null.
  custom_step_optimizer* custom_step() noexcept {
    return dynamic_cast<custom_step_optimizer*>(&optimizer());
  }

  /// Whether the optimizer has state that must not reach another node. See
  /// `node_context::optimizer_has_personal_state`.
  bool optimizer_has_personal_state() const noexcept {
    const auto& model = environment_->describe_model();
    return model.has_custom_step && model.personal != nullptr;
  }

  /// Whether all parameters are finite.
  bool are_finite() const;

  /// Updates made so far.
  int64_t step() const noexcept { return step_; }

  /// The step at which the protocol is, which is earlier after `repeat_from`.
  int64_t protocol_step() const noexcept { return step_ - steps_to_repeat_; }

  /// See `node_context::is_last_step`.
  bool is_last_step() const noexcept {
    return !idles_ && protocol_step() + 1 == steps_total_;
  }

  /// Number of completed progress units: epochs, steps or rounds.
  int64_t position() const noexcept {
    return idles_ ? rounds_begun_ : step_ / steps_per_unit_;
  }

  /// Number of progress units started, including a partial one.
  int64_t units_begun() const noexcept {
    return idles_ ? rounds_begun_
                  : (step_ + steps_per_unit_ - 1) / steps_per_unit_;
  }

  /// Whether some part of the model is untrained, because the node has
  /// restarted or joined. Such a model is not reported. The next update clears
  /// the flag.
  bool is_reset() const noexcept { return is_reset_; }
  void set_reset(bool value) noexcept { is_reset_ = value; }

  /// Whether the node holds no model between the rounds for which it is
  /// sampled. See `node_duties::idles`.
  bool idles() const noexcept { return idles_; }

  /// The node's current federated round. See `node_context::round`.
  int64_t round() const noexcept {
    return idles_ ? std::max<int64_t>(0, rounds_begun_ - 1) : step_;
  }

  /// Starts a federated round at this node. See `node_context::begin_round`.
  void begin_round(int64_t round);

  /// Frees a client's optimizer state and all vectors but the local one.
  void release_model();

  /// See `scheduled_rates::inner`.
  scheduled_rate inner_rate() const;

  /// Learning rate of the last step, or of the first step if none was made.
  double last_rate() const;

  int64_t steps_total() const noexcept { return steps_total_; }

  /// Sets the run's progress in steps per training node. See
  /// `node_context::set_global_step`.
  void set_global_step(int64_t step);

  // -- what is due after `step` updates ---------------------------------------

  /// Whether that step completes an epoch.
  bool ends_epoch(int64_t step) const noexcept {
    return step % steps_per_epoch_ == 0;
  }

  /// Whether that step completes a multiple of `units` progress units.
  bool ends_interval(int64_t step, int64_t units) const noexcept {
    return step % steps_per_unit_ == 0
           && (idles_ ? rounds_begun_ : step / steps_per_unit_) % units == 0;
  }

  /// Whether a periodic evaluation follows that step.
  bool is_evaluation_due(int64_t step) const noexcept;

  /// Counts an update and advances the learning rate schedule.
  /// @param now the time at which the next step begins
  void count_step(std::chrono::nanoseconds now);

  // -- schedules by time; see `schedule_clock` --------------------------------

  const schedule_clock& clock() const noexcept { return clock_; }
  void follow_time(std::chrono::nanoseconds now);
  void follow_ring(const ring_percents& agreed);
  void begin_local_step(std::chrono::nanoseconds now);
  void end_local_step() noexcept { clock_.end_local_step(); }

  // -- changes of the state ---------------------------------------------------

  /// Resumes at `step` with copies of the given flat parameters and averaged
  /// buffers.
  void resume_from(int64_t step, const at::Tensor& weights,
                   const at::Tensor& buffers);

  /// Copies another node's counters, which are buffers that nodes do not
  /// average, unless this node has changed its own. Those of a custom step
  /// always follow its optimizer.
  void initialize_counters(const at::Tensor& values);

  /// Sets the step counter and learning rate, leaving the parameters unchanged.
  void set_step(int64_t step);

  /// Takes the learning rate back to an earlier `step`. The steps from there
  /// are not counted again, so `step()` stays unchanged.
  void repeat_from(int64_t step);

  int64_t steps_to_repeat() const noexcept { return steps_to_repeat_; }

  /// Recreates the optimizer from the environment, preserving its state.
  void change_optimizer();

  /// @pre to restore, this object is newly constructed
  void visit_state(state_visitor& visitor);

  /// Visits the part of the state that no other node can restore: the local
  /// buffers, and the personal parameters with their optimizer.
  void visit_local_state(state_visitor& visitor);

private:
  /// Makes `value`, a result of the task, the current version of `vector`.
  void commit_remote(flat_buffer& vector, at::Tensor value);
  void restart_optimizer();
  void set_learning_rate();
  /// Calls `move`, and applies the schedule if that has changed `clock_`. A
  /// rate that the protocol has set otherwise lasts until the step is counted.
  template <class F>
  void move_clock(F move) {
    auto before = clock_.percent();
    move();
    if (clock_.percent() != before && environment_->schedules_by_time())
      set_learning_rate();
  }
  void apply_schedule(caps::optimizer& rule) const;
  /// Whether `restart_optimizer` would give the optimizer the same state.
  bool is_optimizer_new() const;
  void visit_client_state(state_visitor& visitor);
  void visit_optimizer(state_visitor& visitor);
  /// Returns the completed units of the schedule after `step` updates and
  /// `percent` of the duration.
  /// @pre the environment has a schedule
  int64_t position_after(int64_t step, int64_t percent) const;

  /// The step that drives the learning rate schedule, `ahead` steps from now.
  int64_t schedule_step(int64_t ahead = 0) const noexcept {
    if (idles_)
      return round();
    return ahead + (budget_workers_ > 1 ? global_step_ : protocol_step());
  }

  std::shared_ptr<const node_environment> environment_;
  node_id id_;
  bool idles_;
  /// Whether the averaged buffers outlast a round, as part of a personal model.
  bool keeps_buffers_;
  int64_t steps_per_epoch_;
  int64_t steps_per_unit_;
  /// Number of workers that share the step budget; 1 if it is not shared.
  int64_t budget_workers_;
  int64_t steps_total_;
  parameter_vector vectors_;
  std::unique_ptr<caps::optimizer> optimizer_;
  /// Null without personal parameters.
  std::unique_ptr<caps::optimizer> personal_optimizer_;
  /// The optimizer's learning rate as the scenario gives it.
  double base_rate_;
  int64_t step_ = 0;
  int64_t steps_to_repeat_ = 0;
  /// The run's progress as known to this node; used with a shared step budget.
  int64_t global_step_ = 0;
  /// A client's last round, counted from 1.
  int64_t rounds_begun_ = 0;
  schedule_clock clock_;
  bool is_reset_ = false;
  mutable std::function<void()> update_;
  uint64_t version_offset_ = 0;
  compute_pool::ticket step_job_;
};

} // namespace caps
