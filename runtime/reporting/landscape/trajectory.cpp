// Reads the path of the parameters during training from the snapshots in a
// recording, so that a loss landscape can show it. Peers give one path for
// their mean or their joined model, unless `whose` selects one node or each. A
// run with parameter servers has only the path of their joined slices.

#include "runtime/reporting/landscape/trajectory.hpp"

#include "messages/base/errors.hpp"
#include "models/rules/distance.hpp"
#include "models/training/model_parts.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/reporting/report/run_summary.hpp"

#include <ATen/ops/cat.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace caps {

namespace {

/// The ID and step of a parameter snapshot.
struct parameter_snapshot_ref {
  int64_t id = 0;
  int64_t step = 0;
};

/// Identifies a point of a trajectory: a position, such as the epoch, and the
/// index of the snapshot within that position. Unlike step counts, these pairs
/// are comparable between nodes.
using moment = std::pair<int64_t, int64_t>;
using moments = std::map<moment, parameter_snapshot_ref>;

/// Indexes the parameter snapshots by node and time.
std::map<node_id, moments> find_snapshots(recording_file& file) {
  std::map<node_id, moments> result;
  query rows{file, "SELECT id, node, step, epoch FROM snapshot WHERE kind = "
                   "'parameters' ORDER BY id"};
  while (rows.next()) {
    parameter_snapshot_ref snapshot{rows.number(0), rows.number(2)};
    auto& own = result[rows.node(1)];
    auto position = rows.number(3);
    auto number = int64_t{0};
    if (!own.empty() && own.rbegin()->first.first == position) {
      // Skip duplicate snapshots of the same step.
      if (own.rbegin()->second.step == snapshot.step)
        continue;
      number = own.rbegin()->first.second + 1;
    }
    own.insert_or_assign(moment{position, number}, snapshot);
  }
  return result;
}

/// Selects at most `max` evenly spaced points, including the first and the
/// last.
std::vector<moment> subsample_snapshot_points(const std::vector<moment>& all,
                                              size_t max) {
  max = std::max<size_t>(2, max);
  if (all.size() <= max)
    return all;
  std::vector<moment> result;
  for (size_t i = 0; i < max; ++i)
    result.push_back(all[i * (all.size() - 1) / (max - 1)]);
  return result;
}

/// Reads trajectories, each from the snapshots of one or more nodes.
class trajectory_reader {
public:
  trajectory_reader(recording_file& file, const run_plan& plan)
    : file_(file), plan_(plan), snapshots_(find_snapshots(file)) {}

  std::vector<trajectory> read(const trajectory_choice& whose,
                               size_t points_max) {
    const auto& servers = plan_.training.servers;
    if (!servers.empty()) {
      std::vector<node_id> all;
      for (const auto& slice : servers)
        all.push_back(slice.server);
      if (whose.node && *whose.node != all.front())
        refuse(*whose.node);
      if (whose.each)
        throw input_error(fmt::format(
          "--trajectory nodes: {} has parameter snapshots only of its server; "
          "remove the option",
          file_.path().string()));
      return {read_one("", all, points_max)};
    }
    if (plan_.result.is_joined() && (whose.node || whose.each))
      throw input_error(fmt::format(
        "--trajectory: no node of {} has a whole model; remove the option",
        file_.path().string()));
    if (whose.node)
      return {read_node(*whose.node, points_max)};
    auto nodes = plan_.training.times.has_duration() ? included_nodes()
                                                     : surviving_nodes();
    if (find_lost_part(plan_.describe_model().parts, [&](auto id) {
          return std::ranges::contains(nodes, id);
        }))
      return {};
    if (!whose.each)
      return {read_one("", nodes, points_max)};
    std::vector<trajectory> result;
    for (auto node : nodes)
      result.push_back(
        read_node(node, points_max / std::max<size_t>(1, nodes.size())));
    return result;
  }

private:
  /// Returns the nodes that trained until the end, because a node that was lost
  /// early would cut the mean trajectory short. These are the nodes that
  /// reached one of the last two epochs or, in a run that counts steps, the
  /// last periodic snapshot.
  std::vector<node_id> surviving_nodes() const {
    int64_t required = 0;
    auto counts_epochs = file_.unit() == progress_unit::epoch;
    for (const auto& [node, own] : snapshots_) {
      if (counts_epochs)
        required = std::max(required, own.rbegin()->first.first - 1);
      else if (own.size() > 1)
        required = std::max(required, std::next(own.rbegin())->first.first);
    }
    std::vector<node_id> result;
    for (const auto& [node, own] : snapshots_)
      if (own.rbegin()->first.first >= required)
        result.push_back(node);
    return result;
  }

  /// Returns the nodes that were not lost, for a run with `training.duration`.
  /// In such a run, a node with little progress may simply be slow.
  std::vector<node_id> included_nodes() const {
    auto end = read_run_end(file_);
    std::vector<node_id> result;
    for (const auto& [node, own] : snapshots_)
      if (!end || !std::ranges::contains(end->excluded_nodes, node))
        result.push_back(node);
    return result;
  }

  trajectory read_node(node_id node, size_t points_max) {
    if (!snapshots_.contains(node))
      refuse(node);
    return read_one(fmt::format("node {}", node), {node}, points_max);
  }

  trajectory read_one(std::string name, const std::vector<node_id>& nodes,
                      size_t points_max) {
    trajectory result{std::move(name), {}, file_.unit()};
    for (const auto& when :
         subsample_snapshot_points(common(nodes), points_max))
      result.points.push_back(read_point(when, nodes));
    return result;
  }

  /// Returns the points at which all `nodes` have a snapshot. With
  /// `training.duration`, nodes end at different steps, so a last point
  /// combines each node's final snapshot.
  std::vector<moment> common(const std::vector<node_id>& nodes) const {
    std::vector<moment> result;
    if (nodes.empty() || !snapshots_.contains(nodes.front()))
      return result;
    for (const auto& [when, unused] : snapshots_.at(nodes.front()))
      if (std::ranges::all_of(nodes, [&](node_id node) {
            auto own = snapshots_.find(node);
            return own != snapshots_.end() && own->second.contains(when);
          }))
        result.push_back(when);
    if (plan_.training.times.has_duration() && !result.empty()) {
      auto last = result.back();
      for (auto node : nodes)
        last = std::max(last, snapshots_.at(node).rbegin()->first);
      if (last != result.back())
        result.push_back(last);
    }
    return result;
  }

  trajectory_point read_point(const moment& when,
                              const std::vector<node_id>& nodes) {
    std::vector<at::Tensor> vectors;
    trajectory_point result{when.first, 0, {}};
    for (auto node : nodes) {
      const auto& snapshot
        = std::prev(snapshots_.at(node).upper_bound(when))->second;
      vectors.push_back(vector_of(file_, read_snapshot(file_, snapshot.id)));
      result.step = std::max(result.step, snapshot.step);
    }
    // Servers hold slices of one model, and peers hold whole models to average.
    auto has_servers = !plan_.training.servers.empty();
    if (!has_servers)
      for (const auto& weights : vectors)
        check(weights);
    std::map<int64_t, preset_weights> by_node;
    for (size_t i = 0; i < nodes.size(); ++i)
      by_node[nodes[i]].weights = vectors[i];
    result.weights = vectors.size() == 1 ? vectors.front()
                     : has_servers       ? at::cat(vectors)
                     : plan_.result.is_joined()
                       ? join_parts(plan_.describe_model(), by_node).weights
                       : mean_of(vectors);
    check(result.weights);
    result.weights = result.weights.to(plan_.training.options.dtype());
    return result;
  }

  void check(const at::Tensor& weights) const {
    auto numel = plan_.model->layout().numel();
    if (weights.numel() != numel)
      throw data_error(fmt::format("{}: corrupt recording: a snapshot has {} "
                                   "parameters, but the model has {}",
                                   file_.path().string(), weights.numel(),
                                   numel));
  }

  [[noreturn]] void refuse(node_id node) const {
    throw input_error(fmt::format("{}: no parameter snapshots of node {}",
                                  file_.path().string(), node));
  }

  recording_file& file_;
  const run_plan& plan_;
  std::map<node_id, moments> snapshots_;
};

} // namespace

std::vector<trajectory> read_trajectories(recording_file& file,
                                          const run_plan& plan,
                                          const trajectory_choice& whose,
                                          size_t points_max) {
  auto result = trajectory_reader{file, plan}.read(whose, points_max);
  std::erase_if(result, [](const trajectory& x) { return x.points.empty(); });
  return result;
}

} // namespace caps
