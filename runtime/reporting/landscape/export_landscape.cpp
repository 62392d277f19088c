// The `landscape` command. Computes and plots the loss on a plane through the
// first run's final parameters, with the training trajectories of all runs. A
// row is one line of the grid; finished rows are saved, so an interrupted
// command resumes.

#include "runtime/reporting/landscape/export_landscape.hpp"

#include "messages/base/parse_number.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/landscape/landscape.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <cmath>
#include <ranges>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Defaults to "landscape" in the run directory, or in the current directory
/// for several runs.
fs::path landscape_folder(const landscape_options& options) {
  if (!options.out.empty())
    return options.out;
  if (options.input_runs.size() > 1)
    return default_location({}, "landscape");
  const auto& run = options.input_runs.front();
  return default_location(fs::is_directory(run) ? run : run.parent_path(),
                          "landscape");
}

/// Parses one "MIN:MAX" of `--range`. `text` is the whole argument, for errors.
std::array<double, 2> parse_axis_range(const std::string& side,
                                       const std::string& text) {
  auto colon = side.find(':');
  auto min = parse_number<double>(side.substr(0, colon));
  auto max = colon != side.npos ? parse_number<double>(side.substr(colon + 1))
                                : std::nullopt;
  // The negated comparison also rejects NaN.
  if (!min || !max || !(*max > *min) || !std::isfinite(*max - *min))
    throw input_error(fmt::format("--range {}: expected MIN:MAX for both "
                                  "directions, or MIN:MAX,MIN:MAX",
                                  text));
  return {*min, *max};
}

std::optional<landscape_range> range_of(const std::string& text) {
  if (text.empty())
    return std::nullopt;
  auto comma = text.find(',');
  if (comma == std::string::npos)
    return landscape_range{parse_axis_range(text, text),
                           parse_axis_range(text, text)};
  return landscape_range{parse_axis_range(text.substr(0, comma), text),
                         parse_axis_range(text.substr(comma + 1), text)};
}

trajectory_choice parse_trajectory_choice(const std::string& text) {
  if (text == "mean" || text == "nodes")
    return {text == "nodes", std::nullopt};
  auto node = parse_number<node_id>(text);
  if (!node || *node < 0)
    throw input_error(
      fmt::format("--trajectory {}: expected mean, nodes or a node ID", text));
  return {false, node};
}

/// Writes the trajectories, has the Python package draw the figures, and
/// returns the names of all output files.
std::vector<std::string> write_results(const landscape_inputs& inputs,
                                       const landscape_plan& plan,
                                       const fs::path& folder, bool png) {
  std::vector<std::string> names{"grid.csv", "landscape.json"};
  if (inputs.trajectories.empty()) {
    fs::remove(folder / "trajectory.csv");
  } else {
    names.emplace_back("trajectory.csv");
    write_file(folder / names.back(), trajectory_csv(inputs, plan));
  }
  std::vector<std::string> figures{"contour.svg", "surface.svg"};
  if (png)
    figures = {"contour.svg", "contour.png", "surface.svg", "surface.png"};
  auto arguments = figures;
  arguments.insert(arguments.begin(), folder.string());
  try {
    run_python_command("draw-landscape", arguments);
    names.insert(names.end(), figures.begin(), figures.end());
  } catch (const missing_python_error& e) {
    print_diagnostic("warning: saved the grid without figures: {}; then repeat "
                     "the command, which reuses the grid\n",
                     e.what());
  }
  return names;
}

std::string axis_text(const landscape_plan& plan, size_t axis) {
  auto number = axis == 0 ? "first" : "second";
  return plan.explained
           ? fmt::format("{} principal direction, {:.1f} % of the variance",
                         number, 100 * plan.explained->at(axis))
           : fmt::format("{} random direction", number);
}

void print_landscape_json(const landscape_options& options,
                          const landscape_inputs& inputs,
                          const landscape_plan& plan,
                          const landscape_outcome& outcome,
                          const std::vector<std::string>& files) {
  auto tracks = json_object::array();
  for (const auto& track : inputs.trajectories)
    tracks.push_back({{"name", track.name}, {"points", track.points.size()}});
  // JSON has null for a loss that is not finite.
  print_json({{"landscape", outcome.folder.string()},
              {"directions", options.directions},
              {"explained", json_or_null(plan.explained)},
              {"samples_of", options.split},
              {"samples", plan.indices.size()},
              {"grid", options.grid},
              {"alpha", {plan.alpha.min, plan.alpha.max}},
              {"beta", {plan.beta.min, plan.beta.max}},
              {"loss_at_center", outcome.center.loss},
              {"accuracy_at_center", json_number(outcome.center.accuracy)},
              {"loss_min", outcome.loss_min},
              {"loss_max", outcome.loss_max},
              {"rows_before", outcome.rows_before},
              {"rows_computed", outcome.rows_computed},
              {"wall_seconds", outcome.wall_seconds},
              {"trajectories", tracks},
              {"files", files}});
}

void print_landscape_text(const landscape_options& options,
                          const landscape_inputs& inputs,
                          const landscape_plan& plan,
                          const landscape_outcome& outcome,
                          const std::vector<std::string>& files) {
  auto time = human_seconds(outcome.wall_seconds);
  print("{}: {} x {} points, {} {} samples, {}; loss {:.4g} at the center, "
        "{:.4g} to {:.4g}\n",
        outcome.folder.string(), options.grid, options.grid,
        plan.indices.size(), options.split,
        outcome.rows_before > 0
          ? fmt::format("{} of {} rows in {}", outcome.rows_computed,
                        plan.beta.points, time)
          : time,
        outcome.center.loss, outcome.loss_min, outcome.loss_max);
  for (size_t i : {0u, 1u})
    print("{}: {:.4g} to {:.4g}, {}\n", i == 0 ? "alpha" : "beta",
          i == 0 ? plan.alpha.min : plan.beta.min,
          i == 0 ? plan.alpha.max : plan.beta.max, axis_text(plan, i));
  for (const auto& [track, projected] :
       std::views::zip(inputs.trajectories, plan.projections))
    print("{}: {} points, final distance to the plane {:.4g}\n", track.name,
          projected.size(), projected.back().distance);
  print_text(fmt::format("{}\n", fmt::join(files, ", ")));
  flush_standard_output();
}

} // namespace

exit_code export_landscape(const landscape_options& options,
                           const components& registry) {
  auto folder = landscape_folder(options);
  auto range = range_of(options.range);
  auto whose = parse_trajectory_choice(options.trajectory);
  // Compute with the run's CPU kernels, because other kernels round
  // differently.
  select_kernels_for_run(options.input_runs.front());
  const auto& interrupted = watch_interrupts(!options.json);
  setup_phase setup{{&interrupted, !options.json}};
  auto inputs = read_landscape_inputs(
    options.input_runs, registry,
    {.whose = whose, .uses_test_set = options.split == "test", .setup = setup});
  setup.begin("finding the directions");
  auto plan = plan_landscape(inputs, options, range);
  setup.end();
  for (const auto& remark : inputs.remarks)
    print_diagnostic("{}\n", remark);
  auto outcome = compute_landscape(inputs, plan, options, folder, interrupted);
  auto files = write_results(inputs, plan, folder, options.png);
  if (options.json)
    print_landscape_json(options, inputs, plan, outcome, files);
  else
    print_landscape_text(options, inputs, plan, outcome, files);
  return exit_code::success;
}

} // namespace caps
