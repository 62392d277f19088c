#include "runtime/scenario/target_reader.hpp"

#include "runtime/os/python_command.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <boost/algorithm/string.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bit>
#include <charconv>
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
    auto end = digits.data() + digits.size();
    auto& extent = shape.emplace_back(0);
    if (std::from_chars(digits.data(), end, extent).ptr != end || extent < 1)
      throw input_error(
        fmt::format("target.shapes: expected a shape such as \"4096x1024\" or "
                    "\"embedding 32000x4096\", found '{}'",
                    text));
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
  for (side = std::max(side, side_min); side >= side_min; side /= 2)
    while (numel - result.numel() >= side * side)
      add({side, side});
  if (result.numel() < numel)
    add({numel - result.numel()});
  return result;
}

/// Returns the name of the model's class, and then its shapes. A process asks
/// Python once, although it may read a scenario many times.
std::vector<std::string> inspect_in_python(const std::string& key,
                                           const std::string& source) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, std::string>, std::string> answers;
  std::scoped_lock lock{mutex};
  auto& text = answers[{key, source}];
  try {
    if (text.empty())
      text = run_python_command("target-shapes", {key, source});
  } catch (const error& e) {
    throw input_error(fmt::format("target.{}: {}", key, e.what()));
  }
  std::vector<std::string> lines;
  boost::split(lines, boost::trim_copy(text), boost::is_any_of("\n"));
  return lines;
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
    if (key == "config" || key == "python") {
      auto& source = key == "config" ? target.config : target.python;
      auto lines = inspect_in_python(key, std::exchange(source, {}));
      if (target.name.empty())
        target.name = lines.front();
      target.shapes.assign(lines.begin() + 1, lines.end());
    }
    make_target(target); // validates the shapes
    frozen_parameters(target);
  });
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

std::string projection_note(const target_options& options) {
  if (!options.is_set())
    return {};
  return fmt::format(
    "Times and traffic are projected to {} with {} parameters in {}. {}",
    options.name.empty() ? "a target model" : options.name,
    parameter_count_text(make_target(options).layout.numel()), options.dtype,
    options.timing_only
      ? "No gradients are computed, so the run says nothing about convergence."
      : "Convergence is that of the proxy model, not of the target.");
}

std::string recorded_projection_note(std::string_view scenario) {
  try {
    auto source = parse_toml(scenario, "scenario");
    const auto* table = source["target"].as_table();
    if (table == nullptr)
      return {};
    source_map unused;
    table_reader reader{*table, "target", "", unused};
    target_options options;
    options.describe(reader);
    return projection_note(options);
  } catch (const input_error&) {
    return {};
  }
}

} // namespace caps
