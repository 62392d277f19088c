// Computes the contents of a report, which the Python package renders. They are
// the run's metrics, plus analyses that need its events, model or data:
// staleness and idle time, the graph, classification metrics, and the time that
// faster hardware would save. An analysis without its inputs is omitted with a
// remark.

#include "runtime/reporting/report/report_data.hpp"

#include "runtime/os/interrupt.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/abnormal_value.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/report/classified_models.hpp"
#include "runtime/reporting/report/event_statistics.hpp"
#include "runtime/reporting/report/metrics_json.hpp"
#include "runtime/reporting/report/run_graph.hpp"
#include "runtime/reporting/report/run_reader.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/reporting/timing/speedups.hpp"
#include "runtime/reporting/timing/time_breakdown.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// In a run with more nodes than this, only the averaged model is classified by
/// default.
constexpr int64_t classified_nodes_max = 16;

/// @param file the run's recording; may be null
json_object event_statistics_json(const finished_run& run,
                                  recording_file* file) {
  auto staleness = json_object::array();
  auto idle = json_object::array();
  auto capacities = json_object::array();
  auto losses = json_object::array();
  time_breakdown times;
  if (file != nullptr) {
    losses = step_losses(*file);
    staleness = staleness_by_time(*file);
    idle = idle_times(*file, run);
    times = read_time_breakdown(*file);
  }
  for (const auto& link : times.links)
    capacities.push_back(bandwidth_text(link.capacity));
  // nlohmann writes a map with integer keys as an array of pairs.
  return {{"step_losses", std::move(losses)},
          {"staleness_counts", staleness_counts(run, file)},
          {"staleness_by_time", std::move(staleness)},
          {"idle_times", std::move(idle)},
          {"time_breakdown", breakdown_json(times)},
          {"link_capacities", std::move(capacities)}};
}

/// Describes the graph, with the latest traffic and distance of each edge.
json_object run_graph_json(const run_graph& graph, const finished_run& run) {
  std::map<std::pair<int64_t, int64_t>, edge_row> last;
  for (const auto& row : run.edges)
    last[{row.from, row.to}] = row;
  auto edges = json_object::array();
  for (const auto& [ends, weight] : graph.edges) {
    const auto& row = last[ends];
    edges.push_back({{"from", ends.first},
                     {"to", ends.second},
                     {"weight", json_real(weight)},
                     {"distance", json_real(row.distance)},
                     {"bytes_sent", row.bytes_sent},
                     {"messages_sent", row.messages_sent},
                     {"missed", row.missed}});
  }
  return {{"nodes", graph.nodes},
          {"columns", grid_columns(graph, run)},
          {"drawable", is_drawable(graph.nodes, std::ssize(graph.edges))},
          {"facts", graph.facts},
          {"edges", std::move(edges)}};
}

json_object class_metrics_json(const class_metrics& metrics) {
  return {{"precision", json_number(metrics.precision)},
          {"recall", json_number(metrics.recall)},
          {"f1", json_number(metrics.f1)},
          {"samples", metrics.samples}};
}

json_object classified_model_json(const classified_model& model) {
  auto classes = json_object::array();
  auto confusion = json_object::array();
  for (int64_t actual = 0; actual < model.counts.classes(); ++actual) {
    classes.push_back(
      class_metrics_json(class_metrics_of(model.counts, actual)));
    for (int64_t predicted = 0; predicted < model.counts.classes(); ++predicted)
      if (auto count = model.counts.count(actual, predicted); count > 0)
        confusion.push_back(json_object::array({actual, predicted, count}));
  }
  return {{"name", model.name},
          {"node", json_or_null(model.node)},
          {"samples", model.counts.total()},
          {"correct", model.counts.correct()},
          {"class_names", model.class_names},
          {"classes", std::move(classes)},
          {"macro", class_metrics_json(
                      mean_class_metrics(model.counts, /*by_samples=*/false))},
          {"weighted", class_metrics_json(mean_class_metrics(
                         model.counts, /*by_samples=*/true))},
          {"confusion", std::move(confusion)}};
}

json_object speedups_json(const speedup_table& table) {
  auto rows = json_object::array();
  for (const auto& row : table.rows)
    rows.push_back({{"change", row.name},
                    {"settings", row.settings},
                    {"saved_seconds", row.saved_seconds},
                    {"saved_fraction", row.saved_fraction}});
  return {{"rows", std::move(rows)}, {"notes", table.notes}};
}

/// Returns the first abnormal value that the run has written to the summary
/// next to its recording, or null.
json_object abnormal_value_json(const finished_run& run) {
  if (run.status == "ok" || run.recording.filename() != "run.caps")
    return nullptr;
  auto saved = read_run_summary(run.recording.parent_path());
  if (!saved || !saved->first_abnormal_value)
    return nullptr;
  const auto& value = *saved->first_abnormal_value;
  // The saved command is out of date if the directory has moved.
  return {{"event", value.event},
          {"node", value.node},
          {"summary", value.summary},
          {"details", value.details},
          {"command", replay_command_at(run.recording, value.event)}};
}

/// Returns the length and time that `find_speedups` must reproduce. For an
/// extrapolated run, they are those of the full-length run.
measured_run measured_run_of(const finished_run& run, const run_plan& plan) {
  measured_run result{plan.training.steps_total(), 0,
                      run.wall_seconds.value_or(0)};
  int64_t position = 1;
  for (const auto& row : run.rows) {
    result.simulated_seconds = std::max(result.simulated_seconds, row.time);
    position = std::max(position, row.position);
  }
  if (run.unit != progress_unit::interval
      && position < plan.training.length()) // it stopped early
    result.length = position * plan.training.steps_per_unit();
  if (plan.facts.extrapolation && !run.extrapolated.empty())
    return {plan.facts.extrapolation->full_length,
            run.extrapolated.at("virtual_seconds")};
  return result;
}

/// Analyzes one run, and collects remarks on the parts that are unavailable.
class run_analyzer {
public:
  /// Reads the run and its events.
  run_analyzer(const report_data_options& options, setup_phase& progress)
    : options_(options), progress_(progress) {
    progress_.begin("reading the run");
    try {
      read_events(reader_.emplace(options_.run));
    } catch (const error& e) {
      if (!std::filesystem::is_directory(options_.run))
        throw;
      // The other files suffice for most of the report. If one of them caused
      // the error, this throws it again.
      read_events(reader_.emplace(run_reader::without_recording(options_.run)));
      remark("Statistics from the recording", e);
    }
  }

  /// Rebuilds the run's plan. Returns `nullopt` if that fails, for example
  /// because the dataset is missing or a plugin is not trusted.
  std::optional<run_plan> rebuild_plan(const components& registry) {
    try {
      return reader_->rebuild_plan(registry, &progress_);
    } catch (const error& e) {
      if (reader_->run().has_model)
        remark("Mixing weights and classification metrics", e);
      return std::nullopt;
    }
  }

  /// Runs the remaining analyses, and returns the report's data.
  /// @param plan null if it cannot be rebuilt
  json_object finish(const run_plan* plan) {
    const auto& run = reader_->run();
    analysis_["graph"] = run_graph_json(
      plan != nullptr ? graph_of(*plan, run)
                      : graph_without_weights(reader_->recording(), run),
      run);
    auto models = json_object::array();
    if (plan != nullptr)
      for (const auto& model : classify_test_set(*plan))
        models.push_back(classified_model_json(model));
    analysis_["models"] = std::move(models);
    analysis_["first_abnormal_value"] = abnormal_value_json(run);
    analysis_["speedups"] = speedups_json(speedups(plan));
    analysis_["remarks"] = remarks_;
    auto result = metrics_json(run);
    result["analysis"] = std::move(analysis_);
    return result;
  }

private:
  void read_events(const run_reader& reader) {
    analysis_ = event_statistics_json(reader.run(), reader.recording());
  }

  speedup_table speedups(const run_plan* plan) {
    const auto& run = reader_->run();
    if (run.clock != "virtual")
      return without_speedups(
        "it used the real clock; `calibrate` turns it into a simulation");
    if (!run.problem.empty())
      return without_speedups("it is incomplete");
    if (run.has_scenario_changes)
      return without_speedups("its settings changed midway");
    if (!(plan != nullptr ? plan->facts.has_model : run.has_model))
      return without_speedups("a report does not run a launched program again");
    if (plan == nullptr)
      return without_speedups("its code or data is unavailable");
    if (plan->training.times.has_duration())
      return without_speedups(
        "the run lasts for training.duration on any hardware");
    progress_.begin("simulating the run with faster resources");
    return find_speedups(
      *plan, measured_run_of(run, *plan),
      {.threads = options_.thread_count(), .interrupted = &watch_interrupts()});
  }

  std::vector<classified_model> classify_test_set(const run_plan& plan) {
    const auto& run = reader_->run();
    if (options_.classify == "none" || plan.data.test == nullptr
        || plan.data.test->shape().classes == 0)
      return {};
    auto each_node = options_.classify.empty()
                       ? run.nodes <= classified_nodes_max
                       : options_.classify == "all";
    try {
      progress_.begin("reading the parameters");
      auto models = read_result_models(plan, *reader_);
      if (models.empty())
        throw input_error("the run saved no final parameters");
      progress_.begin("classifying the test samples");
      return classify(plan, run, models, each_node, options_.thread_count());
    } catch (const error& e) {
      remark("Classification metrics", e);
      return {};
    }
  }

  void remark(const char* omitted, const error& cause) {
    remarks_.push_back(
      fmt::format("{} are unavailable: {}", omitted, cause.what()));
  }

  const report_data_options& options_;
  setup_phase& progress_;
  std::optional<run_reader> reader_;
  json_object analysis_;
  std::vector<std::string> remarks_;
};

finished_run read_metrics(const std::filesystem::path& source) {
  return std::filesystem::is_directory(source)
           ? run_reader::without_recording(source).run()
           : run_reader{source}.run();
}

json_object analyze_run(const report_data_options& options,
                        const components& registry) {
  // The CPU kernels affect the predicted class of borderline samples.
  select_kernels_for_run(options.run);
  setup_phase progress{{&watch_interrupts(), !options.quiet}};
  run_analyzer analyzer{options, progress};
  auto plan = analyzer.rebuild_plan(registry);
  auto result = analyzer.finish(plan ? &*plan : nullptr);
  progress.end();
  return result;
}

} // namespace

exit_code print_report_data(const report_data_options& options,
                            const components& registry) {
  auto data = options.metrics_only ? metrics_json(read_metrics(options.run))
                                   : analyze_run(options, registry);
  print_verbatim(json_line(data) + "\n");
  flush_standard_output();
  return exit_code::success;
}

/// For the report that a run writes when it ends, whose plan still exists.
json_object report_data(const report_data_options& options,
                        const run_plan& plan, setup_phase& progress) {
  return run_analyzer{options, progress}.finish(&plan);
}

} // namespace caps
