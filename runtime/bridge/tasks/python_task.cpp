// Loads a user's PyTorch model, data and loss (a task) in Python executors,
// which compute its gradients and evaluations for all nodes. Vectors pass to
// them through a heap: shared memory, or the memory of the task's GPU.

#include "runtime/bridge/tasks/python_task.hpp"

#include "models/kernels/device/device.hpp"
#include "runtime/bridge/tasks/executor_pool.hpp"
#include "runtime/bridge/tasks/python_optimizer.hpp"
#include "runtime/bridge/tasks/python_training.hpp"
#include "runtime/bridge/tasks/remote_dataset.hpp"
#include "runtime/bridge/tasks/state_dict_form.hpp"
#include "runtime/scenario/parameter_roles.hpp"

#include <c10/util/accumulate.h>

#include <fmt/format.h>
#include <toml++/toml.h>

#include <mutex>
#include <optional>
#include <sstream>
#include <utility>

namespace caps {

namespace {

/// Implements `task` by sending requests to a pool of executors.
class python_task final : public task {
public:
  python_task(task_description description, python_executor_config config,
              std::unique_ptr<python_executor> first)
    : task(std::move(description)), heap_(config.heap),
      allocation_(heap_->route(describe().start.weights.nbytes())),
      pool_(std::move(config), std::move(first)) {}

  void reserve(size_t threads) const override {
    pool_.reserve(threads);
    learn_form(); // now, because no executor may be free at a stop
  }

  void fetch(const at::Tensor& vector) const override {
    pool_.steps().await(vector);
  }

  python_executor_pool& pool() const noexcept { return pool_; }

  gradient_summary gradient(gradient_tensors& tensors,
                            const gradient_request& request) const override {
    return step_gradient(tensors, {.batches = {request}});
  }

  gradient_summary step_gradient(gradient_tensors& tensors,
                                 const step_request& request) const override {
    return compute_in_executor(pool_, tensors, request);
  }

  void train(gradient_tensors& tensors,
             const training_request& request) const override {
    train_in_executor(pool_, describe(), tensors, request);
  }

  evaluation_sum evaluate(const at::Tensor& weights, const at::Tensor& buffers,
                          const dataset& data, std::span<const int64_t> samples,
                          int64_t /*top*/) const override {
    if (samples.empty())
      return {};
    auto means
      = query(weights, buffers,
              task_wire::evaluate{.split = remote_split(data),
                                  .samples = {samples.begin(), samples.end()}});
    // Convert the means to sums, which the caller can add up over batches.
    evaluation_sum result;
    result.count = means.count;
    result.loss = means.loss * means.count;
    for (const auto& [name, mean] : means.metrics)
      result.metrics[name] = mean * means.count;
    return result;
  }

  named_metrics whole_set_metrics(const at::Tensor& weights,
                                  const at::Tensor& buffers,
                                  const dataset& data,
                                  std::span<const int64_t> samples,
                                  int64_t batch_size) const override {
    if (!describe().has_whole_set_metrics)
      return {};
    task_wire::whole_set_metrics request{.split = remote_split(data)};
    for (auto chunk : evaluation_chunks(samples, batch_size))
      request.batches.emplace_back(chunk.begin(), chunk.end());
    return query(weights, buffers, std::move(request),
                 1 + std::ssize(samples) / batch_size)
      .metrics;
  }

  model_prediction predict(const at::Tensor&, const at::Tensor&,
                           const batch&) const override {
    throw input_error("the outputs of a Python task cannot be displayed");
  }

  tensor_file state_dict(const at::Tensor& weights,
                         const at::Tensor& buffers) const override {
    heap_->trim(); // the recorder needs other memory to save the same model
    auto host = weights.to(describe().start.weights.options());
    if (const auto& form = learn_form())
      return form->fill(host, buffers.to(host.options()));
    return query_state_dict(host, buffers);
  }

  void load_state_dict(const tensor_file& contents, const std::string& origin,
                       const at::Tensor& weights,
                       const at::Tensor& buffers) const override {
    pool_.run("load_state_dict", [&](python_executor& executor) {
      // Non-persistent buffers are not in the file.
      auto model
        = executor.copy_of(describe().start.weights, describe().start.buffers);
      executor.call(task_wire::load_state_dict{
        model.offsets(), contents.metadata, contents.tensors, origin});
      heap_->copy(weights, model.weights.tensor);
      heap_->copy(buffers, model.buffers.tensor);
    });
  }

  /// Evaluates a few samples with the initial weights, and adds the metrics'
  /// directions, the warnings about them and the batch size to `loaded`.
  void try_evaluation(const std::string& split, const scenario& scenario,
                      loaded_task& loaded) const {
    constexpr int64_t max_batches = 96; // task.timeout applies to each
    const auto& start = describe().start;
    auto findings
      = query(start.weights, start.buffers,
              task_wire::try_evaluation{
                .split = split,
                .batch_size = scenario.evaluation_batch_size,
                .may_enlarge = scenario.evaluation_batch_setting == 0},
              max_batches);
    loaded.evaluation_batch_size = findings.batch_size;
    loaded.higher_is_better = std::move(findings.higher_is_better);
    for (const auto& text : findings.warnings)
      loaded.data.warnings.push_back(text);
  }

private:
  /// Sends a request that only reads a model.
  template <class Request>
  typename Request::reply query(const at::Tensor& weights,
                                const at::Tensor& buffers, Request request,
                                int64_t batch_count = 1) const {
    typename Request::reply reply;
    pool_.run(record_name<Request>(), [&](python_executor& executor) {
      auto model = executor.share(weights, buffers);
      request.model = model.offsets();
      reply = executor.call(request, batch_count);
    });
    return reply;
  }

  /// @param weights on the CPU
  tensor_file query_state_dict(const at::Tensor& weights,
                               const at::Tensor& buffers) const {
    auto reply = query(weights, buffers, task_wire::state_dict{});
    tensor_file result{{}, std::move(reply.metadata)};
    // Entries without a value are views of the weights, which saves a copy.
    for (const auto& [name, shape, value, start] : reply.tensors)
      result.tensors.push_back(
        {name, value ? *value
                     : weights.narrow(0, start, c10::multiply_integers(shape))
                         .view(shape)});
    return result;
  }

  /// Returns the form of the state dictionary, unless only an executor can
  /// build one. The first call asks an executor for an example.
  const std::optional<state_dict_form>& learn_form() const {
    std::lock_guard lock{form_mutex_};
    if (const auto& start = describe().start;
        pool_.description().has_plain_state_dict
        && !std::exchange(has_learned_form_, true))
      form_ = state_dict_form::of(
        query_state_dict(start.weights, start.buffers), layout());
    return form_;
  }

  std::shared_ptr<shared_heap> heap_;
  /// While it exists, LibTorch allocates all model-sized CPU tensors in
  /// `heap_`, so that requests need not copy weights and gradients.
  allocation_route allocation_;
  mutable python_executor_pool pool_;
  mutable std::mutex form_mutex_;
  mutable bool has_learned_form_ = false;
  mutable std::optional<state_dict_form> form_;
};

task_description
describe_executor_task(const task_wire::description& description,
                       const heap_model& start, std::optional<task_gpu> gpu,
                       const scenario& config) {
  parameter_layout layout;
  for (const auto& parameter : description.parameters) {
    auto index = layout.add(parameter.name, parameter.shape,
                            parse_parameter_role(parameter.role));
    for (const auto& alias : parameter.aliases)
      layout.add_alias(alias, index);
  }
  for (const auto& buffer : description.buffers)
    layout.add_buffer({.name = buffer.name,
                       .shape = buffer.shape,
                       .policy = buffer.is_local ? tensor_policy::local
                                                 : tensor_policy::averaged,
                       .is_averageable = buffer.is_averageable});
  layout.add_attributes(description.attribute_numel);
  for (const auto& frozen : description.frozen)
    layout.add_frozen({frozen.name, frozen.shape});
  std::vector<model_part> parts;
  for (const auto& part : description.parts)
    parts.push_back({part.name, part.tensors, part.owners});
  return {
    .layout = with_parameter_roles(std::move(layout), config.parameter_roles),
    .start = {start.weights.tensor.cpu(), start.buffers.tensor.cpu().clone()},
    .is_dynamic = true,
    .is_fork_safe = false,
    .has_whole_set_metrics = description.has_whole_set_metrics,
    .has_custom_step = description.has_custom_step,
    .clips_per_sample = description.clips_per_sample,
    .has_executors = true,
    .is_on_device = description.is_on_device,
    .gpu = gpu,
    .parts = std::move(parts)};
}

/// Converts to Python's dialect of JSON, which has Infinity and NaN.
std::string inline_table_to_json(const std::string& text) {
  auto document = toml::parse("x = " + text);
  std::ostringstream result;
  result << toml::json_formatter{document.at("x"),
                                 toml::format_flags::allow_unicode_strings};
  return result.str();
}

python_executor_config task_executor_config(const scenario& scenario,
                                            bool has_other_seed) {
  auto servers = scenario.protocol.factory()->servers();
  auto splits_optimizer = servers.servers > 1 || scenario.tensors != "{}";
  task_wire::holdout_checks holdouts;
  if (!scenario.splits_by_run()) // a stored run must open
    holdouts
      = {.takes_validation = scenario.validation > 0 || scenario.folds > 0,
         .takes_tests = scenario.client_holdout > 0,
         .has_other_seed = has_other_seed};
  return {.settings = {.seed = scenario.seed,
                       .nodes = scenario.nodes,
                       .batch_size = scenario.batch_size,
                       .dtype = scenario.dtype,
                       .autocast = scenario.task.autocast,
                       .init_from = scenario.init_from,
                       .entry_point = scenario.task.python,
                       .options = inline_table_to_json(scenario.task.arguments),
                       .node_sizes = scenario.node_sizes,
                       .drop_last = scenario.drop_last,
                       .accumulation_steps = scenario.accumulation_steps,
                       .privacy_level = scenario.privacy.level,
                       .noises_uploads = scenario.privacy.noise_at == "clients",
                       .hides_failures = scenario.clock == "real",
                       .splits_optimizer = splits_optimizer,
                       .is_federated = servers.rounds.has_value(),
                       .saves_frozen = scenario.checkpoint_tensors == "all",
                       .device_slot = own_device_share().slot(0),
                       .holdouts = holdouts},
          .heap = std::make_shared<shared_heap>(),
          .sources = scenario.sources,
          .timeout = scenario.task.timeout};
}

} // namespace

loaded_task start_python_task(const scenario& scenario, bool has_other_seed) {
  // The first executor describes the task and provides the initial model.
  auto config = task_executor_config(scenario, has_other_seed);
  std::unique_ptr<python_executor> first;
  heap_model start;
  retry_on_executor_exit([&] {
    first = std::make_unique<python_executor>(config, /*may_embed=*/true);
    start = first->fetch_model();
  });
  auto description = first->description();
  auto has_unchecked_split = first->loaded().has_unchecked_split;
  std::optional<task_gpu> gpu;
  if (first->is_embedded())
    gpu = {c10::Device{first->loaded().device}, first->loaded().free_bytes};
  auto model = std::make_shared<python_task>(
    describe_executor_task(description, start, gpu, scenario),
    std::move(config), std::move(first));
  loaded_task result{model, {}, description.dtype == at::kDouble};
  std::shared_ptr<python_executor_pool> pool{model, &model->pool()};
  result.optimizers = python_optimizers(pool);
  result.has_unchecked_split = has_unchecked_split;
  if (const auto& own = description.privacy)
    result.privacy = {own->noise_multiplier, own->clip_norm,
                      own->target_epsilon, own->delta};
  // The samples stay in Python, so the datasets hold only their metadata.
  auto& data = result.data;
  data.warnings = description.warnings;
  data.train = std::make_shared<remote_dataset>(
    description, "train",
    fmt::format("or the code or initial model of {}", scenario.task.python),
    pool, /*has_private_samples=*/!scenario.node_sizes.empty());
  if (description.test)
    data.test = std::make_shared<remote_dataset>(description, "test",
                                                 scenario.task.python);
  if (const auto& own = description.validation)
    result.validation = {std::make_shared<remote_dataset>(
                           description, "validation", scenario.task.python),
                         own->node_sizes};
  // If the run will evaluate, find errors in that code before training.
  if (description.test || description.validation || scenario.validation > 0
      || scenario.folds > 0 || scenario.client_holdout > 0)
    model->try_evaluation(description.test         ? "test"
                          : description.validation ? "validation"
                                                   : "train",
                          scenario, result);
  data.node_sizes = description.train.node_sizes;
  if (!description.test)
    return result;
  // If each node has its own test set, record the owner of each test sample.
  for (int64_t size : description.test->node_sizes) {
    auto& [ids, train, test] = data.clients;
    test.insert(test.end(), static_cast<size_t>(size), std::ssize(ids));
    ids.push_back(std::to_string(ids.size()));
  }
  return result;
}

} // namespace caps
