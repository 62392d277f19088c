// Turns the reports that nodes send to the evaluator into rows of metrics and
// whole models.

#include "actors/evaluation/node_reports.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/observation/metric_columns.hpp"
#include "messages/base/options.hpp"

#include <ATen/ops/cat.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

std::optional<double> unless_nan(double value) {
  return std::isnan(value) ? std::nullopt : std::optional{value};
}

} // namespace

metrics_row unscored_row(const evaluation_report& report) {
  metrics_row row;
  row.node = report.stamp.source;
  row.position = report.position;
  row.step = report.stamp.step;
  row.time = to_seconds(std::chrono::nanoseconds{report.time});
  row.train.set(loss_metric, unless_nan(report.train_loss));
  row.train.set(accuracy_metric, unless_nan(report.train_accuracy));
  row.train_samples = report.train_samples;
  row.compute_time = std::chrono::nanoseconds{report.compute_time};
  row.batches = report.batches;
  row.learning_rate = unless_nan(report.learning_rate);
  row.bytes_sent = report.bytes_sent;
  row.messages_sent = report.messages_sent;
  row.crashed = report.crashed;
  if (!report.privacy_events.empty())
    metric_column{csv_columns::privacy_steps}.set(
      row, static_cast<double>(report.privacy_events[0].steps));
  for (const auto& [name, value] : report.columns)
    if (auto column = parse_metric_column(name))
      column->set(row, value);
  return row;
}

edge_row edge_row_of(int64_t position, node_id from, const edge_record& edge,
                     const std::vector<edge_record>* receiver) {
  edge_row row{.position = position,
               .from = from,
               .to = edge.peer,
               .distance = std::nullopt,
               .bytes_sent = edge.bytes_sent,
               .messages_sent = edge.messages_sent};
  // Only the receiver knows how many messages have timed out.
  if (receiver != nullptr)
    if (auto back = std::ranges::find(*receiver, from, &edge_record::peer);
        back != receiver->end())
      row.missed = back->missed;
  return row;
}

evaluation_report
join_slices(const std::map<node_id, evaluation_report>& reports) {
  auto whole = reports.begin()->second;
  if (reports.size() == 1)
    return whole;
  std::vector<at::Tensor> pieces;
  for (const auto& [server, slice] : reports) {
    pieces.push_back(to_tensor(slice.weights));
    whole.time = std::max(whole.time, slice.time);
  }
  whole.weights = to_payload(at::cat(pieces));
  return whole;
}

/// Completes the model of a worker that has reported only its private tensors,
/// which it never shares. They follow the averaged buffers in its buffer
/// vector.
void add_server_model(evaluation_report& worker,
                      const evaluation_report& server,
                      const parameter_layout& layout) {
  auto averaged = layout.averaged_numel();
  auto common = to_tensor(server.buffers).cpu().slice(0, 0, averaged);
  auto own = to_tensor(worker.buffers).cpu().slice(0, averaged);
  worker.time = std::max(worker.time, server.time);
  worker.weights = server.weights;
  worker.buffers = to_payload(at::cat({common, own}));
}

} // namespace caps
