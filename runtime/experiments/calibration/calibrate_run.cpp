#include "runtime/experiments/calibration/calibrate_run.hpp"

#include "messages/base/atomic_file.hpp"
#include "runtime/experiments/calibration/calibration.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/format/printable.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

namespace fs = std::filesystem;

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

json_object json_of(const compute_model& x) {
  return {{"step_time", to_text(x.step_time)},
          {"step_time_std", to_text(x.step_time_std)}};
}

json_object json_of(const run_throughput& x) {
  return {{"gradients", x.gradients},
          {"seconds", x.seconds},
          {"gradients_per_second", x.gradients_per_second()},
          {"waiting", x.waiting},
          {"mean_staleness", x.mean_staleness()}};
}

/// Returns a key such as "network.uplink" or "host.3.uplink".
std::string key_of(const calibration& all, const network_parameter& x) {
  return x.host
           ? fmt::format("host.{}.{}", all.hosts[*x.host].name, name_of(x.key))
           : fmt::format("network.{}", name_of(x.key));
}

json_object json_of(const calibration& all) {
  auto result = json_of(all.throughput);
  result["compute"] = json_of(all.compute.shared);
  result["nodes"] = json_object::object();
  for (const auto& [id, compute] : all.compute.nodes)
    result["nodes"][std::to_string(id)] = json_of(compute);
  result["network"] = json_object::object();
  result["hosts"] = json_object::object();
  for (const auto& parameter : all.network.parameters) {
    auto& table = parameter.host
                    ? result["hosts"][all.hosts[*parameter.host].name]
                    : result["network"];
    table[std::string{name_of(parameter.key)}] = value_text(parameter);
    result["status"][key_of(all, parameter)] = words_for(parameter.status).json;
  }
  result["network"]["packet_loss"] = all.scenario.network.packet_loss;
  result["network"]["congestion_control"]
    = all.scenario.network.congestion_control;
  result["messages"] = all.messages;
  result["error"] = json_number(all.network.error);
  result["notes"] = all.notes;
  return result;
}

void print_compute(const std::string& table, const compute_model& x) {
  print("{:26} {:13} standard deviation {}\n", table + ".step_time",
        to_text(x.step_time), to_text(x.step_time_std));
}

void print_calibration(const fs::path& recording, const calibration& all) {
  const auto& run = all.throughput;
  print("{}: {} gradients in {:.3f} s, {:.1f} per second; nodes waited {:.1f} "
        "% of the time; mean staleness {:.3f}\n",
        recording.string(), run.gradients, run.seconds,
        run.gradients_per_second(), 100 * run.waiting, run.mean_staleness());
  print_compute("compute", all.compute.shared);
  for (const auto& [id, compute] : all.compute.nodes)
    print_compute(fmt::format("node.{}", id), compute);
  for (const auto& x : all.network.parameters)
    print("{:26} {:13} {}\n", key_of(all, x), value_text(x),
          words_for(x.status).text);
  print("{:26} {:<13} given, with {}\n", "network.packet_loss",
        all.scenario.network.packet_loss,
        all.scenario.network.congestion_control);
  if (all.network.error)
    print("residual error: {:.1f} % of the delay, over {} messages\n",
          100 * *all.network.error, all.messages);
  for (const auto& x : all.notes)
    print("note: {}\n", x);
}

void write_scenario(scenario& scenario, const fs::path& file,
                    const fs::path& recording) {
  std::error_code reported_below;
  fs::create_directories(file.parent_path(), reported_below);
  write_file(file, fmt::format(
                     "# Virtual-clock scenario with [compute] and [network] "
                     "fitted to\n#   {}\n#\n#   caps_runtime --scenario {}\n{}",
                     printable(recording.string()), printable(file.string()),
                     to_toml(scenario)));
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

} // namespace

exit_code calibrate_run(const calibrate_options& options,
                        const components& registry) {
  check_options(options);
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
