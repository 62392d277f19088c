#include "runtime/bridge/python_task.hpp"

#include "runtime/bridge/python_optimizer.hpp"
#include "runtime/bridge/python_training.hpp"
#include "runtime/bridge/remote_dataset.hpp"
#include "runtime/bridge/worker_pool.hpp"
#include "runtime/scenario/parameter_roles.hpp"

#include <ATen/ops/tensor.h>

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <sstream>
#include <utility>

namespace caps {

namespace {

/// Refers to samples by index, since only the workers have them.
worker_message batch_request(const dataset& data,
                             std::span<const int64_t> samples, uint64_t seed) {
  worker_message result;
  result.fields["seed"] = seed;
  result.fields["split"] = dynamic_cast<const remote_dataset&>(data).split();
  result.fields["samples"] = samples;
  return result;
}

std::vector<int64_t> integers_of(const at::Tensor& x) {
  return {x.data_ptr<int64_t>(), x.data_ptr<int64_t>() + x.numel()};
}

class python_task final : public task {
public:
  python_task(task_description description, python_worker_config config,
              std::unique_ptr<python_worker> first)
    : task(std::move(description)), pool_(std::move(config), std::move(first)) {
  }

  void reserve(size_t threads) const override { pool_.reserve(threads); }

  gradient_summary gradient(gradient_tensors& tensors,
                            const gradient_request& request) const override {
    return step_gradient(tensors, {.batches = {request}});
  }

  gradient_summary step_gradient(gradient_tensors& tensors,
                                 const step_request& request) const override {
    return compute_in_worker(pool_, tensors, request);
  }

  void train(gradient_tensors& tensors,
             const training_request& request) const override {
    train_in_worker(pool_, describe(), tensors, request);
  }

  evaluation_sum evaluate(const at::Tensor& weights, const at::Tensor& buffers,
                          const dataset& data, std::span<const int64_t> samples,
                          int64_t /*top*/) const override {
    if (samples.empty())
      return {};
    auto message
      = batch_request(data, samples, static_cast<uint64_t>(samples.front()));
    auto reply = query("evaluate", weights, buffers, message);
    const auto* values = reply.tensor("values").data_ptr<double>();
    auto result = read_scores<evaluation_sum>(reply.fields, values);
    reply.fields.at("count").get_to(result.count);
    return result;
  }

  named_metrics whole_set_metrics(const at::Tensor& weights,
                                  const at::Tensor& buffers,
                                  const dataset& data,
                                  std::span<const int64_t> samples,
                                  int64_t batch_size) const override {
    named_metrics result;
    if (!describe().has_whole_set_metrics)
      return result;
    worker_message request;
    request.fields
      = {{"split", dynamic_cast<const remote_dataset&>(data).split()},
         {"batches", evaluation_chunks(samples, batch_size)}};
    pool_.run("whole_set_metrics", [&](python_worker& worker) {
      worker.assign(weights, buffers);
      auto reply = worker.call("whole_set_metrics", request,
                               1 + std::ssize(samples) / batch_size);
      const auto* value = reply.tensor("values").data_ptr<double>();
      for (const auto& name : reply.fields.at("metrics"))
        result[name.get<std::string>()] = *value++;
    });
    return result;
  }

  model_prediction predict(const at::Tensor&, const at::Tensor&,
                           const batch&) const override {
    throw input_error("the outputs of a Python task cannot be displayed");
  }

  tensor_file state_dict(const at::Tensor& weights,
                         const at::Tensor& buffers) const override {
    auto reply = query("state_dict", weights, buffers, {});
    tensor_file result{std::move(reply.tensors), {}};
    reply.fields.get_to(result.metadata);
    return result;
  }

  void load_state_dict(const tensor_file& contents, const std::string& origin,
                       const at::Tensor& weights,
                       const at::Tensor& buffers) const override {
    pool_.run("load_state_dict", [&](python_worker& worker) {
      // Non-persistent buffers are not in the file.
      worker.assign(describe().start.weights, describe().start.buffers);
      worker.call("load_state_dict",
                  {{{"origin", origin}, {"metadata", contents.metadata}},
                   contents.tensors});
      weights.copy_(worker.weights());
      buffers.copy_(worker.buffers());
    });
  }

  /// Evaluates a few samples with the initial weights, and adds the metrics'
  /// directions and the warnings about them to `loaded`.
  void try_evaluation(const std::string& split, int64_t batch_size,
                      loaded_task& loaded) const {
    worker_message request;
    request.fields = {{"split", split}, {"batch_size", batch_size}};
    const auto& start = describe().start;
    pool_.run("try_evaluation", [&](python_worker& worker) {
      constexpr int64_t max_batches = 32; // task.timeout applies to each
      worker.assign(start.weights, start.buffers);
      auto reply = worker.call("try_evaluation", request, max_batches);
      reply.fields.at("higher_is_better").get_to(loaded.higher_is_better);
      for (const auto& text : reply.fields.at("warnings"))
        loaded.data.warnings.push_back(text);
    });
  }

  /// Implements `dataset::load_node`. Other workers load the node on first use.
  node_data_summary load_node(int64_t node) const {
    node_data_summary result;
    pool_.run("load_node", [&](python_worker& worker) {
      worker_message request;
      request.fields["node"] = node;
      auto reply = worker.call("load_node", request);
      reply.fields.at("digest").get_to(result.digest);
      reply.fields.at("warnings").get_to(result.warnings);
      reply.fields.at("is_stream").get_to(result.is_stream);
    });
    return result;
  }

  /// A `worker_runner` for the task's optimizers.
  void run_optimizer(at::TensorList vectors,
                     const std::function<void(python_worker&)>& job) const {
    pool_.run("optimizer", pool_.device_affinity(vectors), job);
  }

  /// Implements `dataset::batches`.
  batch_list batches(int64_t node, std::span<const int64_t> samples,
                     int64_t pass) const {
    worker_message request{
      {{"node", node}, {"epoch", pass}},
      {{"shard", at::tensor(at::IntArrayRef{samples.data(), samples.size()})}}};
    worker_message reply;
    pool_.run("batches", node, [&](python_worker& worker) {
      reply = worker.call("batches", request);
    });
    return {integers_of(reply.tensor("samples")),
            integers_of(reply.tensor("ends"))};
  }

private:
  /// Calls a method that only reads the shared vectors.
  worker_message query(const std::string& method, const at::Tensor& weights,
                       const at::Tensor& buffers,
                       const worker_message& request) const {
    worker_message reply;
    pool_.run(method, [&](python_worker& worker) {
      worker.assign(weights, buffers);
      reply = worker.call(method, request);
    });
    return reply;
  }

  mutable python_worker_pool pool_;
};

task_description describe_worker_task(const python_worker& worker,
                                      const scenario& config) {
  const auto& fields = worker.description().fields;
  parameter_layout layout;
  for (const auto& x : fields.at("parameters")) {
    auto index
      = layout.add(x.at("name"), x.at("shape"),
                   parse_parameter_role(x.at("role").get<std::string>()));
    for (const auto& alias : x.at("aliases"))
      layout.add_alias(alias, index);
  }
  for (const auto& x : fields.at("buffers"))
    layout.add_buffer({.name = x.at("name"),
                       .shape = x.at("shape"),
                       .policy = x.at("is_local") ? tensor_policy::local
                                                  : tensor_policy::averaged,
                       .is_averageable = x.at("is_averageable")});
  for (const auto& x : fields.at("frozen"))
    layout.add_frozen({x.at("name"), x.at("shape")});
  return {.layout
          = with_parameter_roles(std::move(layout), config.parameter_roles),
          .start = {worker.weights().clone(), worker.buffers().clone()},
          .is_dynamic = true,
          .is_fork_safe = false,
          .has_whole_set_metrics = fields.at("has_whole_set_metrics"),
          .has_custom_step = fields.at("has_custom_step"),
          .clips_per_sample = fields.at("clips_per_sample"),
          .has_workers = true};
}

loaded_task adopt_worker(const scenario& scenario,
                         std::unique_ptr<python_worker> first,
                         python_worker_config config) {
  dataset_pair data;
  for (const auto& text : first->description().fields.at("warnings"))
    data.warnings.push_back(text);
  auto description = describe_worker_task(*first, scenario);
  auto needs_float64 = first->weights().scalar_type() == at::kDouble;
  return {std::make_shared<python_task>(std::move(description),
                                        std::move(config), std::move(first)),
          std::move(data), needs_float64};
}

/// Converts to Python's dialect of JSON, which has Infinity and NaN.
std::string inline_table_to_json(const std::string& text) {
  auto document = toml::parse("x = " + text);
  std::ostringstream result;
  result << toml::json_formatter{document.at("x"),
                                 toml::format_flags::allow_unicode_strings};
  return result.str();
}

python_worker_config task_worker_config(const scenario& scenario) {
  auto servers = scenario.protocol.factory()->servers();
  auto splits_optimizer = servers.servers > 1 || scenario.tensors != "{}";
  return {.settings
          = {{"entry_point", scenario.task.python},
             {"options", inline_table_to_json(scenario.task.arguments)},
             {"seed", scenario.seed},
             {"nodes", scenario.nodes},
             {"node_sizes", scenario.node_sizes},
             {"batch_size", scenario.batch_size},
             {"drop_last", scenario.drop_last},
             {"accumulation_steps", scenario.accumulation_steps},
             {"splits_optimizer", splits_optimizer},
             {"is_federated", servers.rounds.has_value()},
             {"dtype", scenario.dtype},
             {"autocast", scenario.task.autocast},
             {"init_from", scenario.init_from},
             {"privacy_level", scenario.privacy.level},
             {"noises_uploads", scenario.privacy.noise_at == "clients"},
             {"saves_frozen", scenario.checkpoint_tensors == "all"}},
          .sources = scenario.sources,
          .timeout = scenario.task.timeout};
}

} // namespace

loaded_task start_python_task(const scenario& scenario) {
  auto config = task_worker_config(scenario);
  auto first = start_python_worker(config);
  auto description = first->description();
  auto result = adopt_worker(scenario, std::move(first), std::move(config));
  auto model = std::static_pointer_cast<const python_task>(result.model);
  result.optimizers = python_optimizers(
    description, std::bind_front(&python_task::run_optimizer, model));
  if (const auto& own = description.fields.at("privacy"); !own.is_null())
    result.privacy = {own.at("noise_multiplier"), own.at("clip_norm")};
  remote_dataset::requests requests;
  requests.batches = std::bind_front(&python_task::batches, model);
  if (!scenario.node_sizes.empty())
    requests.load_node = std::bind_front(&python_task::load_node, model);
  auto& data = result.data;
  data.train = std::make_shared<remote_dataset>(
    description, "train",
    fmt::format("or the code or initial model of {}", scenario.task.python),
    std::move(requests));
  if (description.fields.contains("test"))
    data.test = std::make_shared<remote_dataset>(description, "test",
                                                 scenario.task.python);
  if (data.test != nullptr || scenario.validation > 0 || scenario.folds > 0
      || scenario.client_holdout > 0)
    model->try_evaluation(data.test != nullptr ? "test" : "train",
                          scenario.evaluation_batch_size, result);
  description.fields.at("node_sizes").get_to(data.node_sizes);
  for (int64_t size : description.fields.at("test_node_sizes")) {
    auto& [ids, train, test] = data.clients;
    test.insert(test.end(), static_cast<size_t>(size), std::ssize(ids));
    ids.push_back(std::to_string(ids.size()));
  }
  return result;
}

} // namespace caps
