#pragma once

#include "actors/node/node_log.hpp"
#include "actors/node/node_messaging.hpp"
#include "actors/node/node_topology.hpp"
#include "actors/node/node_training.hpp"
#include "actors/node/serialized_state.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// Converts a duration to seconds, the unit of user-facing output.
inline double to_seconds(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

/// Everything that a protocol can ask of its node: neighbors, model, gradients,
/// messages, timers and the log. It hides the clock, the network and the
/// recorder, so the same protocol runs in a simulation, a cluster and a replay.
///
/// Each function forwards to one of four interfaces, where it is documented:
/// `node_topology`, `node_training`, `node_messaging` and `node_log`.
///
/// Not thread-safe: call only from the node's actor.
class node_context {
public:
  using duration = node_messaging::duration;

  /// The parts must outlive this object.
  node_context(const node_topology& topology, node_training& training,
               node_messaging& messaging, node_log& log)
    : topology_(topology), training_(training), messaging_(messaging),
      log_(log) {}

  // -- see node_topology ------------------------------------------------------

  node_id id() const noexcept { return topology_.id(); }
  node_id nodes() const noexcept { return topology_.nodes(); }
  node_role role() const noexcept { return topology_.role(); }
  const std::vector<server_slice>& servers() const noexcept {
    return topology_.servers();
  }
  const std::vector<neighbor>& in_neighbors() const noexcept {
    return topology_.in_neighbors();
  }
  const std::vector<node_id>& out_neighbors() const noexcept {
    return topology_.out_neighbors();
  }
  double self_weight() const noexcept { return topology_.self_weight(); }
  std::optional<int64_t> view() const noexcept { return topology_.view(); }
  const online_times* availability() const noexcept {
    return topology_.availability();
  }
  const exchange_plan& communication() const noexcept {
    return topology_.communication();
  }
  bool shared_init() const noexcept { return topology_.shared_init(); }
  bool averages_buffers() const noexcept {
    return topology_.averages_buffers();
  }

  // -- see node_training ------------------------------------------------------

  parameter_vector& parameters() noexcept { return training_.parameters(); }
  caps::optimizer& optimizer() noexcept { return training_.optimizer(); }
  const caps::optimizer& optimizer_settings() noexcept {
    return training_.optimizer_settings();
  }
  void optimizer_step(at::Tensor direction) {
    training_.optimizer_step(std::move(direction));
  }
  bool optimizer_has_personal_state() const noexcept {
    return training_.optimizer_has_personal_state();
  }
  scheduled_rates rates() const { return training_.rates(); }
  random_stream& stream() noexcept { return training_.stream(); }
  uint64_t shared_seed(std::string_view purpose) const {
    return training_.shared_seed(purpose);
  }
  std::vector<int64_t> shard_weights() const {
    return training_.shard_weights();
  }
  privacy_budget* privacy() noexcept { return training_.privacy(); }
  bool has_batch_statistics() const noexcept {
    return training_.has_batch_statistics();
  }
  bool releases_diagnostics() const noexcept {
    return training_.releases_diagnostics();
  }
  int64_t step() const noexcept { return training_.step(); }
  int64_t steps_total() const noexcept { return training_.steps_total(); }
  bool is_last_step() const noexcept { return training_.is_last_step(); }
  void set_global_step(int64_t step) { training_.set_global_step(step); }
  /// Percent of `training.duration`; 0 unless a learning rate follows the time.
  int64_t elapsed_percent() const { return training_.elapsed_percent(); }
  ring_percents agreed_percents() const { return training_.agreed_percents(); }
  void set_agreed_percents(const ring_percents& agreed) {
    training_.set_agreed_percents(agreed);
  }
  void skip_to(int64_t step) { training_.skip_to(step); }
  void count_steps(int64_t steps) { training_.count_steps(steps); }
  void repeat_from(int64_t step) { training_.repeat_from(step); }
  void recover(int64_t step, const at::Tensor& weights) {
    training_.recover(step, weights);
  }
  int64_t round() const noexcept { return training_.round(); }
  bool has_data() const noexcept { return training_.has_data(); }
  int64_t steps_per_pass() const { return training_.steps_per_pass(); }
  void begin_round(int64_t round) { training_.begin_round(round); }
  void end_round() { training_.end_round(); }
  void compute(model_work work) { training_.compute(std::move(work)); }
  std::optional<backward_pass> pending_backward_pass() const {
    return training_.pending_backward_pass();
  }
  std::optional<early_gradient> pending_gradient() const {
    return training_.pending_gradient();
  }
  [[nodiscard]] bool finish_step() { return training_.finish_step(); }
  void finish() { training_.finish(); }
  void count_gradient(double loss, int64_t correct, int64_t samples) {
    training_.count_gradient(loss, correct, samples);
  }
  const compute_model& speed() const { return training_.speed(); }
  void compute(program_work work) { training_.compute(std::move(work)); }
  void count_metrics(const std::map<std::string, double>& values) {
    training_.count_metrics(values);
  }

  // -- see node_messaging -----------------------------------------------------

  void send(node_id to, protocol_message content) {
    messaging_.send(to, std::move(content));
  }
  /// The factor by which [target] enlarges a vector that is averaged.
  std::optional<double> growth_of_average(const std::string& handler,
                                          int64_t numel) {
    return messaging_.growth_of_average(handler, numel);
  }
  void set_timer(duration delay) { messaging_.set_timer(delay); }
  duration now() const { return messaging_.now(); }
  void count_missed(node_id from) { messaging_.count_missed(from); }

  // -- see node_log -----------------------------------------------------------

  void note(const std::string& text) { log_.note(text); }
  void warn(const std::string& text) { log_.warn(text); }
  void degrade(const std::string& text, node_id absent = no_node) {
    log_.degrade(text, absent);
  }
  void fail(error_code code, const std::string& text) { log_.fail(code, text); }

  // -- helpers ----------------------------------------------------------------

  /// Creates the task's outer optimizer for this node's parameters, or else the
  /// protocol's own, such as an `outer_optimizer_choice`.
  template <class Factory>
  std::unique_ptr<caps::optimizer> make_outer_optimizer(const Factory& own) {
    if (auto result = training_.make_task_outer_optimizer())
      return result;
    return make_optimizer(own);
  }

  /// Creates a further optimizer for this node's parameters, which no task
  /// replaces.
  template <class Factory>
  std::unique_ptr<caps::optimizer> make_optimizer(const Factory& own) {
    return own.make(parameters().layout_ptr(),
                    parameters().weights().handle().options());
  }

  /// Saves or restores a piece of protocol state in CAF's binary format.
  /// @throws error if `value` cannot be serialized or deserialized
  template <class T>
  void visit_serialized(state_visitor& visitor, std::string_view name,
                        T& value) {
    caps::visit_serialized(messaging_.system(), visitor, name, value);
  }

private:
  const node_topology& topology_;
  node_training& training_;
  node_messaging& messaging_;
  node_log& log_;
};

} // namespace caps
