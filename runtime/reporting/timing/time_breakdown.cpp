// Explains where the time of a recorded run went, for reports and the viewer.
// Combines how each node spent its time with the load of each link, and formats
// both as JSON.

#include "runtime/reporting/timing/time_breakdown.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/reporting/outputs/console.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>

namespace caps {

namespace {

/// The overview of a large run has this many nodes from each group.
constexpr size_t overview_group_max = 8;

/// A smaller part of the time would be shown as 0 %.
constexpr double shown_fraction_min = 0.005;

/// A cause is named if it explains this part of the waiting time.
constexpr double named_cause_min = 0.15;

double fraction_of(const node_time& node, double node_time::* part) {
  return node.total() > 0 ? node.*part / node.total() : 0;
}

std::string percent_text(double fraction) {
  return fmt::format("{:.0f} %", 100 * fraction);
}

/// Returns the mean time of the training nodes. Servers and sites do not train,
/// so they would distort it.
node_time mean_time(const time_breakdown& breakdown) {
  const auto& nodes = breakdown.nodes;
  auto count = std::ranges::count(nodes, false, &node_time::is_server);
  node_time result{fmt::format("mean of {}s", breakdown.training_role)};
  for (const auto& node : nodes)
    for (auto part : time_parts)
      if (!node.is_server)
        result.*part.seconds += node.*part.seconds / static_cast<double>(count);
  return result;
}

std::string mean_time_text(const time_breakdown& breakdown) {
  auto shares = time_shares_text(breakdown);
  auto causes = awaited_text(breakdown);
  return fmt::format(
    "On average, a {} is in the run for {}{}{}.{}", breakdown.training_role,
    clock_text(mean_time(breakdown).total()), shares.empty() ? "" : ": ",
    shares, causes.empty() ? "" : " It waits for " + causes + ".");
}

/// Returns the rows of a chart: the mean of the training nodes, then all
/// nodes, or for a large run the servers and the busiest and most idle nodes.
std::vector<node_time> overview_of(const time_breakdown& breakdown) {
  if (breakdown.nodes.empty())
    return {};
  std::vector<node_time> result{mean_time(breakdown)};
  if (breakdown.nodes.size() <= 3 * overview_group_max) {
    result.insert(result.end(), breakdown.nodes.begin(), breakdown.nodes.end());
    return result;
  }
  // A large run shows three groups: the first servers and sites, the busiest
  // training nodes, and the most idle ones.
  std::vector<node_time> others;
  for (const auto& node : breakdown.nodes)
    if (!node.is_server)
      others.push_back(node);
    else if (result.size() <= overview_group_max)
      result.push_back(node);
  std::ranges::stable_sort(others, std::greater{}, [](const node_time& node) {
    auto idle = node.total() - node.compute;
    return node.compute - idle;
  });
  for (size_t i = 0; i < others.size(); ++i)
    if (i < overview_group_max || i + overview_group_max >= others.size())
      result.push_back(others[i]);
  return result;
}

nlohmann::ordered_json times_json(const std::vector<node_time>& nodes) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& node : nodes) {
    nlohmann::ordered_json row{{"name", node.name}, {"total", node.total()}};
    for (auto part : time_parts)
      row[part.name] = node.*part.seconds;
    result.push_back(std::move(row));
  }
  return result;
}

} // namespace

time_breakdown time_breakdown_of(recording_file& file,
                                 const event_index& events) {
  time_breakdown result;
  if (!events.problem().empty())
    result.notes.push_back("Later events are omitted: " + events.problem());
  if (events.size() == 0) {
    result.notes.emplace_back("The recording has no events; a time breakdown "
                              "needs recording.level = \"events\".");
    return result;
  }
  critical_path path{file, events};
  auto networks = path.networks();
  if (networks.empty())
    result.notes.push_back(
      "Latency counts as transfer and link utilization is unknown, because the "
      "network cannot be loaded: "
      + path.problem());
  result.training_role = file.roles().training_role;
  std::optional<online_times> availability;
  try {
    availability = read_availability(file);
  } catch (const error& e) {
    result.notes.push_back(fmt::format(
      "Offline clients count as unsampled, because their trace cannot be "
      "loaded: {}",
      e.what()));
  }
  result.nodes = node_times(file, events, path, availability);
  if (!networks.empty())
    result.links = link_loads(events, networks.back());
  if (networks.size() > 1)
    result.notes.push_back(fmt::format(
      "Link utilization covers the time since the network changed at {:.4g} s.",
      static_cast<double>(events.time_of_number(networks.back().after()))
        / 1e9));
  if (file.meta("duration"))
    result.notes.emplace_back(
      "A computation or transfer that was unfinished at training.duration has "
      "no event, and so does not count as compute or transfer.");
  if (file.meta("clock") != "virtual")
    result.notes.emplace_back(
      "On the real clock, only the scenario's latencies and capacities are "
      "known. Delays of the physical network and of message handling count as "
      "transfer.");
  return result;
}

time_breakdown read_time_breakdown(recording_file& file) {
  event_index events{file};
  while (events.read(file, std::chrono::minutes{1}))
    continue;
  return time_breakdown_of(file, events);
}

std::string time_shares_text(const time_breakdown& breakdown) {
  auto mean = mean_time(breakdown);
  std::vector<std::string> parts;
  for (auto part : time_parts)
    if (auto fraction = fraction_of(mean, part.seconds);
        fraction > shown_fraction_min)
      parts.push_back(fmt::format("{} {}", percent_text(fraction), part.name));
  return join(parts);
}

std::string awaited_text(const time_breakdown& breakdown) {
  if (fraction_of(mean_time(breakdown), &node_time::waiting)
      <= shown_fraction_min)
    return "";
  double waiting = 0;
  std::map<int32_t, double> seconds_by_cause;
  for (const auto& node : breakdown.nodes)
    if (!node.is_server) {
      waiting += node.waiting;
      for (const auto& [cause, seconds] : node.awaited)
        seconds_by_cause[cause] += seconds;
    }
  std::multimap<double, int32_t, std::greater<>> main_causes;
  for (const auto& [cause, seconds] : seconds_by_cause)
    if (seconds >= named_cause_min * waiting)
      main_causes.emplace(seconds / waiting, cause);
  std::vector<std::string> parts;
  for (const auto& [fraction, cause] : main_causes)
    parts.push_back(fmt::format(
      "{} ({}{})",
      cause == node_time::timers
        ? "timeouts and timers"
        : breakdown.nodes[static_cast<size_t>(cause)].name,
      percent_text(fraction), parts.empty() ? " of the waiting time" : ""));
  return join(parts);
}

nlohmann::ordered_json breakdown_json(const time_breakdown& breakdown) {
  using json = nlohmann::ordered_json;
  auto links = json::array();
  for (const auto& link : breakdown.links)
    links.push_back({{"name", link.name},
                     {"capacity", link.capacity},
                     {"bytes", link.bytes},
                     {"utilization", link.utilization}});
  auto findings = json::array();
  if (!breakdown.nodes.empty())
    findings.push_back(mean_time_text(breakdown));
  return {{"findings", std::move(findings)},
          {"notes", breakdown.notes},
          {"overview", times_json(overview_of(breakdown))},
          {"nodes", times_json(breakdown.nodes)},
          {"links", std::move(links)}};
}

} // namespace caps
