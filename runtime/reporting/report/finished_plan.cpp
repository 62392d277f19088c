#include "runtime/reporting/report/finished_plan.hpp"

#include "models/base/errors.hpp"
#include "runtime/engine/data_metadata.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

/// Guards against building a plan for nodes that the recording does not have.
void check_nodes(const scenario& x, const recording_file& recording) {
  auto nodes = x.nodes + x.protocol.factory()->servers().servers;
  if (std::ssize(recording.nodes()) != nodes)
    throw input_error(
      fmt::format("{}: the recording has {} nodes, but its scenario defines {}",
                  recording.path().string(), recording.nodes().size(), nodes));
}

} // namespace

run_plan plan_of_finished(const finished_run& run, recording_file* recording,
                          const components& known,
                          const plugin_consent& may_load, setup_phase* setup) {
  if (setup != nullptr)
    setup->begin(""); // loading plugins may prompt the user
  auto loaded
    = load_recorded(run.scenario, run.source.string(), known, may_load);
  if (recording != nullptr)
    check_nodes(loaded.content, *recording);
  loaded.content.compute_on_cpu();
  auto plan = make_plan(std::move(loaded), setup);
  if (recording != nullptr)
    check_data_digest(plan, recording->meta(data_digest_key).value_or(""),
                      recording->path().string());
  return plan;
}

} // namespace caps
