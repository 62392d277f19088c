// Implements `caps_runtime calibrate`. Fits [compute] and [network] to a
// recorded run, prints the values and writes a scenario for the virtual clock.
// Given a CSV table of measured round times instead, it fits only the host
// costs: the time that hosts spend on communication and compression.

#include "runtime/experiments/calibration/calibrate_run.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/printable.hpp"
#include "runtime/experiments/calibration/calibration.hpp"
#include "runtime/experiments/calibration/host_cost_fit.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// How a `fit_status` is spelled in the JSON and in the text output.
struct status_words {
  std::string_view json;
  std::string_view text;
};

status_words words_for(fit_status status) {
  constexpr status_words all[]{
    {"fitted", "fitted"},
    {"given", "given"},
    {"lower_bound", "lower bound: any higher capacity fits as well"},
    {"undetermined", "not determined: other values fit as well"}};
  return all[static_cast<size_t>(status)];
}

json_object json_of(const compute_model& compute) {
  return {{"step_time", to_text(compute.step_time)},
          {"step_time_std", to_text(compute.step_time_std)}};
}

json_object json_of(const run_throughput& throughput) {
  return {{"gradients", throughput.gradients},
          {"seconds", throughput.seconds},
          {"gradients_per_second", throughput.gradients_per_second()},
          {"waiting", throughput.waiting},
          {"mean_staleness", throughput.mean_staleness()}};
}

/// Returns a key such as "network.uplink" or "host.3.uplink".
std::string key_of(const calibration& fit, const network_parameter& parameter) {
  return parameter.host
           ? fmt::format("host.{}.{}", fit.hosts[*parameter.host].name,
                         name_of(parameter.key))
           : fmt::format("network.{}", name_of(parameter.key));
}

json_object json_of(const calibration& fit) {
  auto result = json_of(fit.throughput);
  result["compute"] = json_of(fit.compute.shared);
  result["nodes"] = json_object::object();
  for (const auto& [id, compute] : fit.compute.nodes)
    result["nodes"][std::to_string(id)] = json_of(compute);
  result["network"] = json_object::object();
  result["hosts"] = json_object::object();
  for (const auto& parameter : fit.network.parameters) {
    auto& table = parameter.host
                    ? result["hosts"][fit.hosts[*parameter.host].name]
                    : result["network"];
    table[std::string{name_of(parameter.key)}] = value_text(parameter);
    result["status"][key_of(fit, parameter)] = words_for(parameter.status).json;
  }
  result["network"]["packet_loss"] = fit.scenario.network.packet_loss;
  result["network"]["congestion_control"]
    = fit.scenario.network.congestion_control;
  result["messages"] = fit.messages;
  result["error"] = json_number(fit.network.error);
  result["notes"] = fit.notes;
  return result;
}

void print_compute(const std::string& table, const compute_model& compute) {
  print("{:26} {:13} standard deviation {}\n", table + ".step_time",
        to_text(compute.step_time), to_text(compute.step_time_std));
}

void print_calibration(const fs::path& recording, const calibration& fit) {
  const auto& run = fit.throughput;
  print("{}: {} gradients in {:.3f} s, {:.1f} per second; nodes waited {:.1f} "
        "% of the time; mean staleness {:.3f}\n",
        recording.string(), run.gradients, run.seconds,
        run.gradients_per_second(), 100 * run.waiting, run.mean_staleness());
  print_compute("compute", fit.compute.shared);
  for (const auto& [id, compute] : fit.compute.nodes)
    print_compute(fmt::format("node.{}", id), compute);
  for (const auto& parameter : fit.network.parameters)
    print("{:26} {:13} {}\n", key_of(fit, parameter), value_text(parameter),
          words_for(parameter.status).text);
  print("{:26} {:<13} given, with {}\n", "network.packet_loss",
        fit.scenario.network.packet_loss,
        fit.scenario.network.congestion_control);
  if (fit.network.error)
    print("residual error: {:.1f} % of the delay, over {} messages\n",
          100 * *fit.network.error, fit.messages);
  for (const auto& note : fit.notes)
    print("note: {}\n", note);
}

void write_result(const fs::path& file, const std::string& text) {
  std::error_code reported_below;
  fs::create_directories(file.parent_path(), reported_below);
  write_file(file, text);
}

void write_scenario(scenario& scenario, const fs::path& file,
                    const fs::path& recording) {
  write_result(
    file,
    fmt::format("# Virtual-clock scenario with [compute] and [network] "
                "fitted to\n#   {}\n#\n#   caps_runtime --scenario {}\n{}",
                printable(recording.string()),
                printable(shell_quote(file.string())), to_toml(scenario)));
}

void check_options(const calibrate_options& options) {
  for (const auto& setting : options.settings)
    for (const auto& table : tables_of_setting(setting))
      if (table != "network")
        throw input_error(fmt::format(
          "--set {}: calibrate accepts only keys of [network]; set other keys "
          "when you run the calibrated scenario",
          setting));
  if (options.out.empty()) {
    if (options.force)
      throw input_error("--force requires --out");
  } else if (options.out.extension() != ".toml") {
    throw input_error(fmt::format(
      "--out {}: expected a name that ends in .toml", options.out.string()));
  } else if (!options.force && fs::exists(options.out)) {
    throw input_error(fmt::format("{}: already exists; choose another --out, "
                                  "or overwrite it with --force",
                                  options.out.string()));
  }
}

loaded_scenario scenario_to_calibrate(recording_file& file,
                                      const calibrate_options& options,
                                      const components& registry) {
  auto path = file.path().string();
  if (file.events() == 0)
    throw input_error(fmt::format("{}: cannot calibrate to a recording without "
                                  "events; record at level \"events\"",
                                  path));
  auto text = file.meta("scenario");
  if (!text)
    throw data_error(
      fmt::format("{}: the recording contains no scenario", path));
  return parse_recorded_scenario(*text, path + " (scenario)", options.settings,
                                 with_kept_sources(registry, path));
}

/// Writes the fitted and the given keys, for a scenario to include.
void write_host_costs(const host_cost_fit& fit,
                      const calibrate_options& options) {
  auto text = fmt::format("# Host costs fitted to {}\n",
                          printable(options.recording.string()));
  for (const auto& [key, value] : assigned_values(options.settings))
    text += fmt::format("{} = {}\n", key, value);
  for (const auto& [key, value] : fit.values)
    text += fmt::format("network.{} = {}\n", key, toml_string(value));
  write_result(options.out, text);
}

/// Fits the host costs to a CSV table of measured round times, and prints them.
void calibrate_to_table(const calibrate_options& options,
                        const components& registry) {
  if (options.pooled)
    throw input_error(
      "--pooled: all hosts of a table have the same costs; remove this option");
  auto rows
    = read_measured_rounds(options.recording, options.settings, registry);
  auto fit = fit_host_costs(rows, options.settings,
                            {.interrupted = &watch_interrupts()});
  for (size_t i = 0; i < rows.size(); ++i)
    if (auto ratio = fit.predicted_seconds[i] / rows[i].seconds;
        std::abs(ratio - 1) > 0.25)
      print_diagnostic("warning: {}:{}: the best fit gives {:.2g} times the "
                       "measured time, so host costs do not explain this row; "
                       "check the step time and the links of its scenario\n",
                       options.recording.string(), rows[i].line, ratio);
  if (!options.out.empty())
    write_host_costs(fit, options);
  if (options.json)
    return print_json(
      {{"network", std::map(fit.values.begin(), fit.values.end())},
       {"predicted_seconds", fit.predicted_seconds}});
  for (const auto& [key, value] : fit.values)
    print("{:26} {:13} fitted\n", "network." + key, value);
  for (size_t i = 0; i < rows.size(); ++i)
    print("line {}: measured {:.4g} s, simulated {:.4g} s ({:+.1f} %)\n",
          rows[i].line, rows[i].seconds, fit.predicted_seconds[i],
          100 * (fit.predicted_seconds[i] / rows[i].seconds - 1));
  if (!options.out.empty())
    print("{}: host costs to include in a scenario\n", options.out.string());
  flush_standard_output();
}

} // namespace

exit_code calibrate_run(const calibrate_options& options,
                        const components& registry) {
  check_options(options);
  if (options.recording.extension() == ".csv") {
    calibrate_to_table(options, registry);
    return exit_code::success;
  }
  recording_file file{options.recording};
  auto result = calibrate(file, scenario_to_calibrate(file, options, registry),
                          options.settings, options.pooled);
  if (!options.out.empty())
    write_scenario(result.scenario, options.out, options.recording);
  if (options.json) {
    auto json = json_of(result);
    if (!options.out.empty())
      json["scenario"] = options.out.string();
    print_json(json);
    return exit_code::success;
  }
  print_calibration(options.recording, result);
  if (!options.out.empty())
    print("{}: calibrated scenario for the virtual clock\n",
          options.out.string());
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
