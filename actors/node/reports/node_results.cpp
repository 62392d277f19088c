// Checks a node's model, and gathers the results that `node_reporter` sends. A
// cut is one evaluation of all nodes. A node that `idles` is a federated
// client.

#include "actors/node/reports/node_results.hpp"

#include "models/training/task.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace caps {

void node_results::report(node_reporter::trigger when) {
  parts_.reporter.send_results(when, parts_.batches, parts_.privacy.get());
  if (when == node_reporter::trigger::start)
    return; // the protocol has not started
  parts_.reporter.send_work();
  // Call the protocol's `end_run` before collecting its metrics, so that they
  // include whatever it logs there.
  auto is_complete
    = parts_.environment->times.has_duration()
        ? when == node_reporter::trigger::stop
        : when == node_reporter::trigger::end_of_training
            && parts_.training.protocol_step() == parts_.training.steps_total();
  if (parts_.protocol && is_complete)
    parts_.status.guarded_in_report("end_run",
                                    [&] { parts_.protocol->process_end(); });
  std::vector<metric_value> metrics;
  if (parts_.protocol)
    parts_.status.guarded_in_report(
      "metrics", [&] { metrics = parts_.protocol->metrics(); });
  // Stall metrics are reported only after a membership change.
  if (auto stalls = parts_.stalls.take(); parts_.views.number() > 0)
    std::ranges::move(stalls, std::back_inserter(metrics));
  parts_.reporter.send_metrics(std::move(metrics));
}

void node_results::report_cut(int64_t position) {
  if (!parts_.training.idles()
      && !ensure_finite(
        fmt::format("after step {}", parts_.training.protocol_step())))
    return;
  parts_.reporter.skip_cuts_before(position);
  report(node_reporter::trigger::interval);
}

void node_results::report_if_budget_is_spent() {
  const auto& reporter = parts_.reporter;
  if (!parts_.privacy || !parts_.environment->times.has_interval()
      || !parts_.privacy->config().adds_noise(parts_.id())
      || reporter.has_reported_spent_budget() || !parts_.privacy->is_spent())
    return;
  if (auto next = reporter.completed_position() + 1; reporter.joins_cut(next))
    report_cut(next);
}

bool node_results::ensure_finite(const std::string& when) {
  if (parts_.environment->model == nullptr || parts_.attack()
      || !parts_.disclosures.allows(disclosure::model))
    return true;
  if (!parts_.training.are_finite()) {
    // The check uses their norm, which overflows before they do.
    parts_.status.diverge("parameters are too large or not finite " + when);
    return false;
  }
  // The training loss does not depend on running statistics.
  if (!buffers_are_finite(*parts_.environment->model,
                          parts_.training.vectors().all_buffers())) {
    parts_.status.diverge(fmt::format(
      "buffers {}are not finite {}",
      parts_.environment->describe_model().personal ? "or personal parameters "
                                                    : "",
      when));
    return false;
  }
  return true;
}

} // namespace caps
