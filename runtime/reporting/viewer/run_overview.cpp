// Summarizes a recording as JSON for the viewer: its scenario, nodes and
// traffic per edge. The outline is the run's description in the metadata; its
// `target_note` says which values are projected to a large simulated model.

#include "runtime/reporting/viewer/run_overview.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <toml++/toml.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <unordered_map>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

/// A graph with more edges is sent without any, so the page draws only its
/// nodes.
constexpr size_t edges_max = 20'000;

struct edge_sum {
  int64_t messages = 0;
  uint64_t bytes = 0;
  int64_t latency = 0;
};

/// Returns the names of the protocol, topology, model and dataset.
json scenario_overview(recording_file& file) {
  auto result = json::object();
  toml::table scenario;
  try {
    scenario = parse_toml(file.meta("scenario").value_or(""), "scenario");
  } catch (const input_error&) {
    // The debugger reports the parse error.
  }
  if (auto name = scenario["protocol"]["name"].value<std::string>())
    result["protocol"] = *name;
  if (auto text = file.meta(outline_key)) { // a cluster's status has none
    auto outline = run_outline::parse(*text, file.path().string());
    result["topology"] = outline.topology;
    result["model"] = outline.model;
    result["data"] = outline.dataset;
    if (!outline.target_note.empty())
      result["target_note"] = outline.target_note;
  }
  return result;
}

json nodes_json(recording_file& file, const event_index& events) {
  auto roles = file.roles();
  auto result = json::array();
  for (size_t i = 0; i < file.nodes().size(); ++i) {
    const auto& node = file.nodes()[i];
    result.push_back({{"id", node.id},
                      {"role", roles.role_of(node.id)},
                      {"name", node.name},
                      {"events", events.of_node(i).size()}});
  }
  return result;
}

/// Returns the topology's edges and any others that carried messages, with the
/// traffic of the first `count` events.
/// @param node if set, only the edges from and to this node
json edges_json(const recording_file& file, const event_index& events,
                size_t count, std::optional<size_t> node) {
  auto is_wanted = [&](size_t from, size_t to) {
    return !node || from == *node || to == *node;
  };
  auto key = [](size_t from, size_t to) {
    return static_cast<uint64_t>(from) << 32 | static_cast<uint64_t>(to);
  };
  // Enter the topology's edges first, so that those without traffic appear too.
  std::unordered_map<uint64_t, edge_sum> sums;
  std::unordered_map<int64_t, size_t> indices;
  for (size_t i = 0; i < file.nodes().size(); ++i)
    indices[file.nodes()[i].id] = i;
  for (size_t i = 0; i < file.nodes().size(); ++i)
    for (auto id : file.nodes()[i].neighbors)
      if (auto other = indices.find(id);
          other != indices.end() && is_wanted(i, other->second))
        sums[key(i, other->second)];
  for (size_t i = 0; i < count; ++i) {
    const auto& event = events[i];
    auto from = static_cast<size_t>(event.source),
         to = static_cast<size_t>(event.node);
    if (!event.travels() || event.node < 0 || !is_wanted(from, to))
      continue;
    auto& sum = sums[key(from, to)];
    ++sum.messages;
    sum.bytes += event.bytes;
    sum.latency += event.time - events.begin_of(event);
  }
  auto all = json::array();
  if (sums.size() > edges_max && !node)
    return all;
  if (sums.size() > edges_max)
    std::erase_if(sums,
                  [](const auto& entry) { return entry.second.messages == 0; });
  auto keys = std::ranges::to<std::vector>(std::views::keys(sums));
  std::ranges::sort(keys);
  for (auto edge : keys | std::views::take(edges_max)) {
    const auto& sum = sums[edge];
    all.push_back({edge >> 32, edge & 0xffffffff, sum.messages, sum.bytes,
                   sum.messages == 0 ? 0 : sum.latency / sum.messages});
  }
  return all;
}

} // namespace

int64_t end_of(recording_file& file, const event_index& events) {
  query latest{file, "SELECT max(time) FROM metric"};
  return std::max(events.end(), latest.first_integer().value_or(0));
}

json facts_of(recording_file& file, const event_index& events) {
  auto ended = file.ending();
  return {{"name", file.meta("scenario_name")
                     .value_or(file.path().parent_path().filename().string())},
          {"file", file.path().string()},
          {"scenario", scenario_overview(file)},
          {"clock", file.meta("clock").value_or("")},
          {"seed", file.meta("seed").value_or("")},
          {"level", file.meta("level").value_or("")},
          {"started", file.meta("started").value_or("")},
          {"ended", ended.is_object() ? ended : nullptr},
          {"problem", events.problem()},
          {"has_model", file.meta("layout") != "[]"},
          {"first", file.first()},
          {"nodes", nodes_json(file, events)},
          {"edges", edges_json(file, events, events.size(), std::nullopt)}};
}

json edges_of(const recording_file& file, const event_index& events,
              size_t node, uint32_t event) {
  return edges_json(file, events,
                    event == indexed_event::no_event ? 0 : event + 1, node);
}

} // namespace caps
