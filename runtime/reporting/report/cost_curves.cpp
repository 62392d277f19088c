// A run's metrics as functions of their cost in time and traffic. Reports,
// plots and studies compare runs with these curves. Nodes report at different
// times, so a point averages each node's latest value.
//
// A cut is one joint evaluation of the nodes, numbered by its position, such as
// the epoch. The first server has the id `run.nodes`.

#include "runtime/reporting/report/cost_curves.hpp"

#include "actors/observation/cut_times.hpp"
#include "actors/observation/metric_aggregate.hpp"
#include "actors/observation/metric_columns.hpp"
#include "runtime/reporting/outputs/latest_values.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iterator>
#include <set>
#include <utility>

namespace caps {

namespace {

constexpr size_t points_between_cuts_max = 2000;

/// A node's new value in a column, or its departure if `row` is null.
struct curve_update {
  double time = 0;
  node_id node = no_node;
  const metrics_row* row = nullptr;
  double value = 0;
};

using curve_updates = std::vector<curve_update>;

/// Skips the rows without a finite time, which only a corrupt file has.
std::map<std::string, curve_updates>
updates_by_column(const finished_run& run) {
  std::map<std::string, curve_updates> result;
  for (const auto& row : run.rows) {
    if (!std::isfinite(row.time))
      continue;
    auto values = metric_columns(row);
    values.emplace_back("bytes_sent", static_cast<double>(row.bytes_sent));
    if (row.learning_rate)
      values.emplace_back("lr", *row.learning_rate);
    if (row.consensus_distance)
      values.emplace_back("consensus_distance", *row.consensus_distance);
    for (const auto& [column, value] : values)
      result[column].push_back({row.time, row.node, &row, value});
  }
  return result;
}

/// Returns the curve of a column that has one value per evaluation instead of
/// one per node, such as the consensus distance.
std::vector<cost_point> curve_of_cuts(const curve_updates& updates) {
  cut_times<double> cuts;
  std::map<int64_t, double> values;
  for (const auto& update : updates) {
    cuts.add(update.row->position, update.time);
    values[update.row->position] = update.value;
  }
  std::vector<cost_point> result;
  for (auto [position, value] : values) {
    auto time = cuts.at(position);
    if (!result.empty() && result.back().time == time)
      result.pop_back();
    result.push_back({time, value, value, value});
  }
  return result;
}

/// Merges the rows of a run's nodes into one curve per column.
class cost_curve_builder {
public:
  /// @param rows one update per row of `run`; not empty
  cost_curve_builder(const finished_run& run, curve_updates rows)
    : run_(run), rows_(std::move(rows)) {
    std::ranges::stable_sort(rows_, {}, &curve_update::time);
    for (const auto& update : rows_)
      indices_.try_emplace(update.node);
    size_t count = 0;
    for (auto& [node, index] : indices_)
      index = count++;
    find_cut_times();
    find_departures();
  }

  /// Returns the total bytes that all nodes have sent, by time.
  std::map<double, uint64_t> traffic() const {
    std::map<node_id, uint64_t> sent;
    std::map<int64_t, uint64_t> by_position;
    std::map<double, uint64_t> result;
    uint64_t total = 0;
    for (const auto& update : rows_) {
      auto bytes = update.row->bytes_sent;
      auto added = bytes - std::exchange(sent[update.node], bytes);
      by_position[update.row->position] += added;
      total += added;
      result[update.time] = total;
    }
    if (is_federated())
      return result;
    // A worker reports its uploads only after the server's reply, so the
    // server's model would seem cheaper than it was. At each row of the server,
    // count at least the bytes that all nodes report for that evaluation.
    total = 0;
    for (auto& [position, bytes] : by_position) {
      total += bytes;
      bytes = total;
    }
    uint64_t least = 0;
    for (const auto& update : rows_) {
      if (update.node == run_.nodes)
        least = std::max(least, by_position[update.row->position]);
      result[update.time] = std::max(result[update.time], least);
    }
    return result;
  }

  std::vector<cost_point> curve(const std::string& name,
                                curve_updates updates) const {
    if (is_column_of_cut(name))
      return curve_of_cuts(updates);
    // Choose the nodes whose values form the curve: the first server if it has
    // the scores, and otherwise the training nodes.
    auto is_score = is_score_column(name);
    auto is_training = name.starts_with("train_");
    curve_updates of_workers;
    curve_updates of_server;
    for (const auto& update : updates) {
      if (update.node < run_.nodes)
        of_workers.push_back(update);
      else if (update.node == run_.nodes)
        of_server.push_back(update);
    }
    std::vector<cost_point> result;
    // A federated server has the training metrics of the round's clients.
    if ((is_score || (is_training && is_federated())) && !of_server.empty()
        && of_server.back().row->position > 0) {
      updates = std::move(of_server);
    } else if ((is_score || is_training || name == "bytes_sent")
               && !of_workers.empty()) {
      // Before training, the server's model stands for all personal ones.
      if (is_score)
        result = curve_of_cuts(of_server);
      updates = std::move(of_workers);
    }
    // Start the curve only once all initial nodes have a value. An earlier mean
    // would describe only the fastest nodes.
    std::set<size_t> awaited;
    if (is_score || !run_.has_servers())
      for (const auto& update : updates)
        if (!run_.joining || !run_.joining->contains(update.node))
          awaited.insert(indices_.at(update.node));
    append_means(name, std::move(updates), std::move(awaited), result);
    return result;
  }

private:
  bool is_federated() const {
    return run_.outline.roles.training_role == "client";
  }

  void find_cut_times() {
    cut_times<double> cuts;
    for (const auto& update : rows_)
      cuts.add(update.row->position, update.time);
    for (const auto& update : rows_) {
      cut_times_.insert(cuts.at(update.row->position));
      if (update.node == run_.nodes)
        cut_times_.insert(update.time);
    }
  }

  /// Finds the times at which nodes drop out of the means: when a membership
  /// view removes them, or when they are lost for good.
  void find_departures() {
    std::map<node_id, const metrics_row*> last;
    std::set<node_id> members;
    for (const auto& update : rows_) {
      if (!run_.is_server(update.node)) {
        last[update.node] = update.row;
        members.insert(update.node);
      }
    }
    std::map<node_id, double> removed_at;
    for (const auto& view : run_.views) {
      auto time = std::min(std::chrono::duration<double>(view.time).count(),
                           rows_.back().time);
      std::set<node_id> live(view.live_nodes.begin(), view.live_nodes.end());
      for (auto node : members) {
        if (live.contains(node) || !last.contains(node))
          continue;
        removed_at[node] = time;
        if (time < last.at(node)->time) // it returns with its next value
          departures_.push_back({time, node, nullptr, 0});
      }
      members = std::move(live);
    }
    for (auto node : run_.excluded_nodes) {
      if (!last.contains(node))
        continue;
      // A crashed node's last row has no scores, and gives the time of the
      // crash. A node whose process was lost has no such row, so use the time
      // of the view that removed it.
      const auto& row = *last.at(node);
      auto time = row.test.empty() && row.validation.empty()
                    ? row.time
                    : std::max(row.time, removed_at[node]);
      departures_.push_back({time, node, nullptr, 0});
    }
  }

  /// Appends the points of a curve to `to`. As in `metric_aggregate`, training
  /// metrics are weighted by `train_weight`, and perplexities are averaged as
  /// losses.
  void append_means(const std::string& name, curve_updates updates,
                    std::set<size_t> awaited,
                    std::vector<cost_point>& to) const {
    auto column = parse_metric_column(name).value_or(metric_column{});
    auto is_perplexity = column.metric == perplexity_metric;
    auto totals_of = [&](const curve_update& update) -> value_totals {
      if (update.row == nullptr)
        return {};
      auto weight
        = column.split == &metrics_row::train ? train_weight(*update.row) : 1.0;
      auto term = update.value;
      if (is_perplexity)
        term = (update.row->*column.split)
                 .get(loss_metric)
                 .value_or(std::log(term));
      return {weight * term, weight, update.value, update.value};
    };
    updates.insert(updates.end(), departures_.begin(), departures_.end());
    std::ranges::stable_sort(updates, {}, &curve_update::time);
    // A curve has a point at each cut. Add points between the cuts too, except
    // in a federated run, whose traffic is known only once the server has
    // reported its own bytes.
    auto times = cut_times_;
    auto stride = updates.size() / points_between_cuts_max + 1;
    if (!is_federated())
      for (size_t i = 0; i < updates.size(); i += stride)
        times.insert(updates[i].time);
    latest_values latest{indices_.size(), std::move(awaited)};
    auto next = updates.begin();
    for (auto time : times) {
      for (; next != updates.end() && next->time <= time; ++next)
        latest.set(indices_.at(next->node), totals_of(*next));
      if (!latest.take_point())
        continue;
      const auto& all = latest.totals();
      auto mean = all.sum / all.weight;
      to.push_back(
        {time, is_perplexity ? std::exp(mean) : mean, all.min, all.max});
    }
  }

  const finished_run& run_;
  /// In ascending time.
  curve_updates rows_;
  /// Each node's index in `latest_values`.
  std::map<node_id, size_t> indices_;
  /// The times of the cuts, and of the first server's rows.
  std::set<double> cut_times_;
  curve_updates departures_;
};

} // namespace

uint64_t cost_curves::bytes_at(double time) const {
  auto after = traffic.upper_bound(time);
  return after == traffic.begin() ? 0 : std::prev(after)->second;
}

cost_curves cost_curves_of(const finished_run& run) {
  cost_curves result;
  auto columns = updates_by_column(run);
  if (columns.empty())
    return result;
  cost_curve_builder builder{run, columns.at("bytes_sent")};
  result.traffic = builder.traffic();
  for (auto& [name, updates] : columns)
    result.columns[name] = builder.curve(name, std::move(updates));
  return result;
}

} // namespace caps
