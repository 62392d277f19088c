// Stores a model's metrics on one set of samples by name. Also orders metrics,
// selects a run's primary metric, and decides which of two values is better.

#include "actors/observation/metric_set.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <ranges>
#include <utility>

namespace caps {

namespace {

constexpr std::array<std::string_view, 3> built_in_metrics{
  loss_metric, accuracy_metric, perplexity_metric};

std::string canonical_metric_name(const std::string& name) {
  return name == "accuracy" ? accuracy_metric : name;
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
  return std::ranges::to<metric_names>(std::views::keys(values_));
}

double metric_objective::score(double value) const {
  if (std::isnan(value))
    return -std::numeric_limits<double>::infinity();
  return higher_is_better.value() ? value : -value;
}

void metric_selection::declare(const std::string& metric,
                               bool higher_is_better) {
  directions[canonical_metric_name(metric)] = higher_is_better;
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
  if (auto i = directions.find(canonical); i != directions.end())
    return {canonical, i->second};
  if (std::ranges::contains(built_in_metrics, canonical))
    return {canonical, canonical == accuracy_metric};
  return {canonical, std::nullopt};
}

} // namespace caps
