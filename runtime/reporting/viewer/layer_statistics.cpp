// Computes statistics of each layer of a model, for the viewer. A state's
// `parts` are its named tensors. It is `exact` if it is the state at the
// requested event, and not that of an earlier snapshot. NaN and infinity are
// sent as null.

#include "runtime/reporting/viewer/layer_statistics.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

constexpr size_t bins = 24;

/// Larger layers are not plotted element by element.
constexpr size_t values_max = 65'536;

/// Counts the finite values in equal-width bins over [low, high].
std::array<int64_t, bins> histogram_of(const std::vector<double>& values,
                                       double low, double high) {
  std::array<int64_t, bins> result{};
  auto scale = high > low ? bins / (high - low) : 0;
  for (auto value : values)
    if (std::isfinite(value))
      ++result[std::min(bins - 1, static_cast<size_t>((value - low) * scale))];
  return result;
}

double distance_of(const state_tensor& tensor, const state_tensor& other) {
  if (tensor.name != other.name || tensor.values.size() != other.values.size())
    throw input_error(fmt::format(
      "cannot compare layers '{}' and '{}': they belong to different models",
      tensor.name, other.name));
  double squares = 0;
  for (size_t i = 0; i < tensor.values.size(); ++i)
    squares += (tensor.values[i] - other.values[i])
               * (tensor.values[i] - other.values[i]);
  return std::sqrt(squares);
}

bool have_same_size(const state_tensor& tensor, const state_tensor& other) {
  return tensor.values.size() == other.values.size();
}

json layer_of(const state_tensor& tensor) {
  double squares = 0;
  auto low = std::numeric_limits<double>::infinity(), high = -low;
  int64_t non_finite_count = 0;
  for (auto value : tensor.values) {
    squares += value * value;
    if (std::isfinite(value)) {
      low = std::min(low, value);
      high = std::max(high, value);
    } else {
      ++non_finite_count;
    }
  }
  return {{"name", tensor.name},
          {"shape", tensor.shape},
          {"norm", std::sqrt(squares)},
          {"min", low},
          {"max", high},
          {"no_numbers", non_finite_count},
          {"histogram", histogram_of(tensor.values, low, high)}};
}

} // namespace

json layers_of(const node_state& state, const node_state* other,
               const std::string& chosen) {
  if (other != nullptr && other->parts.size() != state.parts.size())
    throw input_error("cannot compare the states of different models");
  auto layers = json::array();
  for (size_t i = 0; i < state.parts.size(); ++i) {
    const auto& part = state.parts[i];
    auto layer = layer_of(part);
    if (other != nullptr)
      layer["distance"] = distance_of(part, other->parts[i]);
    if (part.name == chosen && part.values.size() <= values_max)
      layer["values"]
        = std::vector<float>(part.values.begin(), part.values.end());
    layers.push_back(std::move(layer));
  }
  return {{"event", state.sequence},
          {"step", state.step},
          {"exact", state.exact && (other == nullptr || other->exact)},
          {"layers", std::move(layers)}};
}

node_state mean_of(node_states& states, const std::vector<int64_t>& nodes,
                   int64_t event, const node_roles& roles) {
  node_state result;
  result.exact = true;
  for (auto node : nodes) {
    auto state = states.find(state_kind::weights, node, event);
    if (!state)
      throw input_error(fmt::format(
        "no parameters of node {} are available at this event", node));
    if (result.parts.empty()) {
      result.parts = state->parts;
      for (auto& part : result.parts)
        std::ranges::fill(part.values, 0);
    }
    if (!std::ranges::equal(result.parts, state->parts, have_same_size))
      throw input_error(fmt::format("cannot average: the parameter shapes of "
                                    "node {} differ from the other nodes'",
                                    node));
    for (size_t i = 0; i < result.parts.size(); ++i) {
      auto found = roles.owners.find(result.parts[i].name);
      const auto& owners = found != roles.owners.end() ? found->second : nodes;
      if (!std::ranges::contains(owners, node))
        continue;
      auto share = 1 / static_cast<double>(owners.size());
      std::ranges::transform(
        result.parts[i].values, state->parts[i].values,
        result.parts[i].values.begin(),
        [&](double sum, double value) { return sum + share * value; });
    }
    result.exact = result.exact && state->exact;
    result.sequence = std::max(result.sequence, state->sequence);
  }
  return result;
}

} // namespace caps
