// Shows how well the result of a run serves each client, which a mean would
// hide. After the run, it evaluates the final model on each client's own test
// samples, for clients.csv, summary.json and the console. All clients use the
// server's model, unless there is none or the models are personal.
// In a federated run, it also lists how often each client took part.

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
#include <numeric>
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

  /// The mean of the worst tenth of the clients, rounded up to whole clients.
  /// NaN if the metric has no direction.
  double worst_tenth() const {
    if (!objective_.higher_is_better.has_value())
      return std::nan("");
    auto count = (values_.size() + 9) / 10;
    std::span all{values_};
    auto tenth
      = *objective_.higher_is_better ? all.first(count) : all.last(count);
    return std::accumulate(tenth.begin(), tenth.end(), 0.0)
           / static_cast<double>(count);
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

client_report::client_report(const run_plan& plan, const work_totals& work)
  : plan_(plan), work_(work) {
  if (plan.data.train != nullptr)
    shard_sizes_ = plan.data.train->loading().stream_sizes;
  if (shard_sizes_.empty())
    shard_sizes_ = plan.training.shard_sizes;
}

void client_report::notify(const run_event& event) {
  match(event, [&](const evaluation_report& report) {
    if (report.final && plan_.scenario.evaluation_per_client)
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
  participation_ = work_.participation();
  has_weights_ = std::ranges::any_of(
    participation_, [](const auto& entry) { return entry.second.weight > 0; });
  const auto& samples = plan_.client_tests.samples;
  if (samples.empty())
    return;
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

size_t client_report::count() const {
  return std::max(results_.size(), static_cast<size_t>(plan_.scenario.nodes));
}

std::string client_report::test_fields(size_t client,
                                       const metric_names& metrics) const {
  if (client >= results_.size())
    return std::string(metrics.size() + 1, ',');
  auto result = fmt::format(",{}", plan_.client_tests.samples[client].size());
  for (const auto& name : metrics)
    result += "," + csv_field(results_[client].get(name));
  return result;
}

std::string client_report::participation_fields(
  size_t client, const std::vector<double>& step_times) const {
  auto node = static_cast<node_id>(client);
  if (node >= plan_.scenario.nodes)
    return ",0,0,0,0,0,,,";
  auto found = participation_.find(node);
  auto own
    = found != participation_.end() ? found->second : client_participation{};
  std::optional<double> staleness;
  if (own.accepted > 0)
    staleness
      = static_cast<double>(own.staleness) / static_cast<double>(own.accepted);
  std::optional<double> rate;
  if (client < step_times.size() && step_times[client] > 0)
    rate = 1 / step_times[client];
  return fmt::format(
    ",{},{},{},{},{},{},{},{}", own.sampled, own.accepted, own.late, own.lost,
    csv_field(has_weights_ ? std::optional{own.weight} : std::nullopt),
    csv_field(staleness), csv_field(rate),
    csv_field(std::optional{work_.online_fraction(node)}));
}

std::string client_report::csv() const {
  auto metrics = names();
  const auto& ids = plan_.data.clients.ids;
  std::string result = ids.empty() ? "client,node,train_samples"
                                   : "client,node,client_id,train_samples";
  if (!results_.empty())
    result += ",test_samples";
  for (const auto& name : metrics)
    result += "," + csv_text("test_" + name);
  if (!participation_.empty())
    result += ",sampled,accepted,late,lost,weight,mean_staleness,"
              "steps_per_second,online_fraction";
  auto step_times = work_.step_times();
  for (size_t i = 0; i < count(); ++i) {
    auto trains = i < shard_sizes_.size();
    result += trains ? fmt::format("\n{0},{0}", i) : "\n,";
    if (!ids.empty())
      result += "," + (i < ids.size() ? csv_text(ids[i]) : "");
    // A stream without a length has size 0.
    auto is_unknown = trains && shard_sizes_[i] == 0;
    result
      += is_unknown ? "," : fmt::format(",{}", trains ? shard_sizes_[i] : 0);
    if (!results_.empty())
      result += test_fields(i, metrics);
    if (!participation_.empty())
      result += participation_fields(i, step_times);
  }
  return result + "\n";
}

json_object client_report::json() const {
  auto skipped = std::ranges::count_if(results_, &metric_set::empty);
  json_object result{{"count", count()},
                     {"evaluated", std::ssize(results_) - skipped}};
  if (!participation_.empty()) {
    client_participation all;
    auto never_accepted = static_cast<int64_t>(plan_.scenario.nodes);
    for (const auto& [node, own] : participation_) {
      all.sampled += own.sampled;
      all.accepted += own.accepted;
      all.late += own.late;
      all.lost += own.lost;
      never_accepted -= own.accepted > 0 ? 1 : 0;
    }
    result["sampled"] = all.sampled;
    result["accepted"] = all.accepted;
    result["late"] = all.late;
    result["lost"] = all.lost;
    result["never_accepted"] = never_accepted;
  }
  for (const auto& name : names()) {
    client_distribution distribution{results_, plan_.metrics.objective(name)};
    auto& own = result["test_" + name];
    own["mean"] = distribution.mean();
    own["worst"] = distribution.worst();
    own["worst_tenth"] = distribution.worst_tenth();
    for (auto percent : {10, 25, 50, 75, 90})
      own[fmt::format("p{}", percent)] = distribution.percentile(percent);
  }
  return result;
}

std::string client_report::text() const {
  if (results_.empty())
    return {};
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
