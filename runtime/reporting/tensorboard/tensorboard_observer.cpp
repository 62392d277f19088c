// Writes TensorBoard event files during a run. It passes the run's events to a
// `tensorboard_session`, which is created on first use. The mean of an
// evaluation is written once all live nodes have reported it, so the session is
// told of membership changes (views) and lost nodes.

#include "runtime/reporting/tensorboard/tensorboard_observer.hpp"

#include "runtime/engine/planning/plan.hpp"
#include "runtime/scenario/writer.hpp"

#include <chrono>

namespace caps {

namespace {

double unix_time_seconds() {
  return std::chrono::duration<double>(
           std::chrono::system_clock::now().time_since_epoch())
    .count();
}

} // namespace

tensorboard_observer::tensorboard_observer(const run_plan& plan,
                                           const std::filesystem::path& results)
  : folder_(results / tensorboard_directory),
    run_info_{.settings
              = hyperparameters_of(to_toml(plan.scenario), plan.scenario.name),
              .roles = plan.facts.outline.roles,
              .unit = plan.scenario.report_unit(),
              .target_note = plan.facts.outline.target_note} {}

tensorboard_session& tensorboard_observer::events() {
  if (!events_) {
    run_info_.started = unix_time_seconds();
    events_.emplace(folder_, run_info_);
    events_->write_means_when_complete();
  }
  return *events_;
}

void tensorboard_observer::notify(const run_event& event) {
  match(
    event, [&](const run_started&) { events(); },
    [&](const metrics_row& row) {
      if (!row.test.empty())
        events().describe_columns(row.test.names());
      events().add(row);
    },
    [&](const round_row& x) { events().add(x); },
    [&](const node_metrics& metrics) {
      events().add(protocol_metrics_row{
        metrics.stamp.source, metrics.stamp.step,
        static_cast<double>(metrics.time) / 1e9, metrics.values});
    },
    [&](const view_row& x) { events().wait_for(x.live_nodes); },
    [&](const node_loss& x) { events().lose(x.report.stamp.source); },
    [&](const run_end& end) {
      if (!events_)
        return;
      // Only the first call has an effect, so this one is for a run without
      // test metrics.
      events_->describe_columns({});
      events_->write_means();
      events_->end(end.code == exit_code::success, unix_time_seconds());
    });
}

} // namespace caps
