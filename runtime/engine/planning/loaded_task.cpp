// Loads the task of a scenario: a built-in model and dataset, or a Python task.
// Then applies `model.tensors`, which can freeze tensors or keep them on their
// node.

#include "runtime/engine/planning/loaded_task.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"
#include "models/data/private_data.hpp"
#include "models/io/safetensors.hpp"
#include "models/io/weights.hpp"
#include "models/tensor/memory.hpp"
#include "models/training/native_task.hpp"
#include "runtime/bridge/tasks/python_task.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/validation_split.hpp"
#include "runtime/engine/planning/weights_split.hpp"
#include "runtime/scenario/parameter_roles.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/tensor_policies.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <utility>

namespace caps {

namespace {

/// Reads the weights of `model.init_from` for a built-in model. Returns
/// undefined tensors if that key is not set, or if the file omits the frozen
/// parameters; `load_task` loads such a file later.
preset_weights load_initial_weights(const scenario& scenario,
                                    const parameter_layout& layout) {
  if (scenario.init_from.empty())
    return {};
  auto bytes = read_pinned_file(scenario.init_from, scenario.init_from_digest,
                                "a safetensors checkpoint");
  if (is_torch_archive(scenario.init_from))
    throw data_error(fmt::format(
      "{}: is a zip archive, but built-in models read only safetensors; for "
      "a .pt file, write a Python task and set task.python",
      scenario.init_from));
  if (omits_frozen_parameters(scenario.init_from))
    return {};
  auto type = scenario.dtype == "float64" ? at::kDouble : at::kFloat;
  preset_weights result{at::zeros({layout.numel()}, type),
                        at::zeros({layout.buffer_numel()}, at::kDouble)};
  import_weights(
    layout,
    from_safetensors(bytes, scenario.init_from, checksums::verified_if_present),
    scenario.init_from, result.weights, result.buffers);
  return result;
}

/// Whether there is an image file among the first entries below `folder`.
bool has_image_files(const std::string& folder) {
  constexpr int entries_max = 100;
  auto lower = [](unsigned char c) { return std::tolower(c); };
  std::error_code failure;
  std::filesystem::recursive_directory_iterator entry{folder, failure};
  for (int i = 0;
       i < entries_max && !failure && entry != std::filesystem::end(entry);
       ++i, entry.increment(failure))
    for (std::string_view suffix : {".jpg", ".jpeg", ".png", ".bmp", ".webp"})
      if (std::ranges::equal(entry->path().extension().string(), suffix, {},
                             lower))
        return true;
  return false;
}

dataset_pair read_scenario_data(const scenario& scenario,
                                const data_source& source) {
  // With `data.node_path`, each node has its own files, which are loaded later
  // by the process that runs it.
  if (!scenario.node_path.empty())
    return load_private_data(scenario.data.factory(),
                             {scenario.node_path, scenario.nodes,
                              scenario.node_sizes, scenario.data_schema},
                             source);
  try {
    return scenario.data.factory()->make(source);
  } catch (const data_error& e) {
    if (!has_image_files(source.path))
      throw;
    throw data_error(fmt::format(
      "{}; to train on the image files in data.path, write a Python task and "
      "set task.python",
      e.what()));
  }
}

/// Loads [data] with the preprocessing of the initial weights, if any.
dataset_pair load_scenario_data(const scenario& scenario,
                                const source_map& locations) {
  return locations.locate("data", [&] {
    std::error_code unknown; // a missing file is reported with the model
    auto saved = std::filesystem::is_regular_file(scenario.init_from, unknown)
                   ? saved_preprocessing(scenario.init_from)
                   : nullptr;
    data_source source{
      scenario.data_path,
      scenario.data.factory()->reads_files()
        ? scenario.held_out_seed()
        : static_cast<uint64_t>(scenario.seed),
      std::move(saved),
      [&](int64_t size) { return validation_split(scenario, size).train; },
      scenario.dtype == "float64" ? at::kDouble : at::kFloat};
    auto data = read_scenario_data(scenario, source);
    check_split_of_weights(scenario, source, data);
    return data;
  });
}

/// Builds a built-in model. An error lists the keys of [model] that the
/// scenario sets, because the failing layer does not know which of them gave it
/// its size.
std::shared_ptr<const net> make_net(const scenario& scenario,
                                    const data_shape& shape,
                                    const source_map& locations) {
  try {
    auto result = scenario.model.factory()->make(shape);
    auto numel = result->layout().numel();
    require_memory(sizeof(float) * static_cast<double>(numel),
                   fmt::format("model: {} parameters", numel));
    return result;
  } catch (const input_error& e) {
    auto keys = locations.changed_in("model");
    std::erase(keys, "model.name");
    if (keys.empty())
      throw;
    throw input_error(
      fmt::format("{} (the scenario sets {})", e.what(), join(keys)));
  }
}

loaded_task load_native_task(const scenario& scenario,
                             const source_map& locations) {
  auto data = load_scenario_data(scenario, locations);
  auto model = locations.locate("model", [&] {
    auto shape = data.train->shape();
    return with_loss(make_net(scenario, shape, locations), scenario.loss,
                     shape);
  });
  auto start = locations.locate("model.init_from", [&] {
    return load_initial_weights(scenario, model->layout());
  });
  auto layout = locations.locate("model.parameter_roles", [&] {
    return with_parameter_roles(model->layout(), scenario.parameter_roles);
  });
  return {
    make_native_task(std::move(model), std::move(start), std::move(layout)),
    std::move(data)};
}

loaded_task load_whole_task(const scenario& scenario,
                            const source_map& locations) {
  if (scenario.task.python.empty())
    return load_native_task(scenario, locations);
  // Python loads the initial weights of a task, but their digest and checksums
  // are verified here first.
  if (!scenario.init_from.empty())
    locations.locate("model.init_from", [&] {
      read_pinned_file(scenario.init_from, scenario.init_from_digest,
                       "a state dictionary, such as adapter_model.safetensors");
      if (!is_torch_archive(scenario.init_from))
        verify_safetensors(scenario.init_from, checksums::verified_if_present);
    });
  auto result = locations.locate("task.python", [&] {
    if (auto file = entry_point_file(scenario.task.python); !file.empty())
      scenario.sources->check(file, scenario.task.digest, "a Python file");
    return start_python_task(scenario, scenario.seed != scenario.split_seed
                                         || continues_other_seed(scenario));
  });
  if (result.has_unchecked_split)
    locations.locate("model.init_from", [&] {
      check_task_split_of_weights(scenario, result.data);
    });
  return result;
}

/// Returns the initial parameters that all nodes have with `model.shared_init`.
/// Frozen parameters take these values even without that key.
at::Tensor common_weights(const scenario& scenario, const task& model) {
  if (const auto& preset = model.describe().start.weights; preset.defined())
    return preset;
  auto type = scenario.dtype == "float64" ? at::kDouble : at::kFloat;
  auto weights = at::zeros({model.layout().numel()}, type);
  auto seed = derive_seed(static_cast<uint64_t>(scenario.seed), no_node,
                          "initial parameters");
  model.initialize(scenario.initialization == "he"
                     ? initialization::he
                     : initialization::uniform_fan_in,
                   at::detail::createCPUGenerator(seed), weights,
                   at::zeros({model.layout().buffer_numel()}, type));
  return weights;
}

} // namespace

loaded_task load_task(const scenario& scenario, const source_map& locations) {
  check_private_data_keys(scenario, locations);
  auto result = load_whole_task(scenario, locations);
  // Apply `model.tensors`. A checkpoint without the frozen parameters is loaded
  // last, once it is known which parameters are frozen.
  auto saved_start
    = omits_frozen_parameters(scenario.init_from) ? scenario.init_from : "";
  if (scenario.tensors == "{}" && saved_start.empty())
    return result;
  auto policies = locations.locate("model.tensors", [&] {
    return resolve_tensor_policies(result.model->layout(), scenario.tensors);
  });
  if (!std::ranges::contains(policies.parameters, tensor_policy::shared)
      && scenario.protocol.factory()->needs_shared_parameters())
    locations.fail_at("model.tensors",
                      "model.tensors leaves no shared parameter, so the nodes "
                      "have nothing to train together; narrow the patterns, or "
                      "use a protocol whose needs_shared_parameters is false");
  auto freezes
    = std::ranges::contains(policies.parameters, tensor_policy::frozen);
  if (freezes && result.model->describe().clips_per_sample)
    locations.refuse(
      "model.tensors",
      "DP-SGD would include the gradients of the frozen parameters in the norm "
      "that it clips; use requires_grad_(False) in the task");
  if (freezes && result.model->describe().has_custom_step)
    locations.refuse("model.tensors",
                     "cannot freeze parameters that Task.step updates itself; "
                     "use requires_grad_(False) in the task");
  policies.saves_frozen = scenario.checkpoint_tensors == "all";
  auto weights = common_weights(scenario, *result.model);
  result.model = locations.locate("model.init_from", [&] {
    return make_policy_task(result.model, policies, weights, saved_start);
  });
  return result;
}

} // namespace caps
