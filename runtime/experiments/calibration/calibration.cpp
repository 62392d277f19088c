#include "runtime/experiments/calibration/calibration.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <system_error>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Longer traces are subsampled at a fixed stride.
constexpr size_t times_max = 50'000;

using times = std::vector<int64_t>;

/// Writes the times in seconds and returns the path to use in the scenario.
std::string write_trace(const fs::path& folder, const std::string& name,
                        const times& all, const std::string& what) {
  auto file = folder / name;
  std::ofstream out{file};
  out << fmt::format("# {}, in seconds\n", what);
  auto every = (all.size() + times_max - 1) / times_max;
  for (size_t i = 0; i < all.size(); i += every)
    out << fmt::format("{:.9f}\n",
                       static_cast<double>(std::max<int64_t>(0, all[i])) / 1e9);
  out.close();
  if (!out)
    throw error(fmt::format("{}: cannot write file", file.string()));
  return file.string();
}

template <class Map>
times pooled(const Map& all) {
  times result;
  for (const auto& [key, x] : all)
    result.insert(result.end(), x.begin(), x.end());
  return result;
}

compute_model compute_with_trace(const std::string& trace) {
  compute_model result;
  result.trace = trace;
  return result;
}

/// Returns `link` with its delay model replaced by a trace.
link_model link_with_trace(link_model link, const std::string& trace) {
  link_model fresh;
  link.latency = fresh.latency;
  link.jitter = fresh.jitter;
  link.distribution = fresh.distribution;
  link.bandwidth = fresh.bandwidth;
  link.trace = trace;
  return link;
}

/// Returns the scenario's link settings for a directed edge.
link_override edge_of(const scenario& x, node_id from, node_id to) {
  link_override result;
  result.link = x.link;
  for (const auto& y : x.link_overrides)
    if ((y.from == from && y.to == to)
        || (y.bidirectional && y.from == to && y.to == from))
      result = y;
  result.from = from;
  result.to = to;
  result.bidirectional = false;
  return result;
}

} // namespace

scenario calibrate_scenario(scenario run, const run_timings& measured,
                            calibration_detail detail, const fs::path& traces) {
  if (measured.step_times.empty())
    throw input_error("cannot calibrate: no gradient was computed in this run");
  std::error_code problem;
  fs::create_directories(traces, problem);
  if (problem)
    throw error(fmt::format("{}: cannot create directory: {}", traces.string(),
                            problem.message()));
  const auto original = run;
  run.name += "-calibrated";
  run.clock = "virtual";
  run.node_overrides.clear();
  run.link_overrides.clear();
  run.compute = compute_with_trace(write_trace(
    traces, "steps.txt", pooled(measured.step_times), "steps of all nodes"));
  auto latencies = pooled(measured.latencies);
  if (!latencies.empty())
    run.link = link_with_trace(original.link,
                               write_trace(traces, "latencies.txt", latencies,
                                           "latencies of all edges"));
  if (detail == calibration_detail::pooled)
    return run;
  for (const auto& [id, all] : measured.step_times)
    run.node_overrides.push_back(
      {id,
       {},
       compute_with_trace(write_trace(traces, fmt::format("steps-{}.txt", id),
                                      all,
                                      fmt::format("steps of node {}", id)))});
  if (detail == calibration_detail::nodes)
    return run;
  for (const auto& [ends, all] : measured.latencies) {
    auto [from, to] = ends;
    auto edge = edge_of(original, from, to);
    edge.link = link_with_trace(
      edge.link,
      write_trace(traces, fmt::format("latencies-{}-{}.txt", from, to), all,
                  fmt::format("latencies from node {} to node {}", from, to)));
    run.link_overrides.push_back(std::move(edge));
  }
  return run;
}

} // namespace caps
