// Accumulates a node's training loss, accuracy, task metrics and compute time
// between two reports to the evaluator. A batch's weight in the means is its
// number of samples, unless the task counts something else, such as tokens.

#include "actors/node/step/batch_metrics.hpp"

#include "actors/observation/metric_columns.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// Returns the name of the column for a metric of a task or launched program.
std::string column_of_logged_metric(const std::string& name) {
  // A launched program evaluates its own model, and marks those results.
  if (name.starts_with(test_metric_prefix))
    return metric_column{csv_columns::test,
                         name.substr(test_metric_prefix.size())}
      .name();
  if (name.starts_with(validation_metric_prefix))
    return metric_column{csv_columns::validation,
                         name.substr(validation_metric_prefix.size())}
      .name();
  return metric_column{csv_columns::train, name}.name();
}

} // namespace

void batch_metrics::add(const gradient_summary& summary) {
  auto weight = summary.weight();
  weight_ += weight;
  loss_ += summary.loss * weight;
  correct_ += summary.correct;
  samples_ += summary.samples;
  for (const auto& [name, mean] : summary.metrics)
    add_metric(name, mean, summary.weight_of(name));
}

void batch_metrics::add_of_worker(const gradient_summary& summary) {
  if (summary.samples > 0 && server_samples_ > 0) {
    auto earlier = std::exchange(*this, {});
    add_computation(earlier.compute_time_, earlier.batches_);
  }
  add(summary);
}

void batch_metrics::add_of_server(const gradient_summary& summary) {
  if (samples_ > server_samples_)
    return;
  add(summary);
  server_samples_ = samples_;
}

void batch_metrics::add_metrics(const named_metrics& means, double weight) {
  for (const auto& [name, mean] : means)
    add_metric(name, mean, weight);
}

void batch_metrics::add_metric(const std::string& name, double mean,
                               double weight) {
  metric_sums_[name] += mean * weight;
  metric_samples_[name] += weight;
}

void batch_metrics::add_computation(std::chrono::nanoseconds time,
                                    int64_t batches) {
  compute_time_ += time;
  batches_ += batches;
}

void batch_metrics::move_to(evaluation_report& report,
                            const data_shape& shape) {
  constexpr auto unknown = std::numeric_limits<double>::quiet_NaN();
  report.train_samples = samples_;
  report.compute_time = compute_time_.count();
  report.batches = batches_;
  report.train_loss = samples_ > 0 ? loss_ / weight_ : unknown;
  report.train_accuracy
    = shape.classes == 0 || samples_ == 0
        ? unknown
        : static_cast<double>(correct_) / static_cast<double>(samples_);
  for (const auto& [metric, sum] : metric_sums_) {
    // A metric must not replace a column of the runtime, as "samples" would.
    // It gets the first suffix with which its name is free.
    auto name = metric;
    auto is_taken = [&] {
      auto column = parse_metric_column(column_of_logged_metric(name));
      return !column->declaration->is_per_metric
             || (name != metric && metric_sums_.contains(name));
    };
    while (is_taken())
      name += "_2";
    report.columns.push_back(
      {column_of_logged_metric(name), sum / metric_samples_[metric]});
  }
  if (shape.has_perplexity && samples_ > 0)
    report.columns.push_back({column_of_logged_metric(perplexity_metric),
                              std::exp(report.train_loss)});
  *this = {};
}

void batch_metrics::visit_state(state_visitor& visitor) {
  visitor.enter("epoch");
  visit_value(visitor, "loss", loss_);
  visit_value(visitor, "correct", correct_);
  visit_value(visitor, "samples", samples_);
  visit_value(visitor, "weight", weight_);
  visit_value(visitor, "compute_time", compute_time_);
  visit_value(visitor, "batches", batches_);
  visit_unless_zero(visitor, "server_samples", server_samples_);
  visit_named_values(visitor, "metric_sums", metric_sums_);
  visit_named_values(visitor, "metric_samples", metric_samples_);
  visitor.leave();
}

int64_t correct_predictions(const gradient_summary& summary) {
  auto accuracy = summary.metrics.find("accuracy");
  if (accuracy == summary.metrics.end() || std::isnan(accuracy->second))
    return summary.correct;
  return std::llround(std::clamp(accuracy->second, 0.0, 1.0)
                      * static_cast<double>(summary.samples));
}

} // namespace caps
