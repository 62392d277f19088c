// Simulates variants of a recorded run, with which the diagnosis tests its
// suspects. Each such fork starts from the beginning of the run and writes no
// files.

#include "runtime/recording/replay/interventions/simulated_forks.hpp"

#include "actors/node/payload_tensor.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/interventions/plan_edits.hpp"
#include "runtime/recording/replay/interventions/sample_screen.hpp"
#include "runtime/recording/replay/interventions/weight_watch.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/replay_driver.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// The scale of a node's data is measured on this many samples.
constexpr size_t scale_samples = 64;

/// Runs one fork on the virtual clock. It takes the recorder's place, and
/// collects the losses and gradient norms in memory.
class fork_execution final : private event_sink {
public:
  fork_execution(const run_plan& plan, const read_guard& guard,
                 const intervention& change, size_t gradients)
    : plan_(plan), guard_(guard), gradients_(gradients) {
    if (change.watches_weights)
      watch_.emplace(plan, change.has_normal_start);
  }

  fork_result run(size_t threads) {
    replay_driver driver{plan_.changes, {.recorder = this}};
    null_observer no_outputs;
    auto outcome = run_virtual(
      plan_, {.threads = threads, .interrupted = &stop_}, {no_outputs},
      {nullptr, std::bind_front(&replay_driver::attach, &driver)});
    guard_.check();
    if (outcome.code != exit_code::interrupted)
      result_.failure = outcome.text;
    if (watch_)
      result_.rate_max = watch_->rate_max();
    return std::move(result_);
  }

private:
  event_ticket begin(const event_begin& event) override {
    is_rejected_ = false;
    return {++events_, event.time - virtual_start.count()};
  }

  void note(node_id, const event_ticket&, bool,
            const std::string& text) override {
    is_rejected_ = is_rejected_ || reports_rejected_gradient(text);
  }

  std::optional<snapshot_frequency> snapshots() const override {
    return snapshot_frequency{.every = 0, .per_epoch = 4};
  }

  void end(const event_end& event) override {
    // Track the largest value in the model's buffers, such as batch
    // normalization statistics. They can explode without any sign in the loss.
    if (event.snapshot && event.snapshot->reason != snapshot_reason::start
        && plan_.training.layout().averaged_numel() > 0)
      result_.buffers = std::max(
        result_.buffers, largest_magnitude(to_tensor(event.snapshot->buffers)));
    if (stop_)
      return;
    if (watch_ && watch_->first_jump() && !result_.jump) {
      result_.jump = watch_->first_jump();
      result_.jump->event = events_;
      result_.jump->position = result_.gradients.size();
    }
    if (event.origin.kind == event_kind::gradient_ready)
      add_gradient(event);
    stop_ = result_.gradients.size() >= gradients_ || is_out_of_time();
  }

  void add_gradient(const event_end& event) {
    batch_result values{event.loss.value_or(NAN), event.norm.value_or(NAN)};
    if (is_rejected_ || (event.norm && std::isnan(*event.norm)))
      values = {HUGE_VAL, HUGE_VAL};
    else if (values.loss == 0 && values.norm > 0)
      values.loss = NAN; // not reported
    result_.gradients.push_back({values, events_, event.origin.cause,
                                 event.node, event.origin.stamp.step + 1});
  }

  /// Whether the time limit has passed or the user has canceled. This runs
  /// inside a node's handler, so it must not throw; `run` throws afterward.
  bool is_out_of_time() const {
    try {
      guard_.check();
      return false;
    } catch (const error&) {
      return true;
    }
  }

  const run_plan& plan_;
  const read_guard& guard_;
  size_t gradients_;
  std::optional<weight_watch> watch_;
  fork_result result_;
  int64_t events_ = 0;
  bool is_rejected_ = false;
  std::atomic<bool> stop_ = false;
};

/// Implements `run_forks` by editing a copy of the plan and simulating it. An
/// "own" protocol or task is the user's code, as opposed to a built-in one.
class simulated_forks final : public run_forks {
public:
  simulated_forks(recording_file& file, const run_plan& plan, size_t threads)
    : file_(file), plan_(plan), threads_(threads),
      settings_(removable_settings(plan)) {
    const auto& model = plan.training.describe_model();
    suspects_ = {.settings = {settings_.begin(), settings_.end()},
                 .default_rate = default_learning_rate(plan),
                 .has_own_protocol
                 = names_python_protocol(plan.scenario.protocol.name())
                   || !plan.scenario.plugins.empty(),
                 .has_own_task = !plan.scenario.task.python.empty()
                                 || !plan.scenario.plugins.empty(),
                 .has_server = std::ssize(plan.nodes)
                               > plan.facts.outline.roles.training_nodes,
                 .has_rounds = static_cast<bool>(plan.facts.rounds),
                 .can_drop_protocol
                 = !model.has_custom_step && !model.personal && !plan.changes};
    for (const auto& entry : plan.scenario.faults)
      if (entry.is_byzantine())
        suspects_.attacks.push_back(
          entry.nodes.empty()
            ? std::set{entry.node}
            : std::set(entry.nodes.begin(), entry.nodes.end()));
  }

  const run_suspects& suspects() const override { return suspects_; }

  fork_result run(const intervention& change, size_t gradients) override {
    // Settings come first, because removing one may rebuild the whole plan.
    auto plan = plan_;
    for (auto setting : change.dropped_settings)
      settings_.at(setting).remove(plan);
    if (!change.dropped_samples.empty())
      replace_samples(plan, change.dropped_samples);
    for (auto node : change.corrected_nodes)
      plan.nodes.at(static_cast<size_t>(node)).attacks.clear();
    if (change.rate_factor != 1 || change.rate_max)
      change_learning_rate(plan, change.rate_factor,
                           change.rate_max.value_or(HUGE_VAL));
    if (change.single)
      return train_single_model(plan, *change.single, gradients);
    if (plan.scenario.clock == "real")
      adopt_measured_times(file_, plan);
    // A fork is judged by its training alone, so it needs no held-out data.
    plan.result.validation = plan.result.test = {};
    return fork_execution{plan, file_.guard(), change, gradients}.run(threads_);
  }

  double data_scale() const override {
    if (suspects_.has_own_task)
      return 0;
    double result = 0;
    for (const auto& node : plan_.nodes) {
      if (node.shard.empty())
        continue;
      auto samples = first_samples(node.shard);
      result
        = std::max({result, scale_of(samples.input), scale_of(samples.target)});
    }
    return result;
  }

  double relative_input_scale(int64_t node) const override {
    double own = 0;
    double others = 0;
    for (const auto& candidate : plan_.nodes)
      if (!candidate.shard.empty()) {
        auto& scale = candidate.id == node ? own : others;
        scale = std::max(scale, scale_of(first_samples(candidate.shard).input));
      }
    return others > 0 ? own / others : 1;
  }

  sample_excesses
  extreme_samples(int64_t node, const std::vector<int64_t>& samples) override {
    if (!screen_)
      screen_.emplace(plan_, file_.guard());
    return screen_->find(static_cast<node_id>(node), samples);
  }

  sample_excesses all_extreme_samples() override {
    sample_excesses result;
    for (const auto& node : plan_.nodes)
      if (node.duties.has_data && !plan_.training.train->is_stream(node.id))
        result.merge(extreme_samples(node.id, node.shard));
    return result;
  }

  std::optional<int64_t>
  node_dominated_by(const std::set<int64_t>& samples) const override {
    if (plan_.facts.outline.roles.training_nodes < 2)
      return std::nullopt;
    for (const auto& node : plan_.nodes)
      if (2
            * std::ranges::count_if(
              node.shard, [&](int64_t id) { return samples.contains(id); })
          > std::ssize(node.shard))
        return node.id;
    return std::nullopt;
  }

private:
  batch first_samples(std::span<const int64_t> shard) const {
    return plan_.training.train->gather(
      shard.first(std::min(shard.size(), scale_samples)), at::kDouble);
  }

  /// Returns the largest median magnitude of a feature; 0 for integers.
  static double scale_of(const at::Tensor& samples) {
    return samples.is_floating_point()
             ? largest_magnitude(std::get<0>(samples.abs().median(0)))
             : 0;
  }

  fork_result train_single_model(const run_plan& plan,
                                 const single_training& how,
                                 size_t gradients) const {
    auto per_step = gradients_per_step();
    auto steps
      = std::min(gradients, static_cast<size_t>(plan.training.steps_total()));
    return single_model{plan, file_.guard()}.train(
      how, std::min(gradients, per_step * steps), per_step);
  }

  /// Returns the number of gradients that all nodes compute per step. In a
  /// federated run, a step is a round, whose mean size comes from the
  /// recording.
  size_t gradients_per_step() const {
    auto nodes = plan_.facts.outline.roles.training_nodes;
    if (!plan_.facts.rounds)
      return static_cast<size_t>(nodes);
    query mean{file_, "SELECT sum(kind = 'gradient_ready') / max(1, max(iif("
                      "destination = ?, node_step, 0))) FROM event"};
    mean.bind(nodes).next();
    return static_cast<size_t>(
      std::max<int64_t>(1, mean.integer(0).value_or(1)));
  }

  recording_file& file_;
  const run_plan& plan_;
  size_t threads_;
  std::vector<removable_setting> settings_;
  run_suspects suspects_;
  std::optional<sample_screen> screen_;
};

} // namespace

std::shared_ptr<run_forks>
simulate_forks(recording_file& file, const run_plan& plan, size_t threads) {
  plan.facts.require_model("a diagnosis by forks");
  if (plan.training.privacy != nullptr)
    throw input_error("[privacy] withholds the results of single batches");
  return std::make_shared<simulated_forks>(file, plan, threads);
}

} // namespace caps
