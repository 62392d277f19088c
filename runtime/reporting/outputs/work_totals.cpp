// Computes the goodput of a run and the participation of its clients. Goodput
// compares methods: its denominator depends on the nodes' hardware and on the
// run's time, but not on how long the method makes the nodes wait.

#include "runtime/reporting/outputs/work_totals.hpp"

#include "actors/node/online_times.hpp"
#include "messages/base/options.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/reporting/outputs/throughput.hpp"

#include <algorithm>
#include <span>

namespace caps {

namespace {

/// The mean time of a step that a node's compute model declares.
double declared_step_seconds(const compute_model& speed, bool is_simulated,
                             int64_t batches) {
  auto seconds = to_seconds(speed.step_time) * static_cast<double>(batches);
  if (const auto& trace = speed.trace_times; trace && is_simulated) {
    seconds = 0;
    for (auto time : *trace)
      seconds += to_seconds(time) / static_cast<double>(trace->size());
  }
  auto slowdown = is_simulated ? speed.slowdown : std::max(speed.slowdown, 1.0);
  return seconds * slowdown + to_seconds(speed.delay);
}

/// How long `client` is online before `end`.
double seconds_online(const online_times& times, node_id client,
                      std::chrono::nanoseconds end) {
  std::chrono::nanoseconds total{0};
  for (std::chrono::nanoseconds time{0}; time < end;) {
    auto status = times.at(client, time);
    auto until = std::min(status.until, end);
    if (status.is_online)
      total += until - time;
    time = until;
  }
  return to_seconds(total);
}

} // namespace

bool work_totals::is_training_node(node_id node) const {
  return node >= 0 && node < plan_.scenario.nodes;
}

void work_totals::notify(const run_event& event) {
  match(
    event, [&](const work_report& report) { add(report); },
    [&](const view_row& view) { add(view); },
    [&](const steps_taken& taken) {
      if (is_training_node(taken.node))
        nodes_[taken.node].steps += taken.count;
    },
    [&](const metrics_row& row) {
      seconds_ = std::max(seconds_, row.time);
      if (is_training_node(row.node))
        nodes_[row.node].evaluated_step = row.step;
      else if (row.node == plan_.scenario.nodes)
        apply_uploads_before(row.step);
    },
    [&](const evaluation_report& report) {
      // The result of a peer is the model of its last complete round.
      if (report.final && plan_.training.servers.empty()
          && is_training_node(report.stamp.source) && !report.weights.empty())
        nodes_[report.stamp.source].unfinished_steps = std::max<int64_t>(
          0, report.stamp.step - static_cast<int64_t>(report.stamp.version));
    },
    [&](const stopping_report& report) {
      has_stopped_early_ = !report.reason.empty();
    });
}

void work_totals::add(const work_report& report) {
  auto source = report.stamp.source;
  if (source == no_node)
    has_all_reports_ = true;
  if (is_training_node(source)) {
    auto& node = nodes_[source];
    node.timed_steps += report.steps;
    node.compute_seconds
      += to_seconds(std::chrono::nanoseconds{report.compute_time});
  }
  // Each parameter server gets a slice of the same update, so count the first.
  if (plan_.training.has_idle_nodes || source == plan_.scenario.nodes)
    for (const auto& entry : report.contributions)
      if (is_training_node(entry.node))
        add(entry, source);
  if (source == plan_.scenario.nodes)
    apply_uploads_before(report.stamp.step);
}

void work_totals::apply(const contribution& upload) {
  nodes_[upload.node].accepted_steps += upload.steps;
  if (upload.weight > 0)
    uploads_[upload.round].emplace_back(upload.node, upload.weight);
}

void work_totals::apply_uploads_before(int64_t round) {
  auto later = std::ranges::stable_partition(
    buffered_, [round](const auto& upload) { return upload.round < round; });
  for (const auto& upload : std::span{buffered_.begin(), later.begin()})
    apply(upload);
  buffered_.erase(buffered_.begin(), later.begin());
}

void work_totals::add(const contribution& entry, node_id aggregator) {
  auto& node = nodes_[entry.node];
  switch (entry.what) {
    case contribution::kind::sampled:
      ++node.client.sampled;
      break;
    case contribution::kind::accepted:
      ++node.client.accepted;
      node.client.staleness += entry.staleness;
      node.has_uploads = node.has_uploads || entry.steps > 0;
      if (aggregator == plan_.scenario.nodes)
        buffered_.push_back(entry);
      else
        apply(entry);
      break;
    case contribution::kind::late:
      ++node.client.late;
      node.late_steps += entry.steps;
      break;
    case contribution::kind::lost:
      ++node.client.lost;
      break;
  }
}

void work_totals::add(const view_row& view) {
  if (plan_.membership != nullptr)
    for (auto node : plan_.membership->absent)
      if (std::ranges::binary_search(view.live_nodes, node))
        joined_.try_emplace(node, view.caused);
}

int64_t work_totals::used_steps(const node_work& node) const {
  // An upload says how many steps it has. Other replies do not, so the steps of
  // a client that sends only those are divided evenly among its requests.
  if (const auto& client = node.client; client.sampled > 0)
    return node.has_uploads ? node.accepted_steps
                            : node.steps * client.accepted / client.sampled;
  // Nodes train on until they learn that an evaluation has ended the run.
  auto steps = has_stopped_early_ ? std::min(node.steps, node.evaluated_step)
                                  : node.steps;
  // A worker pushes its steps at the end of a round, or of its budget.
  auto unfinished = node.unfinished_steps;
  if (const auto& training = plan_.training;
      !training.servers.empty() && training.times.has_duration()
      && training.protocol->timing().fragments == 1)
    unfinished = node.evaluated_step % plan_.facts.outline.local_steps;
  return std::max<int64_t>(0, steps - node.late_steps - unfinished);
}

std::vector<double> work_totals::step_times() const {
  std::vector<double> result;
  result.reserve(static_cast<size_t>(plan_.scenario.nodes));
  auto is_simulated = plan_.scenario.clock == "virtual";
  for (node_id id = 0; id < plan_.scenario.nodes; ++id)
    result.push_back(
      declared_step_seconds(plan_.nodes[static_cast<size_t>(id)].compute,
                            is_simulated, plan_.training.accumulation_steps));
  // The real clock, a launched program or a protocol's own functions have other
  // step times than the declared ones, by about the same factor on all nodes.
  double measured = 0;
  double declared = 0;
  for (const auto& [id, node] : nodes_)
    if (node.timed_steps > 0) {
      measured += node.compute_seconds;
      declared += static_cast<double>(node.timed_steps)
                  * result[static_cast<size_t>(id)];
    }
  if (measured <= 0 || declared <= 0)
    return {};
  for (auto& seconds : result)
    seconds *= measured / declared;
  for (const auto& [id, node] : nodes_)
    if (node.timed_steps > 0 && node.compute_seconds > 0)
      result[static_cast<size_t>(id)]
        = node.compute_seconds / static_cast<double>(node.timed_steps);
  return result;
}

double work_totals::online_fraction(node_id node) const {
  if (seconds_ <= 0)
    return 1;
  if (const auto& times = plan_.training.availability) {
    auto end = std::chrono::round<std::chrono::nanoseconds>(
      std::chrono::duration<double>{seconds_});
    return seconds_online(*times, node, end) / seconds_;
  }
  if (plan_.membership == nullptr || !plan_.membership->absent.contains(node))
    return 1;
  auto joined = joined_.find(node);
  return joined != joined_.end()
           ? std::max(0.0, 1 - to_seconds(joined->second) / seconds_)
           : 0;
}

std::optional<double> work_totals::goodput() const {
  if (!has_all_reports_)
    return std::nullopt;
  auto times = step_times();
  double possible = 0;
  for (size_t id = 0; id < times.size(); ++id) {
    if (times[id] <= 0) // a node without a step time has no limit
      return std::nullopt;
    possible
      += seconds_ * online_fraction(static_cast<node_id>(id)) / times[id];
  }
  if (possible <= 0)
    return std::nullopt;
  double used = 0;
  for (const auto& [id, node] : nodes_)
    used += static_cast<double>(used_steps(node));
  // In the full-length run, starting and ending take a smaller part of the
  // time than in the short one that was observed.
  if (auto full = rates_.conclude().extrapolated) {
    auto observed = rates_.totals();
    used *= full->totals.steps / observed.steps;
    possible *= full->totals.seconds / observed.seconds;
  }
  return std::min(used / possible, 1.0);
}

std::map<node_id, client_participation> work_totals::participation() const {
  std::map<node_id, client_participation> result;
  if (!has_all_reports_)
    return result;
  for (const auto& [id, node] : nodes_)
    if (node.client.sampled > 0)
      result.emplace_hint(result.end(), id, node.client);
  for (const auto& [round, uploads] : uploads_) {
    double total = 0;
    for (auto [client, weight] : uploads)
      total += weight;
    for (auto [client, weight] : uploads)
      result[client].weight += weight / total;
  }
  return result;
}

} // namespace caps
