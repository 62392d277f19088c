// Polls the head of a cluster run every second and writes its metrics to a
// local recording, so that the viewer can follow the run remotely.

#include "runtime/reporting/viewer/cluster_status_recorder.hpp"

#include "actors/observation/metric_columns.hpp"
#include "messages/base/errors.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/format/schema.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cmath>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <utility>

namespace caps {

namespace {

constexpr auto status_poll_interval = std::chrono::seconds{1};

/// Returns the metadata of a recording that has only metrics. The status does
/// not tell the nodes' roles, so all are recorded as peers.
recording_metadata facts_of(const nlohmann::json& status) {
  recording_metadata result;
  result.meta = {{"schema", std::to_string(recording_version)},
                 {"version", version_text()},
                 {"scenario", ""},
                 {"scenario_name", status.at("scenario").get<std::string>()},
                 {"clock", "real"},
                 {"level", "metrics"},
                 {"layout", "[]"}};
  std::map<int64_t, std::set<int64_t>> neighbors;
  if (auto links = status.find("links"); links != status.end())
    for (const auto& link : *links)
      neighbors[link.at("from").get<int64_t>()].insert(
        link.at("to").get<int64_t>());
  for (const auto& entry : status.at("nodes")) {
    auto id = entry.at("node").get<node_id>();
    result.nodes.push_back({id, "peer", fmt::format("node {}", id),
                            nlohmann::json(neighbors[id]).dump()});
  }
  return result;
}

} // namespace

cluster_status_recorder::cluster_status_recorder(
  status_query ask, const std::filesystem::path& recording)
  : query_status_(std::move(ask)),
    writer_(recording, facts_of(query_status_())),
    thread_([this](const std::stop_token& stop) { work(stop); }) {}

void cluster_status_recorder::work(const std::stop_token& stop) {
  // Poll until the run ends or the head stops answering. In both cases, finish
  // the recording, so that the viewer no longer treats it as live.
  std::string ending = "the run has ended";
  auto code = exit_code::success;
  try {
    std::mutex mutex;
    std::unique_lock lock{mutex};
    std::condition_variable_any stop_requested;
    while (!stop.stop_requested() && write(query_status_()))
      stop_requested.wait_for(lock, stop, status_poll_interval,
                              [] { return false; });
  } catch (const std::exception& e) {
    ending = fmt::format("lost contact with the head: {}", e.what());
    code = exit_code::lost;
  }
  try {
    writer_.finish({{"ended", nlohmann::json{{"code", static_cast<int>(code)},
                                             {"text", ending}}
                                .dump()}});
  } catch (const error&) {
    // The disk is full; the viewer shows the data written so far.
  }
}

bool cluster_status_recorder::write(const nlohmann::json& status) {
  auto time = std::llround(1e9 * status.at("seconds").get<double>());
  auto add = [&](node_id node, const std::string& name,
                 const nlohmann::json& value, std::optional<int64_t> step) {
    if (value.is_number())
      writer_.add(recorded_metric{0, time, node, std::nullopt, step, name,
                                  value.get<double>()});
  };
  for (const auto& entry : status.at("nodes")) {
    auto node = entry.at("node").get<node_id>();
    auto step = entry.at("step").get<int64_t>();
    add(node, "steps", entry.at("step"), step);
    for (const auto& [name, value] : entry.items())
      if (parse_metric_column(name))
        add(node, name, value, step);
  }
  add(no_node, "steps_per_second", status.at("steps_per_second"), std::nullopt);
  writer_.commit();
  return status.at("phase") != "over";
}

} // namespace caps
