#include "actors/observation/metric_set.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <limits>
#include <utility>

namespace caps {

namespace {

constexpr std::array<std::string_view, 3> built_in_metrics{
  loss_metric, accuracy_metric, perplexity_metric};

constexpr std::array minimized_words{
  "loss", "perplexity", "ppl", "nll",  "bpb", "bpc", "error", "err",
  "mse",  "rmse",       "mae", "mape", "wer", "cer", "brier", "ece"};

std::string canonical_metric_name(const std::string& name) {
  return name == "accuracy" ? accuracy_metric : name;
}

bool is_minimized_by_default(const std::string& name) {
  auto words = ' ' + name + ' ';
  std::ranges::transform(words, words.begin(), [](unsigned char c) {
    return std::isalpha(c) != 0 ? static_cast<char>(std::tolower(c)) : ' ';
  });
  return std::ranges::any_of(minimized_words, [&](const std::string& word) {
    return words.find(' ' + word + ' ') != std::string::npos;
  });
}

} // namespace

bool metric_order::operator()(std::string_view a, std::string_view b) const {
  return std::pair{std::ranges::find(built_in_metrics, a), a}
         < std::pair{std::ranges::find(built_in_metrics, b), b};
}

std::optional<double> metric_set::get(const std::string& name) const {
  auto i = values_.find(canonical_metric_name(name));
  return i != values_.end() ? std::optional{i->second} : std::nullopt;
}

void metric_set::set(const std::string& name, std::optional<double> value) {
  if (value)
    values_[canonical_metric_name(name)] = *value;
  else
    values_.erase(canonical_metric_name(name));
}

metric_names metric_set::names() const {
  metric_names result;
  for (const auto& [name, value] : values_)
    result.insert(name);
  return result;
}

double metric_objective::score(double value) const {
  if (std::isnan(value))
    return -std::numeric_limits<double>::infinity();
  return minimize ? -value : value;
}

metric_objective
metric_selection::primary(const metric_names& available) const {
  if (name != "auto")
    return objective(name);
  for (auto preferred : {perplexity_metric, accuracy_metric})
    if (available.contains(preferred))
      return objective(preferred);
  return objective(loss_metric);
}

metric_objective metric_selection::objective(const std::string& metric) const {
  auto canonical = canonical_metric_name(metric);
  if (mode != "auto" && canonical == canonical_metric_name(name))
    return {canonical, mode == "min"};
  return {canonical, is_minimized_by_default(canonical)};
}

} // namespace caps
