// Turns the table [target] into the tensor shapes and FLOPs from which the
// simulator predicts a large model's costs. That model, the target, is never
// allocated; the run trains a small proxy model. A target given as a Hugging
// Face config or a Python function is inspected once, in Python.

#include "runtime/scenario/target_reader.hpp"

#include "messages/base/parse_number.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/scenario/protocol_parts.hpp"

#include <boost/algorithm/string.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <mutex>
#include <utility>

namespace caps {

namespace {

/// Marks the shape of a tensor that is neither trained nor sent.
constexpr std::string_view frozen_prefix = "frozen ";

/// Adds a tensor such as "embedding 32000x4096" or "4096".
void add_target_tensor(parameter_layout& layout, const std::string& text) {
  auto space = text.find(' ');
  auto has_role = space != text.npos;
  std::vector<std::string> extents;
  boost::split(extents, text.substr(has_role ? space + 1 : 0),
               boost::is_any_of("x"));
  std::vector<int64_t> shape;
  double numel = 1;
  for (const auto& digits : extents) {
    auto extent = parse_number<int64_t>(digits).value_or(0);
    if (extent < 1)
      throw input_error(
        fmt::format("target.shapes: expected a shape such as \"4096x1024\" or "
                    "\"embedding 32000x4096\", found '{}'",
                    text));
    shape.push_back(extent);
    numel *= static_cast<double>(extent);
  }
  if (static_cast<double>(layout.numel()) + numel > target_parameters_max)
    throw input_error(fmt::format("target.shapes: more than {:g} parameters",
                                  target_parameters_max));
  auto role = has_role           ? parse_parameter_role(text.substr(0, space))
              : shape.size() > 1 ? parameter_role::matrix
                                 : parameter_role::bias;
  layout.add(std::to_string(layout.entries().size()), std::move(shape), role);
}

/// Divides `numel` into a few hundred square matrices, as in a transformer.
/// Their sides are powers of two, which suits chunked compressors.
parameter_layout layout_of_count(int64_t numel) {
  constexpr int64_t matrices_min = 256;
  constexpr int64_t side_min = 64;
  parameter_layout result;
  auto add = [&](std::vector<int64_t> shape) {
    result.add(std::to_string(result.entries().size()), std::move(shape),
               parameter_role::matrix);
  };
  auto side = static_cast<int64_t>(std::bit_floor(static_cast<uint64_t>(
    std::sqrt(static_cast<double>(numel / matrices_min)))));
  // Fill the rest with ever smaller matrices and a final vector, so that the
  // total is exactly `numel`.
  for (side = std::max(side, side_min); side >= side_min; side /= 2)
    while (numel - result.numel() >= side * side)
      add({side, side});
  if (result.numel() < numel)
    add({numel - result.numel()});
  return result;
}

/// Asks _target.py for a model's name, shapes and FLOPs. Answers are cached,
/// because a process may read the same scenario many times.
nlohmann::json inspect_in_python(const std::vector<std::string>& arguments) {
  static std::mutex mutex;
  static std::map<std::vector<std::string>, std::string> answers;
  std::scoped_lock lock{mutex};
  auto& text = answers[arguments];
  try {
    if (text.empty())
      text = run_python_command("describe-target", arguments);
    return nlohmann::json::parse(text);
  } catch (const std::exception& e) {
    throw input_error(
      fmt::format("target.{}: {}", arguments.front(), e.what()));
  }
}

/// Whether a node's step time follows from the target's FLOPs.
bool charges_target_flops(const scenario& scenario) {
  auto charges = [](const compute_model& node) {
    return node.total_tflops() > 0 && node.flops == 0;
  };
  return charges(scenario.compute)
         || std::ranges::any_of(scenario.node_overrides, charges,
                                &node_override::compute);
}

/// Replaces `key`, "config" or "python", by what Python finds in the model.
void inspect_target(const std::string& key, loaded_scenario& loaded) {
  constexpr int64_t short_sequence = 4;
  auto& target = loaded.scenario.target;
  auto has_length = target.sequence_length > 0;
  // Count FLOPs only if they are needed, because that requires a forward and a
  // backward pass, which not every model supports on the meta device.
  auto counts = target.flops_per_token == 0
                && (has_length || charges_target_flops(loaded.scenario));
  std::vector arguments{
    key, std::exchange(key == "config" ? target.config : target.python, {})};
  if (counts)
    arguments.push_back(
      std::to_string(has_length ? target.sequence_length : short_sequence));
  auto model = inspect_in_python(arguments);
  if (target.name.empty())
    model.at("name").get_to(target.name);
  model.at("shapes").get_to(target.shapes);
  if (counts)
    model.at("flops_per_token").get_to(target.flops_per_token);
  if (counts && !has_length)
    loaded.locations.note(
      "target." + key,
      "the FLOPs of attention are left out; set target.sequence_length");
}

/// Returns a sentence on the source of the step time, if that is the target.
std::string flops_note(const scenario& scenario) {
  const auto& target = scenario.target;
  if (!charges_target_flops(scenario))
    return {};
  if (target.flops_per_token == 0)
    return "A token is assumed to take 6 FLOPs per parameter, which omits "
           "attention and counts all experts. ";
  return fmt::format("A token takes {:.4g} GFLOP. ",
                     target.flops_per_token / 1e9);
}

/// Returns the one key that describes the model.
std::string describing_key(const target_options& target) {
  std::vector<std::string> keys;
  for (auto [key, is_set] : {std::pair{"parameters", target.parameters > 0},
                             {"config", !target.config.empty()},
                             {"python", !target.python.empty()},
                             {"shapes", !target.shapes.empty()}})
    if (is_set)
      keys.emplace_back(key);
  if (keys.size() > 1)
    throw input_error(
      fmt::format("target: {} each describe the model; keep only one",
                  fmt::join(keys, " and ")));
  return keys.front();
}

std::string parameter_count_text(int64_t count) {
  auto value = static_cast<double>(count);
  for (auto [unit, suffix] : {std::pair{1e12, "T"}, {1e9, "B"}, {1e6, "M"}})
    if (value >= unit)
      return fmt::format("{:.4g} {}", value / unit, suffix);
  return std::to_string(count);
}

} // namespace

void resolve_target(loaded_scenario& loaded) {
  auto& target = loaded.scenario.target;
  if (!target.is_set())
    return;
  const auto& locations = loaded.locations;
  auto key = locations.locate("target", [&] { return describing_key(target); });
  locations.locate("target." + key, [&] {
    if (key == "config" || key == "python")
      inspect_target(key, loaded);
    make_target(target); // validates the shapes
    frozen_parameters(target);
  });
  if (target.sequence_length > 0 && target.flops_per_token == 0)
    locations.refuse(
      "target.sequence_length",
      fmt::format(
        "FLOPs cannot be counted from target.{}; describe the model by "
        "target.config or target.python, or set target.flops_per_token instead",
        key));
}

target_model make_target(const target_options& options) {
  if (options.parameters != std::floor(options.parameters))
    throw input_error(fmt::format("target.parameters: expected a whole number "
                                  "such as 1.5e9, found {}",
                                  options.parameters));
  target_model result{
    .layout = layout_of_count(static_cast<int64_t>(options.parameters)),
    .has_shapes = !options.shapes.empty(),
    .element_bytes = options.dtype == "float64"   ? 8
                     : options.dtype == "float32" ? 4
                                                  : 2,
    .tokens_per_step = options.tokens_per_step};
  for (const auto& shape : options.shapes)
    if (!shape.starts_with(frozen_prefix))
      add_target_tensor(result.layout, shape);
  if (result.layout.numel() == 0)
    throw input_error("target.shapes: all tensors are frozen; list the "
                      "trainable ones too");
  return result;
}

int64_t frozen_parameters(const target_options& options) {
  parameter_layout frozen;
  for (const auto& shape : options.shapes)
    if (shape.starts_with(frozen_prefix))
      add_target_tensor(frozen, shape.substr(frozen_prefix.size()));
  return frozen.numel();
}

std::string projection_note(const scenario& scenario) {
  const auto& options = scenario.target;
  if (!options.is_set())
    return {};
  return fmt::format(
    "Times and traffic are projected to {} with {} parameters in {}, with {} "
    "host costs. {}{}{}",
    options.name.empty() ? "a target model" : options.name,
    parameter_count_text(make_target(options).layout.numel()), options.dtype,
    scenario.network.costs.name(), flops_note(scenario),
    parts_of(scenario).compression.compresses
      ? "The metric bytes_saved is the proxy's. "
      : "",
    options.timing_only
      ? "No gradients are computed, so the run says nothing about convergence."
      : "Convergence is that of the proxy model, not of the target.");
}

} // namespace caps
