#include "tests/support/catch.hpp"

#include "runtime/engine/execution/completion_observer.hpp"
#include "runtime/engine/snapshots/observation_log.hpp"
#include "runtime/reporting/outputs/observers.hpp"

#include <variant>
#include <vector>

namespace observation_log_test {

using namespace caps;

namespace {

struct event_types final : run_observer {
  void notify(const run_event& event) override {
    indices.push_back(event.index());
  }

  std::vector<size_t> indices;
};

template <class... Ts>
void notify_each_type(run_observer& to, const std::variant<Ts...>&) {
  (to.notify(Ts{}), ...);
}

} // namespace

TEST_CASE("every event type reaches the outputs", "[observation_log]") {
  observers all;
  auto& seen = all.add<event_types>();
  observation_log log{all};
  completion_observer watch{log};
  notify_each_type(watch, run_event{});
  event_types expected;
  notify_each_type(expected, run_event{});
  CHECK(seen.indices == expected.indices);
}

TEST_CASE("the log replays results and only final snapshots",
          "[observation_log]") {
  event_types seen;
  observation_log log{seen};
  notify_each_type(log, run_event{});
  evaluation_report last;
  last.final = true;
  log.notify(last);
  seen.indices.clear();
  log.report();
  event_types expected;
  notify_each_type(
    expected, std::variant<node_loss, node_event, node_metrics, metrics_row,
                           edge_row, round_row, view_row, privacy_spent,
                           work_report, evaluation_report>{});
  CHECK(seen.indices == expected.indices);
}

} // namespace observation_log_test
