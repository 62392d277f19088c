#include "runtime/experiments/study/study_objective.hpp"

#include "runtime/engine/metric_probe.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/scenario/reader.hpp"

#include <utility>

namespace caps {

namespace {

metric_objective scenario_objective(loaded_scenario loaded,
                                    const std::optional<std::string>& metric) {
  auto selection = loaded.content.evaluation_metric;
  if (auto name = metric.value_or(selection.name); name != "auto")
    return selection.objective(name);
  loaded.content.cpu_kernels = "native"; // only the metrics' names matter
  setup_phase setup{{&watch_interrupts(), true}};
  return selection.primary(probe_metrics(make_plan(std::move(loaded), &setup)));
}

} // namespace

metric_objective find_study_objective(const study& of,
                                      const std::optional<std::string>& metric,
                                      const std::vector<std::string>& overrides,
                                      const components& known) {
  for (const auto& table : of.tables)
    for (const auto& cell : table.cells) {
      auto settings = cell.settings;
      settings.insert(settings.end(), overrides.begin(), overrides.end());
      try {
        return scenario_objective(load_scenario(of.base, settings, known),
                                  metric);
      } catch (const error& e) {
        if (e.code() == exit_code::interrupted)
          throw;
        // The study reports the error when it loads or runs this cell.
      }
    }
  return metric_selection{}.objective(metric.value_or(accuracy_metric));
}

} // namespace caps
