// Collects the cuts of a run with parameter servers, for the evaluator. A cut
// is the models that are evaluated together at one position, such as epoch 3.
//
// Usually the servers hold the result: their slices of the parameters are
// joined and scored as one model. With personal models, the workers hold the
// result, and the server's row waits for theirs before it closes the cut. A
// worker may report only its private tensors, which it never shares, and then
// needs the servers' parameters.
//
// `has_idle_nodes` marks a federated run, in which only workers and edges with
// activity get rows. `result.server` is the id of the first server, and so also
// the number of workers.

#include "actors/evaluation/server_cuts.hpp"

#include "actors/evaluation/node_reports.hpp"
#include "actors/node/serialized_state.hpp"
#include "actors/observation/row_state.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// Returns the edges that have carried a message since `before`. Both lists are
/// by ascending peer.
std::vector<edge_record> active_edges(const std::vector<edge_record>& now,
                                      const std::vector<edge_record>& before) {
  auto key
    = [](const edge_record& x) { return std::pair{x.peer, x.messages_sent}; };
  std::vector<edge_record> result;
  std::ranges::set_difference(now, before, std::back_inserter(result), {}, key,
                              key);
  std::erase_if(result, [](const auto& x) { return x.messages_sent == 0; });
  return result;
}

/// Whether a client has nothing to report but its position.
/// @param client has only its `active_edges`
bool was_idle(const evaluation_report& client) {
  return client.edges.empty() && client.train_samples == 0 && !client.crashed;
}

/// Whether a client's report must wait for the server's to get its position. A
/// client's final model belongs to the run's last round, and if the run ends at
/// a time, only the server knows which round that is.
bool needs_last_round(const evaluation_report& client,
                      const evaluator_config& config) {
  return client.final && config.has_idle_nodes && config.times.has_duration()
         && !config.times.has_interval();
}

/// Repeats a finished worker's report, without its training metrics. Its model
/// still changes, because the shared part is that of the servers.
evaluation_report for_next_cut(evaluation_report worker) {
  ++worker.position;
  worker.train_loss = worker.train_accuracy
    = std::numeric_limits<double>::quiet_NaN();
  worker.columns.clear();
  worker.train_samples = worker.batches = worker.compute_time = 0;
  return worker;
}

/// Groups the final parameter slices of all servers, which may be in different
/// positions when a run is stopped.
constexpr auto final_slices_key = std::numeric_limits<int64_t>::max();

} // namespace

void server_cuts::add(evaluation_report report) {
  auto source = report.stamp.source;
  auto earlier_edges = std::exchange(edge_counters_[source], report.edges);
  // Most clients are idle in a round. Write no rows for their edges.
  if (config().has_idle_nodes)
    report.edges = active_edges(report.edges, earlier_edges);
  // A report for a later position ends the wait for slower workers.
  if (awaits_workers() && report.position > server_model_.position)
    close(std::exchange(server_model_, {}));
  if (config().is_server(source))
    add_server_report(report);
  else
    add_worker_report(std::move(report));
  auto has_arrived = [&](const auto& worker) {
    return worker.second >= server_model_.position;
  };
  if (!awaits_workers())
    return;
  auto unspawned = config().count_unspawned ? config().count_unspawned() : 0;
  if (std::ssize(reported_) + unspawned == *config().result.server
      && std::ranges::all_of(reported_, has_arrived))
    close(std::exchange(server_model_, {}));
}

bool server_cuts::follows_early_stop(const evaluation_report& report) const {
  return stopping().stopped_at() && report.position > *stopping().stopped_at();
}

void server_cuts::add_server_report(const evaluation_report& report) {
  if (follows_early_stop(report))
    return;
  // A cut by time may find a restarted server that has no model yet.
  auto has_slice
    = !report.crashed && (report.has_model() || !config().times.has_interval());
  if (has_slice)
    add_slice(report);
  // The first server's row waits for the scores of the joined slices.
  if (!has_slice || report.stamp.source != config().servers.front().server)
    report_rows(report, unscored_row(report));
}

void server_cuts::add_worker_report(evaluation_report report) {
  if (config().result.are_personal
      && config().result.includes(report.stamp.source)) {
    if (stopping().stopped_at() && config().stopping.options.is_enabled())
      return; // `personal_models_` were the final ones
    note_position(report);
  }
  // Discard the progress beyond the deciding cut. Keep final personal models,
  // which a client may send only when it stops.
  if (follows_early_stop(report)) {
    if (!report.final || !report.has_model())
      return;
    report.position = *stopping().stopped_at() + 1;
  }
  if (config().checkpoints)
    keep_for_checkpoints(report);
  if (report.has_model())
    add_personal_model(std::move(report));
  else if (!config().has_idle_nodes || !was_idle(report))
    report_rows(report, unscored_row(report));
}

void server_cuts::note_position(const evaluation_report& worker) {
  auto is_in_later_cuts = worker.final && config().times.has_interval();
  reported_[worker.stamp.source]
    = is_in_later_cuts ? std::numeric_limits<int64_t>::max() : worker.position;
  if (!worker.has_model())
    personal_models_.erase(worker.stamp.source);
}

void server_cuts::keep_for_checkpoints(evaluation_report& client) {
  const auto& [every, evaluated_every, has_own_weights] = *config().checkpoints;
  if (client.final || !client.has_model()) {
    latest_models_.erase(client.stamp.source);
    return;
  }
  auto& latest = latest_models_[client.stamp.source];
  latest.stamp = client.stamp;
  latest.position = client.position;
  latest.buffers = client.buffers;
  if (has_own_weights)
    latest.weights = client.weights;
  if (client.position % every != 0 && client.position % evaluated_every != 0
      && !config().stopping.options.is_enabled())
    client.weights = client.buffers = {};
}

void server_cuts::save_client_models(const evaluation_report& whole) {
  // The last checkpoint gets the clients' final reports instead.
  if (whole.final || whole.position % config().checkpoints->every != 0)
    return;
  for (auto [id, model] : latest_models_) {
    if (std::exchange(model.position, whole.position) == whole.position)
      continue; // it has trained in this round, and was saved with its score
    if (model.weights.empty())
      add_server_model(model, whole, config().model->layout());
    notify(snapshot_evaluated{model, {}});
  }
}

void server_cuts::add_personal_model(evaluation_report report) {
  // A worker's whole model can be scored now. Its private tensors alone must
  // wait for the servers' parameters.
  if (!report.weights.empty() && !needs_last_round(report, config()))
    return report_personal_model(std::move(report));
  // A client may report several rounds between two evaluations.
  if (auto earlier = awaiting_server_.extract(report.stamp.source);
      earlier && !config().times.has_interval())
    report_rows(earlier.mapped(), unscored_row(earlier.mapped()));
  awaiting_server_[report.stamp.source] = report;
  complete_personal_models();
}

void server_cuts::report_personal_model(evaluation_report report) {
  if (report.weights.empty())
    add_server_model(report, server_model_, config().model->layout());
  notify(report);
  auto row = scorer().score(report);
  report_rows(report, row);
  if (config().stopping.options.is_enabled())
    personal_models_[row.node] = {report, row};
  // A client's final model may be its best, and belongs in the server's last
  // checkpoint. Position 0 keeps it out of any other.
  if (config().checkpoints && report.final)
    report.position = server_model_.final ? server_model_.position : 0;
  notify_scored(report, row);
}

void server_cuts::complete_personal_models() {
  if (server_model_.weights.empty())
    return;
  auto is_by_time = config().times.has_interval();
  for (auto& [id, report] : std::exchange(awaiting_server_, {})) {
    // Keep waiting if the report needs a later model of the servers.
    if (!server_model_.final
        && ((report.final && !is_by_time)
            || report.position > server_model_.position)) {
      awaiting_server_[id] = std::move(report);
      continue;
    }
    if (is_by_time || needs_last_round(report, config()))
      report.position = std::max(report.position, server_model_.position);
    // The worker has finished before the servers, so it is in the next cut too.
    if (report.final && !server_model_.final) {
      awaiting_server_[id] = for_next_cut(report);
      report.final = false;
    }
    report_personal_model(report);
  }
}

void server_cuts::add_slice(const evaluation_report& report) {
  auto position = report.final ? final_slices_key : report.position;
  auto& entry = slices_[position];
  entry[report.stamp.source] = report;
  if (entry.size() < config().servers.size())
    return;
  earlier().rewind(entry);
  auto whole = join_slices(entry);
  slices_.erase(position);
  if (config().times.has_interval()) // some server has skipped the earlier cuts
    slices_.erase(slices_.begin(), slices_.lower_bound(position));
  if (awaits_workers())
    close(std::exchange(server_model_, {}));
  if (stopping().stopped_at())
    return;
  notify(whole);
  if (config().checkpoints)
    save_client_models(whole);
  // Close the cut now, unless it has to wait for the workers' personal models.
  if (!config().result.are_personal || whole.position == 0
      || (stopping().is_budget_spent() && !whole.final
          && !config().times.has_interval()))
    return close(std::move(whole));
  server_model_ = std::move(whole);
  complete_personal_models();
}

bool server_cuts::awaits_workers() const {
  return !server_model_.weights.empty() && !server_model_.final;
}

metrics_row server_cuts::score_beside_result(const evaluation_report& whole) {
  const auto& result = config().result;
  auto row = unscored_row(whole);
  if (!result.is_server_partial)
    row.mean_model = scorer().score(whole).test;
  if (whole.position > 0)
    return row;
  // Before training, the server's model stands for all personal ones.
  auto has_own_samples
    = !result.test.own.empty() || !result.validation.own.empty();
  std::vector<metrics_row> rows;
  auto initial = whole;
  for (node_id id = 0; id < (has_own_samples ? *result.server : 1); ++id) {
    initial.stamp.source = id;
    rows.push_back(scorer().score(initial));
  }
  auto scores = run_metrics{}.aggregate(rows);
  row.validation = scores.metrics(csv_columns::validation);
  row.test = scores.metrics(csv_columns::test);
  return row;
}

void server_cuts::close(evaluation_report whole) {
  auto is_result = !config().result.are_personal;
  auto row = is_result ? scorer().score(whole) : score_beside_result(whole);
  notify_scored(whole, is_result ? row : unscored_row(whole));
  if (is_result && config().mean_model)
    row.mean_model = row.test;
  report_rows(whole, row);
  // Early stopping sees the latest score of each live worker's personal model.
  std::vector<metrics_row> rows;
  for (const auto& [id, model] : personal_models_)
    if (!offline_.contains(id)) {
      auto& scores = rows.emplace_back();
      scores.validation = model.row.validation;
      scores.test = model.row.test;
    }
  rows.push_back(row);
  if (!stopping().stops_after(rows, whole.stamp.version,
                              whole.final || is_flushed_))
    return;
  if (auto scored = std::ssize(rows) - 1;
      !is_result && config().stopping.options.is_enabled()
      && scored + std::ssize(offline_) < *config().result.server) {
    auto text = fmt::format(
      "the run stopped early with the personal models of only {} of {} nodes; "
      "the final metrics leave out the others",
      scored, *config().result.server);
    notify(node_event{{}, whole.time, text, event_severity::warning});
  }
  // The run stops here, so this cut's models become the final ones.
  slices_.clear();
  whole.final = true;
  notify(whole);
  for (auto& [id, model] : personal_models_) {
    model.report.final = true;
    if (!offline_.contains(id))
      notify(model.report);
  }
  // Without [stopping], no personal models were kept. After a stop by a privacy
  // budget or a callback, they come with the workers' final reports.
  if (!is_result && !config().stopping.options.is_enabled()) {
    server_model_ = std::move(whole);
    complete_personal_models();
  }
}

void server_cuts::report_rows(const evaluation_report& report,
                              metrics_row row) {
  row.consensus_distance = 0; // there is one parameter vector
  notify(row);
  for (const auto& edge : report.edges)
    if (edge.messages_sent > 0)
      notify(edge_row_of(report.position, report.stamp.source, edge,
                         &edge_counters_[edge.peer]));
}

void server_cuts::set_offline(node_id node) {
  offline_.insert(node);
}

void server_cuts::set_online(node_id node, int64_t) {
  offline_.erase(node);
}

void server_cuts::flush() {
  is_flushed_ = true;
  if (!server_model_.weights.empty())
    close(std::exchange(server_model_, {}));
  // An incomplete set of slices cannot be evaluated, but still yields a row.
  for (auto& [position, known] : slices_) {
    const auto& report = known.begin()->second;
    if (report.stamp.source == config().servers.front().server)
      report_rows(report, unscored_row(report));
  }
  slices_.clear();
  for (const auto& [id, report] : std::exchange(awaiting_server_, {}))
    report_rows(report, unscored_row(report));
}

void server_cuts::visit_state(state_visitor& visitor,
                              caf::actor_system& system) {
  auto visit_field = [&](const char* description, auto& value) {
    visit_serialized(system, visitor, description, value);
  };
  auto visit_values = [&](const char* name, auto& map, const char* field) {
    visit_map(visitor, name, map,
              [&](auto& value) { visit_field(field, value); });
  };
  visit_map(visitor, "parts", slices_,
            [&](auto& reports) { visit_values("servers", reports, "part"); });
  visit_field("server_model", server_model_);
  visit_values("awaiting_server", awaiting_server_, "report");
  visit_map(visitor, "personal_models", personal_models_,
            [&](snapshot_evaluated& model) {
              visit_field("report", model.report);
              visit_value(visitor, "row", model.row);
            });
  if (!latest_models_.empty() || is_state_reader(visitor))
    visit_added(visitor, "checkpoints", [&] {
      visit_values("latest_models", latest_models_, "report");
    });
  visit_value(visitor, "reported", reported_);
  visit_field("offline", offline_);
  visit_values("accounts", edge_counters_, "edges");
}

} // namespace caps
