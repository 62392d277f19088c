// Computes a node's gradients, and runs its consecutive local steps, in a
// Python executor that has loaded the user's task. Vectors pass through its
// heap. The other end is
// _executor/steps/training.py.

#include "runtime/bridge/tasks/python_training.hpp"

#include "models/optim/update.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/tensor/range_copy.hpp"
#include "models/training/gradient.hpp"
#include "runtime/bridge/tasks/python_optimizer.hpp"
#include "runtime/bridge/tasks/remote_dataset.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iterator>
#include <utility>

namespace caps {

namespace {

/// An executor reports its steps after this time, so that a node on the real
/// clock can follow or cancel them. A round trip takes about 1% of it.
constexpr double step_report_seconds = 0.05;

/// Describes where a node's batches come from. The constructor may itself take
/// an executor from the pool, so do not call it from within a job.
struct batch_origin {
  batch_origin(const dataset* data, int64_t node) {
    if (data == nullptr)
      return;
    common.split = remote_split(*data);
    if (node < 0)
      return;
    common.node = node;
    // A private dataset exists only on its node's host. Each executor builds it
    // itself, and must get the same one.
    if (data->is_private())
      common.data_digest = data->load_node(node).digest;
    if (data->loading().lookahead > 0 || data->is_stream(node))
      affinity = node;
  }

  /// The fields that are the same for all batches.
  task_wire::training_batch common;
  /// The node, if one executor should serve all its batches, because it holds
  /// an open stream or prefetched batches.
  std::optional<int64_t> affinity;
};

/// Converts a step to its wire format.
/// @param exported the optimizer whose rates the executor needs; null for none
task_wire::training_step describe_step(const python_executor& executor,
                                       const step_request& request,
                                       const batch_origin& origin,
                                       const unshared_parameters& unshared,
                                       const python_optimizer* exported) {
  task_wire::training_step result{
    .number = request.step,
    .max_grad_norm = request.max_grad_norm,
    .measures_norm = request.measures_norm,
    .personal = executor.indices_of(unshared.personal),
    .frozen = executor.indices_of(unshared.frozen)};
  for (const auto& batch : request.batches) {
    auto& described = result.batches.emplace_back(origin.common);
    described.seed = batch.dropout_seed;
    described.samples.assign(batch.samples.begin(), batch.samples.end());
    for (const auto& later : batch.upcoming)
      described.upcoming.push_back({later.dropout_seed, later.samples});
  }
  if (exported != nullptr)
    result.rates = exported->rates();
  return result;
}

/// Converts an executor's report, and combines the scores of its batches. The
/// result's `missing` has one flag per parameter of the whole model.
step_record read_step(task_wire::step_report report) {
  step_record result{.missing = std::move(report.missing), .norm = report.norm};
  for (auto is_first = true; auto& scores : report.batches) {
    gradient_summary batch;
    batch.loss = scores.loss;
    batch.metrics = std::move(scores.metrics);
    batch.samples = static_cast<int64_t>(std::ceil(scores.count));
    if (scores.count != batch.weight())
      batch.fractional_count = scores.count;
    if (std::exchange(is_first, false))
      result.summary = std::move(batch);
    else
      add_batch_summary(result.summary, batch);
  }
  return result;
}

int64_t address_of(const at::Tensor& scores) {
  return scores.defined() ? reinterpret_cast<int64_t>(scores.data_ptr()) : 0;
}

/// Waits for a lane, and replaces the placeholders in its reports.
void complete_reports(python_executor& executor,
                      const task_wire::lane_work& work,
                      const at::Tensor& scores,
                      std::span<task_wire::step_report> reports) {
  executor.await(work);
  const auto* row = scores.const_data_ptr<double>();
  for (auto& report : reports) {
    if (!report.is_pending)
      continue;
    const auto* next = std::exchange(row, row + work.row_size);
    report.norm = *next++;
    report.batches.at(0).loss = *next++;
    for (auto& [name, value] : report.batches.front().metrics)
      value = *next++;
  }
}

/// Computes one step's gradient in `executor`. The node's weights, buffers and
/// optimizer change only after the last request has succeeded, so the pool can
/// repeat this function if the executor crashes.
task_wire::step_report gradient_in(python_executor& executor,
                                   gradient_tensors& tensors,
                                   const step_request& request,
                                   const batch_origin& origin) {
  auto* custom = dynamic_cast<python_optimizer*>(request.optimizer);
  auto model = executor.share(tensors.weights, tensors.buffers);
  auto step
    = describe_step(executor, request, origin, request.unshared, custom);
  auto batches = std::ssize(request.batches);
  if (request.only_evaluates)
    return executor.call(
      task_wire::evaluate_step{model.offsets(), std::move(step)}, batches);
  // Reserve the output, and send a task's own optimizer along, because a custom
  // step may use it.
  auto& heap = executor.heap();
  auto gradient = heap.output(tensors.gradient, tensors.gradient.scalar_type());
  task_wire::gradient message{model.offsets(), wire_place(gradient),
                              std::move(step),
                              request.batches.front().clip_norm};
  exported_state exported;
  if (custom != nullptr) {
    exported = custom->export_state(executor);
    message.optimizer_state = std::move(exported.optimizer_state);
  }
  auto scores = executor.new_scores(1);
  message.scores = address_of(scores);
  auto reply = executor.call(message, batches);
  if (reply.lane)
    complete_reports(executor, *reply.lane, scores, {&reply.report, 1});
  // Fetching changed weights and importing the optimizer's state may take
  // further requests. Change the node's tensors only after those.
  auto weights = reply.has_new_weights
                   ? spillable(executor.fetch_model().weights.tensor.to(
                       tensors.weights.options()))
                   : tensors.weights;
  heap.copy(tensors.gradient, gradient.tensor);
  if (custom != nullptr) {
    custom->import_state(executor, std::move(exported),
                         std::move(reply.optimizer_state.value()));
    custom->keep_state_with_node();
  }
  tensors.weights = std::move(weights);
  heap.copy(tensors.buffers, model.buffers.tensor);
  return std::move(reply.report);
}

/// Runs a node's consecutive local steps in one executor. The executor trains a
/// copy of the model, which replaces the original at the end. A crash of the
/// executor thus leaves the node's model intact.
class python_session final : public training_session {
public:
  python_session(python_executor& executor, const task_description& model,
                 gradient_tensors& tensors, const training_request& request,
                 const batch_origin& origin)
    : executor_(executor), model_(model), tensors_(tensors), request_(request),
      origin_(origin), parts_(request.optimizers()) {
    for (const auto& part : parts_)
      if (auto* task_rule = dynamic_cast<python_optimizer*>(part.rule))
        task_optimizers_.push_back(task_rule);
  }

  std::vector<step_record> steps(std::span<const session_step> planned,
                                 bool is_last) override {
    task_wire::train message{.seconds = step_report_seconds};
    executor_.take_turn();
    if (!copy_.weights.tensor.defined())
      message.start = start();
    auto begin = std::chrono::steady_clock::now();
    // A task's optimizer takes many steps per request. A built-in optimizer
    // runs in this process, so each request can compute only one gradient.
    for (const auto& step :
         task_optimizers_.empty() ? planned.first(1) : planned) {
      for (const auto& part : parts_)
        part.set_rate(step.rate);
      message.steps.push_back(describe(step.request));
    }
    message.is_last = is_last && message.steps.size() == planned.size();
    auto scores = executor_.new_scores(message.steps.size());
    message.scores = address_of(scores);
    auto reply = executor_.call(
      message, std::ssize(planned.front().request.batches) + 1);
    if (reply.optimizer_states)
      import_states(std::move(*reply.optimizer_states));
    if (reply.lane)
      complete_reports(executor_, *reply.lane, scores, reply.reports);
    std::vector<step_record> result;
    for (auto& report : reply.reports)
      result.push_back(complete_step(std::move(report)));
    // The executor does not time single steps, so divide the time evenly.
    auto elapsed = std::chrono::steady_clock::now() - begin;
    for (auto& record : result)
      record.time = elapsed / std::ssize(result);
    if (reply.optimizer_states)
      finish();
    return result;
  }

  std::pair<function_result, gradient_summary>
  call(const model_function& function, const step_request& request,
       uint64_t seed) override {
    auto batches = std::ssize(request.batches) + 1;
    auto reply = executor_.call(
      task_wire::compute{start(), describe(request), function.locator,
                         function.arguments, request_.node, seed,
                         parts_.front().rule->learning_rate()},
      batches);
    // The function pauses whenever it needs a step of a built-in optimizer.
    while (auto* update = std::get_if<task_wire::update_needed>(&reply)) {
      update_in_shared_memory(update->missing);
      reply = executor_.call<channel_wire::done, decltype(reply)>({}, batches);
    }
    auto& returned = std::get<task_wire::function_values>(reply);
    import_states(std::move(returned.optimizer_states));
    finish();
    auto record = read_step(std::move(returned.report));
    tensors_.norm = record.norm;
    return {{std::move(returned.values), returned.has_stepped},
            std::move(record.summary)};
  }

private:
  /// Places the model, the optimizers' state and the correction terms
  /// (FedProx's `center` and `mu`, SCAFFOLD's `drift`) in the shared heap, for
  /// the session's first request.
  task_wire::session_start start() {
    auto& heap = executor_.heap();
    copy_ = executor_.copy_of(tensors_.weights, tensors_.buffers);
    gradient_ = tensors_.gradient.defined()
                  ? heap.output(tensors_.gradient, executor_.dtype())
                  : executor_.new_vector();
    // The executor needs the correction terms only if it steps the optimizer
    // itself; otherwise `update_in_shared_memory` applies them.
    auto share
      = [&](const at::Tensor& term) -> std::optional<task_wire::place> {
      if (!term.defined() || task_optimizers_.empty())
        return std::nullopt;
      return wire_place(
        terms_.emplace_back(heap.input(term, term.scalar_type())));
    };
    const auto& [center, mu, drift] = request_.correction;
    task_wire::session_start result{.model = copy_.offsets(),
                                    .gradient = gradient_.offset,
                                    .center = share(center),
                                    .mu = mu,
                                    .drift = share(drift)};
    for (const auto* task_rule : task_optimizers_)
      result.optimizer_states.push_back(
        states_.emplace_back(task_rule->export_state(executor_))
          .optimizer_state);
    return result;
  }

  void import_states(std::vector<task_wire::optimizer_output> returned) {
    // The originals keep the vectors alive for a lane.
    for (size_t i = 0; i < task_optimizers_.size(); ++i)
      task_optimizers_[i]->import_state(executor_, states_[i],
                                        std::move(returned.at(i)));
  }

  /// Takes the model back.
  void finish() {
    auto [trained, buffers] = std::exchange(copy_, {});
    const auto& weights = trained.tensor;
    if (tensors_.gradient.defined())
      executor_.heap().copy(tensors_.gradient, gradient_.tensor);
    executor_.heap().copy(tensors_.buffers, buffers.tensor);
    for (auto* task_rule : task_optimizers_)
      task_rule->keep_state_with_node();
    terms_.clear();
    states_.clear();
    // Replace the node's weights only if they have changed. The comparison is
    // cheap after a step, because it ends at the first difference.
    if (!weights.is_cpu()
        || !has_tail(weights, 0,
                     tensors_.weights.to(weights.options()).contiguous()))
      tensors_.weights = spillable(weights.to(tensors_.weights.options()));
  }

  task_wire::training_step describe(const step_request& request) const {
    return describe_step(executor_, request, origin_, request_.unshared,
                         task_optimizers_.empty() ? nullptr
                                                  : task_optimizers_.front());
  }

  step_record complete_step(task_wire::step_report report) {
    auto result = read_step(std::move(report));
    memory_traffic_scope counted{&result.memory_traffic};
    if (task_optimizers_.empty())
      update_in_shared_memory(result.missing);
    else
      count_update_in_executor();
    result.missing = mask_of(*parts_.front().layout, result.missing);
    return result;
  }

  /// Returns the flags that belong to the tensors of `part`. These tensors are
  /// in the model's order, so one pass suffices.
  tensor_mask mask_of(const parameter_layout& part,
                      const tensor_mask& whole) const {
    if (executor_.is_whole(part))
      return whole;
    tensor_mask result;
    for (size_t i = 0;
         i < whole.size() && result.size() < part.entries().size(); ++i)
      if (model_.layout->entries()[i].name
          == part.entries()[result.size()].name)
        result.push_back(whole[i]);
    return result;
  }

  /// Steps the built-in optimizers on the copy that the executor trains.
  void update_in_shared_memory(const tensor_mask& missing) {
    auto terms = request_.correction;
    auto like = tensors_.weights.options();
    for (const auto& [rule, layout] : parts_) {
      auto weights = executor_.gather(*layout, copy_.weights.tensor).to(like);
      auto gradient = executor_.gather(*layout, gradient_.tensor).to(like);
      rule->missing_gradients(mask_of(*layout, missing));
      counted_step(*rule, weights, terms.direction(weights, gradient), weights);
      if (terms.drift.defined())
        weights.sub_(terms.drift.mul(rule->learning_rate()));
      executor_.scatter(*layout, weights, copy_.weights.tensor);
      terms = {}; // they are only for the shared parameters
    }
  }

  void count_update_in_executor() const {
    auto size = tensors_.weights.element_size();
    if (model_.has_custom_step) // as `counted_step` does
      count_memory_traffic(
        static_cast<double>(3 * size * parts_.front().layout->numel()));
    else
      for (const auto* task_rule : task_optimizers_)
        task_rule->count_step(size);
  }

  python_executor& executor_;
  const task_description& model_;
  gradient_tensors& tensors_;
  const training_request& request_;
  const batch_origin& origin_;
  std::vector<optimizer_part> parts_;
  /// The optimizers of `parts_` if they are the task's own; otherwise empty.
  std::vector<python_optimizer*> task_optimizers_;
  // The memory that the executor uses, from `start` on.
  heap_model copy_;
  shared_vector gradient_;
  std::vector<shared_vector> terms_;
  std::vector<exported_state> states_;
};

} // namespace

gradient_summary compute_in_executor(python_executor_pool& pool,
                                     gradient_tensors& tensors,
                                     const step_request& request) {
  const auto& first = request.batches.front();
  batch_origin origin{&first.data, first.node};
  pool.steps().await(tensors.weights);
  step_record record;
  pool.run("gradient", origin.affinity, [&](python_executor& executor) {
    record = read_step(gradient_in(executor, tensors, request, origin));
  });
  tensors.missing = std::move(record.missing);
  tensors.norm = record.norm;
  return std::move(record.summary);
}

void train_in_executor(python_executor_pool& pool,
                       const task_description& model, gradient_tensors& tensors,
                       const training_request& request) {
  batch_origin origin{request.data, request.node};
  pool.steps().await(tensors.weights);
  // The node may not need a speculative result, so it has a kind of its own,
  // whose failure does not affect other jobs.
  pool.run(request.is_speculative ? "train ahead" : "train", origin.affinity,
           [&](python_executor& executor) {
             python_session session{executor, model, tensors, request, origin};
             request.work(session);
           });
}

} // namespace caps
