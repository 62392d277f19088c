// Answers the queries of a Python study, such as a sweep, about its scenarios
// and runs. One helper process serves them all over a socket, because starting
// the program for each would be too slow. No query trains. The answer to
// "evaluation" is null if only a run can tell which metrics there are.

#include "runtime/experiments/study/study_queries.hpp"

#include "messages/base/files.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/engine/planning/compute_plan.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/engine/planning/validation_split.hpp"
#include "runtime/os/json_channel.hpp"
#include "runtime/os/version.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/report/metrics_json.hpp"
#include "runtime/reporting/report/run_reader.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/stored_scenario.hpp"
#include "runtime/scenario/writer.hpp"

#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

json_object describe_scenario(loaded_scenario loaded) {
  reject_overridden_keys(loaded);
  if (const auto& given = loaded.scenario; given.privacy.is_enabled()
                                           && given.clock == "real"
                                           && given.privacy.ledger.empty())
    throw input_error(
      "privacy.ledger: set it for a study on the real clock, so "
      "that epsilon covers all trials");
  normalize_scenario(loaded);
  auto& resolved = loaded.scenario;
  if (measures_step_time(resolved))
    throw input_error(
      "compute.measure: each run of a study would get another step time; also "
      "set the compute.measured_step_time that `caps_runtime check` prints");
  return {{"toml", to_toml(resolved)},
          {"unit", unit_name(resolved.report_unit())},
          {"epochs", resolved.epochs},
          {"steps", resolved.steps},
          {"rounds", resolved.rounds},
          {"duration_ns", resolved.duration.count()},
          {"interval_ns", resolved.evaluation_every.time().count()},
          {"evaluation_every_steps", resolved.evaluation_every.steps()}};
}

/// Selecting other kernels would re-execute the program, and no answer depends
/// on them.
auto plan_with_native_kernels(loaded_scenario loaded) {
  loaded.scenario.cpu_kernels = "native";
  return make_plan(std::move(loaded));
}

json_object describe_length(loaded_scenario loaded) {
  auto plan = plan_with_native_kernels(std::move(loaded));
  return {{"length", plan.training.length()},
          {"samples", plan.data.train ? plan.data.train->size() : 0},
          {"spare_samples", plan.data.train ? spare_samples(plan) : 0},
          {"has_validation", plan.has_validation()},
          {"steps_per_epoch", has_known_epochs(plan)
                                ? json_object(plan.training.steps_per_epoch)
                                : json_object(nullptr)}};
}

json_object describe_objective(loaded_scenario loaded,
                               const json_object& metric) {
  auto selection = select_metrics(loaded.scenario, {});
  auto name = metric.is_null() ? selection.name : metric.get<std::string>();
  auto objective = selection.objective(name);
  if (!objective.higher_is_better.has_value()) { // the task may declare it
    auto plan = plan_with_native_kernels(std::move(loaded));
    objective = name == "auto" ? plan.metrics.primary(probe_metrics(plan))
                               : plan.metrics.objective(name);
  }
  json_object minimize;
  if (objective.higher_is_better.has_value())
    minimize = !*objective.higher_is_better;
  metric_format format{objective.name};
  return {{"name", objective.name},
          {"minimize", minimize},
          {"scale", format.scale},
          {"digits", format.digits}};
}

json_object describe_evaluation(loaded_scenario loaded) {
  auto plan = plan_with_native_kernels(std::move(loaded));
  auto has_task = !plan.scenario.task.python.empty();
  auto has_validation = plan.has_validation();
  auto can_probe = has_validation || !plan.result.test.common.indices.empty();
  if (!plan.facts.has_model || (has_task && !can_probe))
    return nullptr;
  return {{"metrics", probe_metrics(plan)},
          {"has_validation", has_validation},
          {"has_task", has_task}};
}

json_object answer_query(const json_object& query, const components& registry) {
  auto text = [&](const char* key) { return query.at(key).get<std::string>(); };
  auto kind = text("kind");
  if (kind == "version")
    return version_text();
  if (kind == "metrics")
    return metrics_json(run_reader::without_recording(text("folder")).run());
  if (kind == "stored") {
    auto file = std::filesystem::path{text("folder")} / "scenario.toml";
    return resolve_beside(current_scenario(text_of_file(file), file),
                          text("toml"), registry);
  }
  auto settings = query.at("settings").get<std::vector<std::string>>();
  auto loaded = load_scenario(text("scenario"), settings, registry);
  if (kind == "objective")
    return describe_objective(std::move(loaded), query.at("metric"));
  if (kind == "evaluation")
    return describe_evaluation(std::move(loaded));
  return kind == "length" ? describe_length(std::move(loaded))
                          : describe_scenario(std::move(loaded));
}

} // namespace

exit_code answer_study_queries(const study_query_options& options,
                               const components& registry) {
  json_channel study{options.channel};
  while (auto line = study.receive()) {
    try {
      study.send(answer_query(json_object::parse(*line), registry));
    } catch (const error& e) {
      study.send(
        {{"error", e.what()}, {"exit_code", static_cast<int>(e.code())}});
    }
  }
  return exit_code::success;
}

} // namespace caps
