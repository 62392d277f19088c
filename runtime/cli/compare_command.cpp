#include "runtime/cli/commands.hpp"

#include "runtime/engine/key_checks.hpp"
#include "runtime/engine/plan.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/sample.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/scenario/reader.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cstdio>
#include <fstream>
#include <set>
#include <string>

namespace caps {

namespace {

/// One table row: a scenario's results over all seeds.
struct line {
  std::string name;
  std::filesystem::path scenario;
  sample mean_accuracy, worst_accuracy, test_loss, distance;
  sample bytes, virtual_seconds, wall_seconds;
  /// Error of a failed run; empty if all runs succeeded.
  std::string failure;
  /// Number of degraded runs.
  size_t degraded = 0;
};

/// Returns `name`, with a numeric suffix if it is already in use.
std::string unused_name(const std::string& name, std::set<std::string>& used) {
  auto result = name;
  for (int i = 2; !used.insert(result).second; ++i)
    result = fmt::format("{}-{}", name, i);
  return result;
}

nlohmann::json read_json(const std::filesystem::path& file) {
  std::ifstream in{file};
  return nlohmann::json::parse(in);
}

void add(sample& to, const nlohmann::json& x) {
  if (x.is_number())
    to.add(x.get<double>());
}

void add_run(line& to, const nlohmann::json& summary) {
  if (summary.at("status") == "degraded")
    ++to.degraded;
  add(to.mean_accuracy, summary.at("mean_test_acc"));
  add(to.worst_accuracy, summary.at("worst_test_acc"));
  add(to.test_loss, summary.at("mean_test_loss"));
  add(to.distance, summary.at("consensus_distance"));
  add(to.bytes, summary.at("bytes_sent"));
  add(to.virtual_seconds, summary.at("virtual_seconds"));
  add(to.wall_seconds, summary.at("wall_seconds"));
}

json_object json_line(const line& x) {
  return {{"name", x.name},
          {"scenario", x.scenario.string()},
          {"mean_test_acc", json_sample(x.mean_accuracy)},
          {"worst_test_acc", json_sample(x.worst_accuracy)},
          {"test_loss", json_sample(x.test_loss)},
          {"consensus_distance", json_sample(x.distance)},
          {"bytes_sent", json_sample(x.bytes)},
          {"virtual_seconds", json_sample(x.virtual_seconds)},
          {"wall_seconds", json_sample(x.wall_seconds)},
          {"degraded", x.degraded},
          {"error",
           x.failure.empty() ? json_object(nullptr) : json_object(x.failure)}};
}

std::string row(const line& x) {
  auto bytes = x.bytes.empty() ? "-" : human_bytes(x.bytes.mean());
  auto name = x.degraded > 0
                ? fmt::format("{} ({} degraded)", x.name, x.degraded)
                : x.name;
  return fmt::format("| {} | {} | {} | {} | {} | {} | {} | {} |{}\n", name,
                     x.mean_accuracy.text(100, 2),
                     x.worst_accuracy.text(100, 2), x.test_loss.text(1, 4),
                     x.distance.text(1, 4), bytes, x.virtual_seconds.text(1, 1),
                     x.wall_seconds.text(1, 1),
                     x.failure.empty() ? "" : " failed: " + x.failure);
}

} // namespace

exit_code compare_command(const cli_options& options, const components& known) {
  const auto& interrupted = watch_interrupts();
  // Validate all scenarios up front instead of failing hours later.
  setup_phase setup{{&interrupted, !options.quiet}};
  std::optional<std::string> arithmetic;
  std::set<std::string> warnings;
  for (const auto& file : options.scenarios) {
    setup.begin("reading the scenarios");
    auto loaded = load_scenario(file, options.all_settings(), known);
    // CPU kernels are selected once per process.
    if (arithmetic.value_or(loaded.content.arithmetic)
        != loaded.content.arithmetic)
      throw input_error(
        fmt::format("{}: arithmetic is \"{}\", but \"{}\" in the preceding "
                    "scenarios; choose one value with --set arithmetic=...",
                    file.string(), loaded.content.arithmetic, *arithmetic));
    arithmetic = loaded.content.arithmetic;
    select_kernels_for(loaded.content);
    reject_overridden_keys(loaded);
    auto plan = make_plan(std::move(loaded), &setup);
    warnings.insert(plan.warnings.begin(), plan.warnings.end());
  }
  setup.end();
  for (const auto& x : warnings)
    std::fputs(fmt::format("warning: {}\n", x).c_str(), stderr);
  auto out
    = options.out.empty() ? default_output_directory("compare") : options.out;
  output_directory results{out, options.force};
  results.claim({"table.md"});
  stopwatch all;
  std::string table
    = "| scenario | mean test acc % | worst node % | test loss | consensus "
      "distance | sent | virtual s | wall s |\n"
      "|---|---|---|---|---|---|---|---|\n";
  auto say = [&](std::string_view text) {
    if (options.json)
      return;
    print_text(text);
    std::fflush(stdout);
  };
  say(table);
  auto lines = json_object::array();
  auto result = exit_code::success;
  std::set<std::string> names;
  for (const auto& file : options.scenarios) {
    line x;
    auto loaded = load_scenario(file, options.all_settings(), known);
    x.name = unused_name(loaded.content.name, names);
    x.scenario = file;
    for (int64_t i = 0; i < options.seeds && !interrupted; ++i) {
      auto run = options;
      run.scenario = file;
      run.seed = loaded.content.seed + i;
      run.out = checked_subdirectory(
        out, fmt::format("{}-seed{}", x.name, *run.seed));
      run.quiet = true;
      run.json = false;
      results.claim({run.out.filename().string()});
      auto code = run_command(run, known);
      results.keep();
      auto summary = read_json(run.out / "summary.json");
      if (code != exit_code::success) {
        result = code;
        x.failure = summary.at("error").get<std::string>();
      } else {
        add_run(x, summary);
      }
    }
    auto text = row(x);
    table += text;
    say(text);
    lines.push_back(json_line(x));
    if (interrupted)
      break;
  }
  write_file(out / "table.md", table);
  if (interrupted)
    result = exit_code::interrupted;
  if (options.json)
    print_json({{"folder", out.string()},
                {"exit_code", static_cast<int>(result)},
                {"wall_seconds", all.seconds()},
                {"scenarios", lines}});
  else
    print("\n{} in total; runs and table.md in {}\n",
          human_seconds(all.seconds()), out.string());
  return result;
}

} // namespace caps
