// Combines one metrics row per node into the metrics of the whole run. Training
// metrics are weighted by samples, whereas all nodes count equally in
// validation and test metrics. Nodes with ids from `training_nodes` on are
// servers. Excluded nodes are those that crashed or left and did not rejoin.

#include "actors/observation/metric_aggregate.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace caps {

namespace {

constexpr std::array field_prefixes{"mean_train_", "mean_val_", "mean_test_",
                                    "worst_test_", "mean_model_test_"};

void add_names_of(const metrics_row& row, metric_names& to) {
  for (auto split : {&row.train, &row.validation, &row.test})
    for (const auto& [name, value] : *split)
      to.insert(name);
}

} // namespace

void metric_statistics::add(const metric_set& metrics, double weight) {
  for (const auto& [name, value] : metrics) {
    auto& total = totals_[name];
    auto replaces = total.weight == 0 || std::isnan(value);
    total.min = replaces ? value : std::min(total.min, value);
    total.max = replaces ? value : std::max(total.max, value);
    total.sum += weight * value;
    total.weight += weight;
  }
}

metric_set metric_statistics::mean() const {
  metric_set result;
  for (const auto& [name, total] : totals_)
    result.set(name, total.sum / total.weight);
  // Derive perplexity from the mean loss, instead of averaging perplexities.
  if (auto loss = result.get(loss_metric);
      loss && result.get(perplexity_metric))
    result.set(perplexity_metric, std::exp(*loss));
  return result;
}

std::optional<double>
metric_statistics::worst(const metric_objective& objective) const {
  auto i = totals_.find(objective.name);
  if (i == totals_.end() || !objective.higher_is_better.has_value())
    return std::nullopt;
  return *objective.higher_is_better ? i->second.min : i->second.max;
}

void metric_aggregate::add(const metrics_row& row, bool trains) {
  if (trains)
    train.add(row.train, train_weight(row));
  validation.add(row.validation);
  test.add(row.test);
  if (!row.mean_model.empty())
    mean_model = row.mean_model;
  add_names_of(row, names);
}

std::vector<std::pair<std::string, std::optional<double>>>
metric_aggregate::fields(const metric_selection& selection) const {
  metric_set worst;
  for (const auto& name : names)
    worst.set(name, test.worst(selection.objective(name)));
  std::array<metric_set, field_prefixes.size()> values{
    train.mean(), validation.mean(), test.mean(), worst, mean_model};
  std::vector<std::pair<std::string, std::optional<double>>> result;
  for (const auto& name : names)
    for (size_t i = 0; i < values.size(); ++i)
      result.emplace_back(field_prefixes[i] + name, values[i].get(name));
  return result;
}

std::optional<double>
metric_aggregate::field(const std::string& key,
                        const metric_selection& selection) const {
  for (const auto& [name, value] : fields(selection))
    if (name == key)
      return value;
  return std::nullopt;
}

metric_aggregate final_aggregate(const std::map<node_id, metrics_row>& last,
                                 std::span<const node_id> excluded,
                                 int64_t training_nodes) {
  metric_aggregate result;
  // A Flower app may log scores on both the server and the clients. If the
  // server has scores, only these count.
  auto has_server = std::ranges::any_of(last, [&](const auto& entry) {
    const auto& [node, row] = entry;
    return node >= training_nodes
           && !(row.validation.empty() && row.test.empty());
  });
  // If no client has training metrics, as in a Flower app, use the server's.
  auto has_workers = std::ranges::any_of(last, [&](const auto& entry) {
    return entry.first < training_nodes && !entry.second.train.empty();
  });
  for (auto [node, row] : last) {
    if (has_server && node < training_nodes)
      row.validation = row.test = {};
    if (std::ranges::binary_search(excluded, node))
      add_names_of(row, result.names);
    else
      result.add(row, node < training_nodes || !has_workers);
  }
  return result;
}

double train_weight(const metrics_row& row) {
  return static_cast<double>(std::max<int64_t>(1, row.train_samples));
}

metric_set progress_values(const metrics_row& row) {
  metric_set result;
  result.set("bytes_sent", static_cast<double>(row.bytes_sent));
  result.set("learning_rate", row.learning_rate);
  return result;
}

} // namespace caps
