// Collects the cuts of a decentralized run, for the evaluator. A cut is one
// model from each peer at the same position, such as the end of epoch 3.
//
// Closing a cut reports its rows of metrics and may stop the run early. The
// file also computes the consensus distance of single communication rounds, for
// rounds.csv.

#include "actors/evaluation/peer_cuts.hpp"

#include "actors/evaluation/node_reports.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/node/serialized_state.hpp"
#include "actors/observation/row_state.hpp"
#include "models/io/state_archive.hpp"
#include "models/rules/distance.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/model_parts.hpp"

#include <algorithm>
#include <iterator>

namespace caps {

namespace {

/// Collects one vector per node on `device`. Vectors restored from a file are
/// in host memory.
template <class Record>
std::vector<at::Tensor> tensors(const std::map<node_id, Record>& nodes,
                                tensor_payload Record::* which,
                                c10::Device device) {
  std::vector<at::Tensor> result;
  result.reserve(nodes.size());
  for (const auto& [id, model] : nodes)
    result.push_back(to_tensor(model.*which).to(device));
  return result;
}

} // namespace

void peer_cuts::expect_all_nodes() {
  if (config().evaluates_at_start) {
    closed_position_ = -1;
    for (node_id id = 0; id < config().nodes; ++id)
      reported_[id] = -1;
  }
  live_count_by_position_[closed_position_] = config().nodes;
}

template <class Record>
peer_cuts::vectors peer_cuts::keep(const std::map<int64_t, Record>& records,
                                   int64_t key, const vectors& model) {
  if (records.size() <= 2 || key <= std::next(records.begin())->first)
    return model;
  return {config().spill(model.weights), config().spill(model.buffers)};
}

void peer_cuts::add(evaluation_report report) {
  if (stopping().stopped_at())
    return;
  auto id = report.stamp.source;
  auto has_model = !report.weights.empty(); // neither crashed nor Byzantine
  if (has_model) // final weights are saved before they are scored
    notify(report);
  auto is_joined = config().result.is_joined();
  auto row = is_joined ? unscored_row(report) : scorer().score(report);
  // A cut does not wait for offline nodes, so it may already be closed.
  if (report.position <= closed_position_) {
    report_late(report, row);
  } else {
    auto& record = open_[report.position];
    record.rows[id] = row;
    record.edges[id] = report.edges;
    // The stamp's version is the step that produced the model. It is older than
    // the row if the node reports the model of its last complete round.
    if (auto step = static_cast<int64_t>(report.stamp.version);
        has_model && step != row.step)
      record.model_steps[id] = step;
    if (has_model)
      record.parameters[id]
        = keep(open_, report.position, {report.weights, report.buffers});
  }
  // Keep a finished node's model, because it is part of all later cuts.
  if (report.final) {
    auto& last = ended_[id] = {row, std::nullopt, report.edges};
    if (has_model && is_joined)
      last.omitted_steps
        = row.step - static_cast<int64_t>(report.stamp.version);
    // Exclude a node that has left from later averages.
    if (has_model && !offline_.contains(id))
      last.last = {report.weights, report.buffers};
    else
      check_owners();
  }
  if (has_model && !is_joined)
    notify_scored(report, row);
  count(report);
  close_complete_positions();
  if (report.final)
    close_complete_rounds();
}

void peer_cuts::report_late(const evaluation_report& report,
                            const metrics_row& row) {
  notify(row);
  for (const auto& edge : report.edges)
    if (edge.messages_sent > 0)
      notify(edge_row_of(report.position, report.stamp.source, edge,
                         restarts().edges_of(edge.peer)));
}

void peer_cuts::close_complete_positions() {
  // Each node reports positions in order, so a position is complete once the
  // slowest live node has reached it.
  while (!open_.empty() && !stopping().stopped_at()) {
    auto& [position, record] = *open_.begin();
    if (!live_count_by_position_.empty()
        && live_count_by_position_.begin()->first < position)
      return;
    close(position, record);
    closed_position_ = position;
    open_.erase(open_.begin());
  }
}

void peer_cuts::close(int64_t position, position_record& record) {
  if (config().times.has_interval())
    repeat_final_rows(position, record);
  if (config().result.is_joined())
    return close_joined(position, record);
  auto nodes = record.parameters;
  for (const auto& [id, ended] : ended_)
    if (ended.row.position < position && ended.last)
      nodes.emplace(id, *ended.last);
  // Compute the columns that need all models, and add them to every row.
  std::optional<double> disagreement;
  metric_set mean_model;
  if (!nodes.empty()) {
    auto weights = tensors(nodes, &vectors::weights, config().options.device());
    if (weights.front().numel() > 0)
      disagreement = consensus_distance(weights);
    if (config().mean_model)
      mean_model = evaluate_mean_model(nodes, record, mean_of(weights));
  }
  for (auto& [id, row] : record.rows) {
    row.consensus_distance = disagreement;
    row.mean_model = mean_model;
    notify(row);
  }
  report_edges(record, nodes);
  stop_if_due(position, record);
}

evaluation_report peer_cuts::final_report(const position_record& record,
                                          node_id id) {
  const auto& row = record.rows.at(id);
  evaluation_report result;
  result.stamp.source = id;
  result.stamp.step = row.step;
  result.stamp.version = static_cast<uint64_t>(
    record.model_steps.contains(id) ? record.model_steps.at(id) : row.step);
  result.position = row.position;
  result.final = true;
  result.weights = record.parameters.at(id).weights;
  result.buffers = record.parameters.at(id).buffers;
  return result;
}

void peer_cuts::repeat_final_rows(int64_t position,
                                  position_record& record) const {
  for (const auto& [id, end] : ended_) {
    if (end.row.position >= position || !end.last)
      continue;
    record.parameters[id] = *end.last;
    auto& row = record.rows[id] = end.row;
    row.position = position;
    row.train = {};
    row.train_samples = row.batches = 0;
    row.compute_time = {};
    if (!config().result.is_joined())
      notify(snapshot_evaluated{final_report(record, id), row});
  }
}

bool peer_cuts::is_last(int64_t position) const {
  if (is_flushed_)
    return true;
  if (config().times.has_interval())
    return live_count_by_position_.empty() && open_.size() == 1;
  return std::ranges::any_of(ended_, [&](const auto& entry) {
    return entry.second.last && entry.second.row.position == position;
  });
}

bool peer_cuts::has_left(node_id id, int64_t position) const {
  auto end = ended_.find(id);
  return end != ended_.end() && end->second.row.position == position
         && !end->second.last;
}

bool peer_cuts::stop_if_due(int64_t position, const position_record& record) {
  // Never stop at a cut that lacks a live node, which may have skipped it or
  // not have reached it in time. The other nodes alone do not represent the
  // run, and the missing node would have no final model.
  if (config().times.is_enabled())
    for (node_id id = 0; id < config().nodes; ++id) {
      auto end = ended_.find(id);
      auto holds_model = end == ended_.end() ? !offline_.contains(id)
                                             : end->second.last.has_value();
      if (holds_model && !record.rows.contains(id))
        return false;
    }
  std::vector<metrics_row> rows;
  for (const auto& [id, model] : record.parameters)
    if (!has_left(id, position))
      rows.push_back(record.rows.at(id));
  uint64_t model_steps = 0;
  for (const auto& row : rows)
    model_steps += final_report(record, row.node).stamp.version;
  if (!stopping().stops_after(rows, model_steps, is_last(position)))
    return false;
  for (const auto& row : rows)
    notify(final_report(record, row.node));
  return true;
}

metric_set
peer_cuts::evaluate_mean_model(const std::map<node_id, vectors>& nodes,
                               const position_record& record,
                               const at::Tensor& weights) {
  if (config().result.test.common.indices.empty())
    return {};
  // The average of a single model is that model, so reuse its score.
  auto only = record.rows.find(nodes.begin()->first);
  if (nodes.size() == 1 && only != record.rows.end()
      && config().result.test.own.empty())
    return only->second.test;
  auto all = tensors(nodes, &vectors::buffers, config().options.device());
  auto buffers
    = keep_counters(config().model->layout(), mean_of(all), all.front());
  return scorer().score("the mean model", config().result.test.common, weights,
                        buffers);
}

void peer_cuts::report_edges(const position_record& record,
                             const std::map<node_id, vectors>& nodes) {
  auto device = config().options.device();
  auto counters_of = [&](node_id id) -> const std::vector<edge_record>* {
    if (auto i = record.edges.find(id); i != record.edges.end())
      return &i->second;
    auto i = ended_.find(id);
    return i != ended_.end() ? &i->second.edges : nullptr;
  };
  // Both directions of an edge share one pass over the models.
  std::map<std::pair<node_id, node_id>, double> distances;
  auto distance_between = [&](node_id a, node_id b) {
    auto [entry, is_new]
      = distances.try_emplace({std::min(a, b), std::max(a, b)});
    if (is_new)
      entry->second = distance(to_tensor(nodes.at(a).weights).to(device),
                               to_tensor(nodes.at(b).weights).to(device));
    return entry->second;
  };
  for (const auto& [from, edges] : record.edges) {
    for (const auto& edge : edges) {
      if (edge.messages_sent == 0)
        continue;
      auto row = edge_row_of(record.rows.at(from).position, from, edge,
                             counters_of(edge.peer));
      if (nodes.contains(from) && nodes.contains(edge.peer))
        row.distance = distance_between(from, edge.peer);
      notify(row);
    }
  }
}

// -- a model in parts ---------------------------------------------------------

void peer_cuts::close_joined(int64_t position, position_record& record) {
  std::map<node_id, evaluation_report> reports;
  for (const auto& [id, model] : record.parameters)
    if (!has_left(id, position))
      reports[id] = final_report(record, id);
  for (const auto& [id, ended] : ended_)
    if (ended.row.position < position && ended.last)
      reports[id] = last_model_of(id);
  // A cut may lack a part, as when it has only the last row of a node that has
  // ended between two evaluations. Its rows then have no scores.
  metrics_row scores;
  auto joined = record.parameters.empty()
                  ? std::nullopt
                  : join(std::move(reports), scores.consensus_distance);
  if (joined) {
    joined->position = position;
    auto scored = scorer().score(*joined);
    notify_scored(*joined, scored);
    scores.validation = std::move(scored.validation);
    scores.test = std::move(scored.test);
  }
  for (auto& [id, row] : record.rows) {
    if (!row.crashed) {
      row.validation = scores.validation;
      row.test = scores.test;
      row.consensus_distance = scores.consensus_distance;
      if (config().mean_model)
        row.mean_model = scores.test;
    }
    notify(row);
  }
  report_edges(record, /*nodes=*/{});
  if (joined && stop_if_due(position, record)) {
    joined->final = true;
    notify(*joined);
  }
}

evaluation_report peer_cuts::last_model_of(node_id id) const {
  const auto& ended = ended_.at(id);
  evaluation_report result;
  result.stamp.step = ended.row.step;
  result.stamp.version
    = static_cast<uint64_t>(ended.row.step - ended.omitted_steps);
  result.weights = ended.last->weights;
  result.buffers = ended.last->buffers;
  return result;
}

std::optional<evaluation_report>
peer_cuts::join(std::map<node_id, evaluation_report> reports,
                std::optional<double>& distance) const {
  const auto& model = config().model->describe();
  evaluation_report result;
  result.stamp.source = no_node;
  for (const auto& [id, own] : reports)
    result.stamp.step = std::max(result.stamp.step, own.stamp.step);
  std::erase_if(reports, [&](const auto& entry) {
    return !owns_any_part(model, entry.first);
  });
  auto is_one_step = earlier().rewind(reports);
  std::map<int64_t, preset_weights> models;
  for (const auto& [id, own] : reports) {
    models[id] = {to_tensor(own.weights).cpu(), to_tensor(own.buffers).cpu()};
    result.stamp.version = std::max(result.stamp.version, own.stamp.version);
  }
  if (find_lost_part(model.parts, [&](auto id) { return models.contains(id); }))
    return std::nullopt;
  // A protocol may keep a tied weight equal only at the end of each step.
  if (result.stamp.version > 0 && (is_one_step || !config().is_synchronous()))
    if (auto problem = find_broken_tie(model, models, config().shard_sizes,
                                       config().train->loading().is_aligned))
      scorer().fail(error_code::fault, *problem);
  if (!is_one_step && is_flushed_ && config().is_synchronous()
      && config().times.has_duration())
    notify(node_event{{},
                      config().times.duration.count(),
                      "the parts of the joined model are more than one step "
                      "apart, so it has the latest of each; if the protocol "
                      "intends that, declare asynchronous = True",
                      event_severity::warning});
  auto joined = join_parts(model, models);
  distance = distance_among_owners(model, models, joined.weights);
  result.weights = to_payload(joined.weights);
  result.buffers = to_payload(joined.buffers);
  return result;
}

void peer_cuts::report_final_joined() {
  std::map<node_id, evaluation_report> reports;
  for (const auto& [id, ended] : ended_)
    if (ended.last)
      reports[id] = last_model_of(id);
  std::optional<double> unused;
  auto joined = join(std::move(reports), unused);
  if (!joined)
    return check_owners();
  joined->final = true;
  notify(*joined);
}

void peer_cuts::check_owners() {
  auto may_have_model = [this](int64_t id) {
    auto end = ended_.find(static_cast<node_id>(id));
    return end != ended_.end() ? end->second.last.has_value() : !is_flushed_;
  };
  if (config().result.is_joined())
    if (auto loss
        = find_lost_part(config().model->describe().parts, may_have_model))
      scorer().fail(error_code::node_lost, *loss);
}

// -- communication rounds -----------------------------------------------------

void peer_cuts::add_round(const node_report& report) {
  if (report.stamp.step <= closed_round_ || stopping().stopped_at())
    return;
  auto& record = rounds_[report.stamp.step];
  record.time = std::max(record.time, report.time);
  record.nodes[report.stamp.source]
    = keep(rounds_, report.stamp.step, {report.weights, {}});
  close_complete_rounds();
}

void peer_cuts::close_complete_rounds() {
  while (!rounds_.empty() && !stopping().stopped_at()) {
    auto& [step, record] = *rounds_.begin();
    auto nodes = record.nodes;
    auto missing = static_cast<size_t>(config().nodes) - nodes.size();
    // Nodes that finished before this round contribute their final parameters.
    if (missing > 0 && missing <= ended_.size() + offline_.size()) {
      for (const auto& [id, ended] : ended_) {
        missing -= record.nodes.count(id) == 0 ? 1 : 0;
        if (ended.last)
          nodes.emplace(id, *ended.last);
      }
      for (auto id : offline_)
        missing -= record.nodes.count(id) == 0 ? 1 : 0;
    }
    if (missing > 0)
      return;
    std::erase_if(nodes,
                  [](const auto& x) { return x.second.weights.empty(); });
    if (!nodes.empty()) {
      auto disagreement = consensus_distance(
        tensors(nodes, &vectors::weights, config().options.device()));
      notify(round_row{step, to_seconds(std::chrono::nanoseconds{record.time}),
                       disagreement});
    }
    closed_round_ = step;
    rounds_.erase(rounds_.begin());
  }
}

// -- offline nodes ------------------------------------------------------------

void peer_cuts::count(const evaluation_report& report) {
  auto& last = reported_[report.stamp.source];
  if (offline_.erase(report.stamp.source) == 0
      && --live_count_by_position_[last] == 0)
    live_count_by_position_.erase(last);
  last = report.position;
  if (!report.final)
    ++live_count_by_position_[last];
}

void peer_cuts::set_offline(node_id node) {
  if (!offline_.insert(node).second)
    return;
  auto last = reported_[node];
  if (--live_count_by_position_[last] == 0)
    live_count_by_position_.erase(last);
  close_complete_positions();
  close_complete_rounds();
}

void peer_cuts::set_online(node_id node, int64_t position) {
  if (offline_.erase(node) == 0)
    return;
  reported_[node] = position;
  ++live_count_by_position_[position];
}

void peer_cuts::flush() {
  is_flushed_ = true;
  // Some nodes may have ended without a final report.
  live_count_by_position_.clear();
  close_complete_positions();
  if (config().result.is_joined())
    report_final_joined();
}

// -- run snapshots ------------------------------------------------------------

void peer_cuts::visit_state(state_visitor& visitor, caf::actor_system& system) {
  auto visit_field = [&](const char* description, auto& value) {
    visit_serialized(system, visitor, description, value);
  };
  auto visit_vectors = [&](vectors& model) {
    visit_field("weights", model.weights);
    visit_field("buffers", model.buffers);
  };
  auto visit_edges
    = [&](std::vector<edge_record>& edges) { visit_field("edges", edges); };
  visit_map(visitor, "epochs", open_, [&](position_record& record) {
    visit_map(visitor, "rows", record.rows,
              [&](metrics_row& row) { visit_value(visitor, "row", row); });
    visit_map(visitor, "parameters", record.parameters, visit_vectors);
    visit_value(visitor, "model_steps", record.model_steps);
    visit_map(visitor, "edges", record.edges, visit_edges);
  });
  visit_map(visitor, "rounds", rounds_, [&](round_record& record) {
    visit_value(visitor, "time", record.time);
    visit_map(visitor, "nodes", record.nodes, visit_vectors);
  });
  visit_map(visitor, "ended", ended_, [&](ended_node& ended) {
    visit_value(visitor, "row", ended.row);
    auto has_model = ended.last.has_value();
    visit_value(visitor, "lives", has_model);
    if (has_model && !ended.last)
      ended.last.emplace();
    if (has_model)
      visit_vectors(*ended.last);
    visit_edges(ended.edges);
    visit_unless_zero(visitor, "omitted_steps", ended.omitted_steps);
  });
  visit_value(visitor, "reported", reported_);
  visit_value(visitor, "living_at", live_count_by_position_);
  visit_value(visitor, "closed_epoch", closed_position_);
  visit_value(visitor, "closed_round", closed_round_);
  visit_field("offline", offline_);
}

} // namespace caps
