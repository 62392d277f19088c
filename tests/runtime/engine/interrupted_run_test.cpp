#include "tests/support/catch.hpp"

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/execution/run.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <atomic>
#include <map>

namespace interrupted_run_test {

using namespace caps;

TEST_CASE("an interrupted run always evaluates the weights that it saves",
          "[interrupted_run]") {
  // Every step is reported, and 16 epochs have more than 200 steps in total.
  for (int64_t steps : matrix_cases(7, std::views::iota(1, 200))) {
    auto plan = test::small_plan({"training.epochs=16", "evaluation.every=5"});
    auto left = steps;
    std::atomic<bool> interrupted{false};
    // Each node's last evaluated and last saved step.
    std::map<node_id, int64_t> measured, kept;
    lambda_observer seen{
      [&](const step_progress&) {
        if (--left <= 0)
          interrupted = true;
      },
      [&](const metrics_row& x) { measured[x.node] = x.step; },
      [&](const evaluation_report& x) { kept[x.stamp.source] = x.stamp.step; }};
    run_settings settings;
    settings.interrupted = &interrupted;
    INFO(steps);
    CHECK(run_virtual(plan, settings, {seen}).code == exit_code::interrupted);
    CHECK(kept.size() == 3);
    CHECK(measured == kept);
  }
}

} // namespace interrupted_run_test
