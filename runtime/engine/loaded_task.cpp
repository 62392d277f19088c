#include "runtime/engine/loaded_task.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"
#include "models/data/private_data.hpp"
#include "models/io/weights.hpp"
#include "models/nets/torchscript.hpp"
#include "models/training/native_task.hpp"
#include "runtime/bridge/python_task.hpp"
#include "runtime/engine/data_metadata.hpp"
#include "runtime/engine/node_data.hpp"
#include "runtime/scenario/parameter_roles.hpp"

#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <filesystem>
#include <utility>

namespace caps {

namespace {

/// Returns undefined tensors if `model.init_from` is not set.
preset_weights load_initial_weights(const scenario& x,
                                    const parameter_layout& layout) {
  if (x.init_from.empty())
    return {};
  auto bytes = read_pinned_file(x.init_from, x.init_from_digest,
                                "a safetensors checkpoint");
  auto type = x.dtype == "float64" ? at::kDouble : at::kFloat;
  preset_weights result{at::zeros({layout.numel()}, type),
                        at::zeros({layout.buffer_numel()}, at::kDouble)};
  import_weights(
    layout,
    from_safetensors(bytes, x.init_from, checksums::verified_if_present),
    x.init_from, result.weights, result.buffers);
  return result;
}

/// Loads [data] with the preprocessing of the initial weights, if any.
dataset_pair load_scenario_data(const scenario& x, const source_map& places) {
  return places.locate("data", [&] {
    std::error_code unknown; // a missing file is reported with the model
    auto saved = std::filesystem::is_regular_file(x.init_from, unknown)
                   ? saved_preprocessing(x.init_from)
                   : nullptr;
    data_source source{
      x.data_path, static_cast<uint64_t>(x.seed), std::move(saved),
      [&](int64_t size) { return validation_split(x, size).train; }};
    if (x.node_path.empty())
      return x.data.factory()->make(source);
    return load_private_data(
      x.data.factory(), {x.node_path, x.nodes, x.node_sizes, x.data_schema},
      source);
  });
}

loaded_task load_native_task(const scenario& x, const source_map& places) {
  auto data = load_scenario_data(x, places);
  auto model = places.locate("model", [&] {
    auto shape = data.train->shape();
    return with_loss(x.model.factory()->make(shape), x.loss, shape);
  });
  auto start = places.locate("model.init_from", [&] {
    return load_initial_weights(x, model->layout());
  });
  auto layout = places.locate("model.parameter_roles", [&] {
    return with_parameter_roles(model->layout(), x.parameter_roles);
  });
  return {
    make_native_task(std::move(model), std::move(start), std::move(layout)),
    std::move(data)};
}

const torchscript_options* torchscript_of(const scenario& x) {
  return dynamic_cast<const torchscript_options*>(x.model.factory().get());
}

loaded_task load_torchscript_task(const scenario& x, const source_map& places) {
  const auto& script = *torchscript_of(x);
  auto data = load_scenario_data(x, places);
  return places.locate("model", [&] {
    constexpr auto expected = "a module saved by torch.jit.save";
    if (script.file.empty())
      throw input_error(
        fmt::format("model.file: is not set, expected {}", expected));
    read_pinned_file(script.file, script.digest, expected);
    return start_torchscript_task(x, script, std::move(data));
  });
}

} // namespace

held_out validation_split(const scenario& x, int64_t size) {
  random_stream stream{static_cast<uint64_t>(x.seed), no_node, "validation"};
  return x.folds > 0 ? hold_out_fold(size, x.folds, x.fold, stream)
                     : hold_out(size, x.validation, stream);
}

bool uses_python(const scenario& x) {
  return !x.task.python.empty() || torchscript_of(x) != nullptr;
}

loaded_task load_task(const scenario& x, const source_map& places) {
  check_private_data_keys(x, places);
  if (!uses_python(x))
    return load_native_task(x, places);
  if (!x.init_from.empty())
    places.locate("model.init_from", [&] {
      read_pinned_file(x.init_from, x.init_from_digest, "a state dictionary");
      if (!is_torch_archive(x.init_from))
        verify_safetensors(x.init_from, checksums::verified_if_present);
    });
  if (x.task.python.empty())
    return load_torchscript_task(x, places);
  return places.locate("task.python", [&] {
    if (auto file = entry_point_file(x.task.python); !file.empty())
      read_pinned_file(file, x.task.digest, "a Python file");
    return start_python_task(x);
  });
}

} // namespace caps
