#include "tests/support/catch.hpp"

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/run.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <atomic>
#include <map>

namespace interrupted_run_test {

using namespace caps;

namespace {

/// Interrupts a run after a number of steps, and tracks each node's last
/// evaluated and last saved step.
class interrupter final : public run_observer {
public:
  explicit interrupter(int64_t left) : left_(left) {}

  const std::atomic<bool>& flag() const noexcept { return interrupted_; }

  void on_progress(node_id, int64_t) override {
    if (--left_ <= 0)
      interrupted_ = true;
  }
  void on_row(const metrics_row& x) override { measured[x.node] = x.step; }
  void on_snapshot(const node_snapshot& x) override {
    kept[x.stamp.source] = x.stamp.step;
  }

  std::map<node_id, int64_t> measured, kept;

private:
  int64_t left_;
  std::atomic<bool> interrupted_{false};
};

} // namespace

TEST_CASE("an interrupted run always evaluates the weights that it saves",
          "[interrupted_run]") {
  // Every step is reported, and 16 epochs have more than 200 steps in total.
  for (int64_t steps = 1; steps < 200; ++steps) {
    auto plan = test::small_plan({"training.epochs=16", "evaluation.every=5"});
    interrupter seen{steps};
    run_settings settings;
    settings.interrupted = &seen.flag();
    INFO(steps);
    CHECK(run_virtual(plan, settings, seen).code == exit_code::interrupted);
    CHECK(seen.kept.size() == 3);
    CHECK(seen.measured == seen.kept);
  }
}

} // namespace interrupted_run_test
