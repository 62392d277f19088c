// Converts a run's live status to JSON, and formats that JSON as the text of
// `caps_runtime status`. `behind` lists the nodes with the fewest steps. For a
// link between two processes, `waiting` counts the messages in its send queue.

#include "runtime/reporting/metrics/live_status_tracker.hpp"

#include "actors/observation/metric_columns.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

nlohmann::json json_of(const std::optional<double>& x) {
  return x && std::isfinite(*x) ? nlohmann::json(*x) : nlohmann::json(nullptr);
}

nlohmann::json links_of(const link_table& table) {
  auto result = nlohmann::json::array();
  for (const auto& [edge, traffic] : table.all()) {
    nlohmann::json link{{"from", edge.first}, {"to", edge.second}};
    if (const auto& sent = traffic.sent) {
      link["bytes"] = sent->bytes;
      link["messages"] = sent->messages;
      link["waiting"] = sent->waiting;
      link["retransmissions"] = sent->retransmissions;
    }
    if (const auto& received = traffic.received) {
      link["latency_median"] = json_of(received->latency_median);
      link["latency_p99"] = json_of(received->latency_p99);
    }
    result.push_back(std::move(link));
  }
  return result;
}

std::string links_text(const nlohmann::json& links) {
  if (links.empty())
    return {};
  auto time = [](const nlohmann::json& link, const char* key) {
    auto i = link.find(key);
    return i != link.end() && i->is_number()
             ? fmt::format("{:.3g}", 1e3 * i->get<double>())
             : std::string{"-"};
  };
  auto result = fmt::format("{:>8}{:>8}{:>12}{:>10}{:>12}{:>12}\n", "from",
                            "to", "MB sent", "waiting", "median ms", "p99 ms");
  for (const auto& link : links)
    result += fmt::format(
      "{:>8}{:>8}{:>12.1f}{:>10}{:>12}{:>12}\n", link.at("from").get<node_id>(),
      link.at("to").get<node_id>(), 1e-6 * link.value("bytes", 0.0),
      link.value("waiting", uint64_t{0}), time(link, "latency_median"),
      time(link, "latency_p99"));
  return result;
}

/// Reads the metrics of one node's JSON status.
metrics_row parse_status_metrics(const nlohmann::json& node) {
  metrics_row result;
  for (const auto& [name, value] : node.items())
    if (auto column = parse_metric_column(name); column && value.is_number())
      column->set(result, value.get<double>());
  return result;
}

} // namespace

nlohmann::json to_json(const live_status& status) {
  nlohmann::json result;
  result["scenario"] = status.name;
  result["phase"] = status.phase;
  result["seconds"] = status.seconds;
  result["steps_per_second"] = status.steps_per_second;
  result["behind"] = status.behind;
  auto& nodes = result["nodes"] = nlohmann::json::array();
  for (size_t i = 0; i < status.nodes.size(); ++i) {
    const auto& node = status.nodes[i];
    nodes.push_back({{"node", i},
                     {"step", node.step},
                     {"finished", node.finished},
                     {"offline", node.offline},
                     {position_key(status.unit), node.position},
                     {"train_loss", json_of(node.train.get(loss_metric))},
                     {"bytes_sent", node.bytes_sent},
                     {"messages_sent", node.messages_sent}});
    for (const auto& [name, value] : node.test)
      nodes.back()["test_" + name] = json_of(value);
  }
  result["links"] = links_of(status.links);
  return result;
}

std::string status_text(const nlohmann::json& status) {
  auto result = fmt::format("{}: {}, {:.1f} s, {:.1f} steps/s\n",
                            status.at("scenario").get<std::string>(),
                            status.at("phase").get<std::string>(),
                            status.at("seconds").get<double>(),
                            status.at("steps_per_second").get<double>());
  if (auto hosts = status.find("hosts"); hosts != status.end())
    for (const auto& host : *hosts)
      result += fmt::format(
        "{:>8}  {:<13}  nodes {}\n", host.at("name").get<std::string>(),
        host.at("state").get<std::string>(),
        host.value("nodes", nlohmann::json::array()).dump());
  // A node is marked as the slowest only if some online node is not in
  // `behind`, so that nodes in lockstep get no mark.
  const auto& behind = status.at("behind");
  const auto& nodes = status.at("nodes");
  auto online = std::ranges::count_if(
    nodes, [](const auto& x) { return !x.value("offline", false); });
  metric_text_columns train{"train", {loss_metric}, 11}, test{"test", {}, 11};
  for (const auto& node : nodes)
    test.names.merge(parse_status_metrics(node).test.names());
  // The third column counts in the unit of the run's evaluations.
  std::string unit = "epoch";
  for (auto other :
       {progress_unit::step, progress_unit::round, progress_unit::interval})
    if (!nodes.empty() && nodes.front().contains(position_key(other)))
      unit = position_key(other);
  auto width = unit.size() + 2;
  result += fmt::format("{:>8}{:>10}{:>{}}{}{}\n", "node", "step", unit, width,
                        train.header(), test.header());
  for (const auto& node : nodes) {
    const auto& id = node.at("node");
    auto is_behind = std::find(behind.begin(), behind.end(), id) != behind.end()
                     && std::ssize(behind) < online;
    auto metrics = parse_status_metrics(node);
    result += fmt::format("{:>8}{:>10}{:>{}}{}{}  {}\n", id.get<int64_t>(),
                          node.at("step").get<int64_t>(),
                          node.value(unit, int64_t{0}), width,
                          train.row(metrics.train), test.row(metrics.test),
                          node.at("finished").get<bool>() ? "finished"
                          : node.value("offline", false)  ? "offline"
                          : is_behind                     ? "slowest"
                                                          : "");
  }
  if (auto links = status.find("links"); links != status.end())
    result += links_text(*links);
  return result;
}

} // namespace caps
