// Shows how well the result of a run serves each client, which a mean would
// hide. After the run, it evaluates the final model on each client's own test
// samples, for clients.csv, summary.json and the console. All clients use the
// server's model, unless there is none or the models are personal.

#include "runtime/reporting/outputs/client_report.hpp"

#include "actors/evaluation/model_scorer.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/observation/run_metrics.hpp"
#include "messages/base/csv_text.hpp"
#include "models/kernels/device/thread_stream.hpp"
#include "models/training/task_evaluation.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>

namespace caps {

namespace {

metric_set evaluate_client(const run_plan& plan, const evaluation_report& model,
                           std::span<const int64_t> samples) {
  auto device = plan.training.options.device();
  auto weights = to_tensor(model.weights).to(device);
  auto buffers = to_tensor(model.buffers).to(device);
  task_evaluation work(*plan.model, weights, buffers, *plan.client_tests.data,
                       samples, plan.scenario.evaluation_batch_size,
                       plan.scenario.evaluation_top_k);
  return to_metric_set(work.run_all());
}

/// The distribution of one metric over the clients that report it.
class client_distribution {
public:
  client_distribution(std::span<const metric_set> clients,
                      const metric_objective& objective)
    : objective_(objective) {
    std::vector<metrics_row> rows;
    for (const auto& client : clients)
      if (auto value = client.get(objective.name)) {
        rows.emplace_back().test = client;
        values_.push_back(*value);
      }
    totals_ = run_metrics{}.aggregate(rows);
    // NaN cannot be sorted, so a single NaN makes all percentiles NaN.
    if (std::ranges::any_of(values_, [](double x) { return std::isnan(x); }))
      values_ = {std::numeric_limits<double>::quiet_NaN()};
    std::ranges::sort(values_);
  }

  double mean() const {
    return *totals_.get(metric_column{csv_columns::test, objective_.name});
  }

  /// NaN, which is null in JSON, if the metric has no direction.
  double worst() const {
    return totals_.worst(objective_).value_or(std::nan(""));
  }

  /// Interpolates linearly, as numpy.percentile does.
  double percentile(int percent) const {
    auto position = static_cast<double>(values_.size() - 1) * percent / 100;
    auto below = static_cast<size_t>(position);
    auto above = static_cast<size_t>(std::ceil(position));
    return std::lerp(values_[below], values_[above],
                     position - static_cast<double>(below));
  }

private:
  metric_objective objective_;
  metric_aggregate totals_;
  std::vector<double> values_;
};

} // namespace

client_report::client_report(const run_plan& plan)
  : plan_(plan), shard_sizes_(plan.data.train->loading().stream_sizes) {
  if (shard_sizes_.empty())
    shard_sizes_ = plan.training.shard_sizes;
}

void client_report::notify(const run_event& event) {
  match(event, [&](const evaluation_report& report) {
    if (report.final)
      models_[report.stamp.source] = report;
  });
}

const evaluation_report* client_report::model_of(size_t client) const {
  auto server = plan_.result.are_personal ? std::nullopt : plan_.result.server;
  // A client that appears only in the test data has no node, and so no model.
  if (!server && client >= shard_sizes_.size())
    return nullptr;
  auto i = models_.find(server.value_or(static_cast<node_id>(client)));
  return i != models_.end() ? &i->second : nullptr;
}

void client_report::evaluate(size_t threads) {
  const auto& samples = plan_.client_tests.samples;
  results_.resize(samples.size());
  compute_pool pool{event_loop_pool_size(threads)};
  std::vector<compute_pool::ticket> tickets;
  for (size_t i = 0; i < samples.size(); ++i)
    if (auto model = model_of(i); model != nullptr && !samples[i].empty())
      tickets.push_back(pool.submit(on_thread_stream(
        plan_.training.options.device(), [this, &samples, model, i] {
          results_[i] = evaluate_client(plan_, *model, samples[i]);
        })));
  for (const auto& ticket : tickets)
    pool.wait(ticket);
}

metric_names client_report::names() const {
  metric_names result;
  for (const auto& metrics : results_)
    result.merge(metrics.names());
  return result;
}

std::string client_report::csv() const {
  auto metrics = names();
  std::string result = "client,node,train_samples,test_samples";
  for (const auto& name : metrics)
    result += "," + csv_text("test_" + name);
  const auto& ids = plan_.data.clients.ids;
  for (size_t i = 0; i < results_.size(); ++i) {
    auto trains = i < shard_sizes_.size();
    // A stream without a length has size 0.
    auto is_unknown = trains && shard_sizes_[i] == 0;
    result += fmt::format(
      "\n{},{},{},{}", ids.empty() ? std::to_string(i) : csv_text(ids[i]),
      trains ? std::to_string(i) : "",
      is_unknown ? "" : std::to_string(trains ? shard_sizes_[i] : 0),
      plan_.client_tests.samples[i].size());
    for (const auto& name : metrics)
      result += "," + csv_field(results_[i].get(name));
  }
  return result + "\n";
}

json_object client_report::json() const {
  auto skipped = std::ranges::count_if(results_, &metric_set::empty);
  json_object result{{"count", results_.size()},
                     {"evaluated", std::ssize(results_) - skipped}};
  for (const auto& name : names()) {
    client_distribution distribution{results_, plan_.metrics.objective(name)};
    auto& own = result["test_" + name];
    own["mean"] = distribution.mean();
    own["worst"] = distribution.worst();
    for (auto percent : {10, 25, 50, 75, 90})
      own[fmt::format("p{}", percent)] = distribution.percentile(percent);
  }
  return result;
}

std::string client_report::text() const {
  auto metrics = names();
  auto primary = plan_.metrics.primary(metrics);
  if (!metrics.contains(primary.name))
    return {};
  client_distribution distribution{results_, primary};
  metric_format format{primary.name};
  return fmt::format("\nper-client {}: mean {}, worst {}, percentiles 10/50/90 "
                     "{}/{}/{}; see clients.csv\n",
                     format.title("test"), format.text(distribution.mean()),
                     format.text(distribution.worst()),
                     format.text(distribution.percentile(10)),
                     format.text(distribution.percentile(50)),
                     format.text(distribution.percentile(90)));
}

} // namespace caps
