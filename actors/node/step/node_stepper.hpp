#pragma once

#include "actors/node/node_context.hpp"
#include "actors/node/reports/node_results.hpp"
#include "actors/node/step/node_computation.hpp"

#include <functional>

namespace caps {

/// Takes a node through its training steps. It implements `node_context`, so
/// the protocol drives it: `compute` starts a `node_computation`, and
/// `finish_step` counts the update and sends the `node_results` that are due.
/// Other requests go to the components in `node_parts`.
class node_stepper final : public node_context {
public:
  /// @param parts, computation must outlive this object
  /// @param between_steps is called after each step but the last
  node_stepper(node_parts& parts, node_computation& computation,
               std::function<void()> between_steps);

  /// Ends training between any two events.
  void stop();

  /// Saves or restores the training state, the samplers and the metrics.
  /// @pre a pending computation has its result
  void visit_state(state_visitor& visitor);

  // -- node_context: the place in the run, as of the current view -------------

  node_id id() const noexcept override { return parts_.config.id; }
  node_id nodes() const noexcept override { return parts_.environment->nodes; }
  node_role role() const noexcept override { return parts_.config.role; }
  const std::vector<server_slice>& servers() const noexcept override {
    return parts_.environment->servers;
  }
  const std::vector<neighbor>& in_neighbors() const noexcept override {
    return parts_.config.in_neighbors;
  }
  const std::vector<node_id>& out_neighbors() const noexcept override {
    return parts_.config.out_neighbors;
  }
  double self_weight() const noexcept override {
    return parts_.config.self_weight;
  }
  std::optional<int64_t> view() const noexcept override {
    return parts_.environment->is_elastic ? std::optional{parts_.views.number()}
                                          : std::nullopt;
  }
  const online_times* availability() const noexcept override {
    return parts_.environment->availability.get();
  }
  const exchange_plan& communication() const noexcept override {
    return parts_.environment->communication;
  }
  bool shared_init() const noexcept override {
    return parts_.environment->shared_init;
  }
  bool averages_buffers() const noexcept override {
    return parts_.environment->averages_buffers;
  }

  // -- node_context: training -------------------------------------------------

  parameter_vector& parameters() noexcept override {
    return parts_.training.vectors();
  }
  caps::optimizer& optimizer() noexcept override {
    return parts_.training.optimizer();
  }
  void optimizer_step(at::Tensor direction) override {
    parts_.training.optimizer_step(std::move(direction));
  }
  const caps::optimizer& optimizer_settings() noexcept override {
    return parts_.training.optimizer_settings();
  }
  bool optimizer_has_personal_state() const noexcept override {
    return parts_.training.optimizer_has_personal_state();
  }
  scheduled_rates rates() const override;
  random_stream& stream() noexcept override { return stream_; }
  uint64_t shared_seed(std::string_view purpose) const override {
    return derive_seed(parts_.environment->seed, no_node, purpose);
  }
  std::vector<int64_t> shard_weights() const override {
    return computation_.gradients().shard_weights();
  }
  privacy_budget* privacy() noexcept override { return parts_.privacy.get(); }
  bool has_batch_statistics() const noexcept override {
    return parts_.disclosures.allows(disclosure::batch_statistics);
  }
  bool releases_diagnostics() const noexcept override {
    return parts_.disclosures.allows(disclosure::diagnostics);
  }
  int64_t step() const noexcept override {
    return parts_.training.protocol_step();
  }
  int64_t steps_total() const noexcept override {
    return parts_.training.steps_total();
  }
  bool is_last_step() const noexcept override {
    return parts_.training.is_last_step();
  }
  void set_global_step(int64_t step) override {
    parts_.training.set_global_step(step);
  }
  int64_t elapsed_percent() const override {
    return parts_.environment->schedules_by_time()
             ? parts_.training.clock().percent_at(now())
             : 0;
  }
  ring_percents agreed_percents() const override {
    return parts_.training.clock().ring();
  }
  void set_agreed_percents(const ring_percents& agreed) override {
    parts_.training.follow_ring(agreed);
  }
  void skip_to(int64_t step) override { parts_.training.set_step(step); }
  void count_steps(int64_t steps) override {
    if (parts_.training.steps_to_repeat() == 0)
      parts_.reporter.count_steps(steps);
    else
      parts_.reporter.work().discard_computations();
  }
  void repeat_from(int64_t step) override { parts_.training.repeat_from(step); }
  void recover(int64_t step, const at::Tensor& weights) override;
  int64_t round() const noexcept override { return parts_.training.round(); }
  bool has_data() const noexcept override {
    return parts_.config.duties.has_data;
  }
  int64_t steps_per_pass() const override;
  void begin_round(int64_t round) override {
    parts_.training.follow_time(now());
    parts_.reporter.models().begin_client_round();
    parts_.reporter.work().discard_computations();
    parts_.training.begin_round(round);
  }
  void end_round() override;
  void compute(model_work work) override {
    computation_.start(std::move(work));
  }
  std::optional<backward_pass> pending_backward_pass() const override {
    return computation_.pending_backward_pass();
  }
  std::optional<early_gradient> pending_gradient() const override {
    return computation_.pending_gradient();
  }
  bool finish_step() override;
  void finish() override;
  void count_gradient(double loss, int64_t correct, int64_t samples) override;
  void count_contribution(const contribution& entry) override {
    if (parts_.disclosures.allows(disclosure::participation))
      parts_.reporter.work().add(entry);
  }
  const compute_model& speed() const override { return parts_.config.compute; }
  void compute(program_work work) override {
    computation_.start(std::move(work));
  }
  void count_metrics(const named_metrics& values) override {
    parts_.batches.add_metrics(values, /*weight=*/1);
  }

  // -- node_context: messages, timers and the log -----------------------------

  void send(node_id to, protocol_message content) override {
    parts_.messenger.send(to, std::move(content));
  }
  std::optional<double> growth_of_average(const std::string& handler,
                                          int64_t numel) override {
    return parts_.messenger.growth_of_average(handler, numel);
  }
  size_t bytes_of(node_id to, protocol_message content) override {
    return parts_.messenger.bytes_of(to, std::move(content));
  }
  duration send_delay() override { return parts_.messenger.send_delay(); }
  int64_t synchronization() const override {
    return parts_.environment->protocol->synchronization_at(
      parts_.training.step());
  }
  void set_timer(duration delay) override { parts_.messenger.set_timer(delay); }
  duration now() const override { return parts_.messenger.now(); }
  void count_missed(node_id from) override {
    parts_.messenger.links().count_missed(from);
  }
  void note(const std::string& text) override { parts_.reporter.note(text); }
  void warn(const std::string& text) override { parts_.reporter.warn(text); }
  void degrade(const std::string& text, node_id absent) override {
    parts_.reporter.degrade(text, absent);
  }
  void fail(error_code code, const std::string& text) override {
    parts_.status.fail(code, text);
  }

private:
  std::unique_ptr<caps::optimizer> make_task_outer_optimizer() override;
  caf::actor_system& system() noexcept override {
    return parts_.messenger.system();
  }
  /// Returns the completed units of the schedule of the task's outer optimizer.
  int64_t outer_position() const;

  node_parts& parts_;
  node_computation& computation_;
  node_results results_;
  std::function<void()> between_steps_;
  /// For the protocol's own decisions.
  random_stream stream_;
};

} // namespace caps
