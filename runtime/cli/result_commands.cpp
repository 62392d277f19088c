// Declares the commands that present or evaluate the results of runs.

#include "runtime/cli/command_line.hpp"
#include "runtime/cli/shared_flags.hpp"
#include "runtime/experiments/analysis/evaluate_checkpoints.hpp"
#include "runtime/reporting/landscape/export_landscape.hpp"
#include "runtime/reporting/report/report_data.hpp"
#include "runtime/reporting/report/tensorboard_export.hpp"
#include "runtime/reporting/viewer/viewer.hpp"
#include "runtime/run/resource_estimate.hpp"

namespace caps {

namespace {

exit_code view_runs(const viewer_options& options, const components& registry) {
  return serve_viewer(options, registry, check_simulation_memory);
}

void declare_viewer(CLI::App& app, viewer_options& options) {
  add_path_option(app, "runs", options.input_runs,
                  "Recordings (run.caps) or run directories, finished or in "
                  "progress [a small demo run]");
  app.add_flag("--live", options.live,
               "Wait for runs that have not started; HOST:PORT follows the "
               "head of a cluster run");
  add_path_option(app, "--identity", options.identity,
                  "When following a head: directory with this host's "
                  "certificate and key [~/.config/caps/identity]");
  app.add_option("--port", options.port,
                 "Port to listen on (loopback only) [a free port]");
  add_position_option(app, "--at", options.at, "Position to show first",
                      "start");
  app.add_flag("--open", options.open,
               "Open the viewer in the default browser");
  app.add_option("--time-limit", options.time_limit,
                 "Time limit per command [1min]");
  add_consent_options(app, options);
  // The user looks at the browser, and would miss a question on the terminal.
  options.asks_before_code = false;
  add_threads_option(
    app, options,
    "Compute threads for re-execution in the viewer [one per core]");
}

void declare_report_data(CLI::App& app, report_data_options& options) {
  app.add_option("run", options.run)->required();
  app.add_flag("--metrics-only", options.metrics_only);
  app.add_option("--classify", options.classify)
    ->check(CLI::IsMember({"all", "mean", "none"}));
  app.add_flag("--quiet", options.quiet);
  add_consent_options(app, options);
  add_threads_option(app, options);
}

void declare_report_tensorboard(CLI::App& app,
                                tensorboard_export_options& options) {
  app.add_option("runs", options.input_runs)->required();
  app.add_option("--out", options.out)->required();
  add_force_option(app, options.force);
}

void declare_evaluate(CLI::App& app, evaluate_options& options) {
  add_path_option(app, "files", options.checkpoints,
                  "Safetensors files, or directories to search for them")
    ->required();
  add_path_option(app, "--scenario", options.scenario,
                  "Scenario that defines the model and data [nearest "
                  "scenario.toml above each file]");
  app.add_option("--split", options.split, "Dataset split [test]")
    ->check(CLI::IsMember({"test", "validation", "train"}));
  app
    .add_option("--batch-size", options.batch_size,
                "Batch size [evaluation.batch_size]")
    ->check(CLI::Range(1, 1'000'000));
  app
    .add_option("--top-k", options.top_k,
                "Also report top-k accuracy for this k")
    ->check(CLI::Range(2, 1'000'000));
  add_consent_options(app, options);
  add_threads_option(app, options);
  add_json_option(app, options);
}

void declare_landscape(CLI::App& app, landscape_options& options) {
  add_path_option(app, "runs", options.input_runs,
                  "Run directories or recordings (run.caps); the plot is "
                  "centered on the first run's final weights")
    ->required();
  add_path_option(
    app, "--out", options.out,
    "Output directory; rows already computed there are reused [landscape/ in "
    "the run directory, or in the current one for several runs]");
  app.add_flag("--force", options.force,
               "Start over if the output directory holds different results");
  app
    .add_option("--directions", options.directions,
                "principal: principal components of the trajectories; random: "
                "filter-normalized random directions [principal]")
    ->check(CLI::IsMember({"principal", "random"}));
  app.add_option("--trajectory", options.trajectory,
                 "Trajectories to plot: mean (averaged model), nodes "
                 "(every node) or a node ID [mean]");
  app.add_option("--grid", options.grid, "Grid points per axis [51]")
    ->check(CLI::Range(3, 2001));
  app
    .add_option("--samples", options.samples,
                "Number of randomly chosen samples; 0 for all [2000]")
    ->check(CLI::Range(int64_t{0}, int64_t{1'000'000'000}));
  app.add_option("--split", options.split, "Dataset split [train]")
    ->check(CLI::IsMember({"train", "test"}));
  app.add_option("--range", options.range,
                 "Range of both axes (-1:1) or of each (-1:1,-2:0.5) "
                 "[fit the trajectories]");
  app.add_option("--seed", options.seed,
                 "Seed for random directions and sample selection [1]");
  app.add_flag("--png", options.png, "Also write the figures as PNG");
  add_consent_options(app, options);
  add_threads_option(app, options);
  add_json_option(app, options);
}

} // namespace

void add_result_commands(command_line& cli) {
  cli.begin_group("Results");
  cli.add("viewer",
          "Explore runs in a browser: node activity, stalls, messages in "
          "flight and learning curves.",
          declare_viewer, view_runs);
  cli.add_python("report",
                 "Write an HTML report on one or more runs: learning curves, "
                 "topology, classification metrics, tables.");
  cli.add("evaluate",
          "Evaluate checkpoints (safetensors files) on a dataset split.",
          declare_evaluate, evaluate_checkpoints);
  cli.add("landscape",
          "Plot the loss landscape and the trajectories of one or more runs.",
          declare_landscape, export_landscape);

  cli.begin_group(""); // hidden: only the Python package starts these
  cli.add("report-data", "Print the contents of a run's report as JSON.",
          declare_report_data, print_report_data);
  cli.add("report-tensorboard", "Export runs as TensorBoard event files.",
          declare_report_tensorboard, export_tensorboard);
}

} // namespace caps
