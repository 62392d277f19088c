// Tests the counts of missed updates and stalls under churn.

#include "tests/support/catch.hpp"

#include "runtime/reporting/outputs/availability.hpp"

namespace availability_test {

using namespace caps;
using namespace std::chrono_literals;

namespace {

/// Reports a row every 10 steps, at 10 ms per step.
void report_progress(availability& to, node_id node, int64_t from,
                     int64_t until) {
  for (auto step = from; step <= until; step += 10) {
    metrics_row line;
    line.node = node;
    line.step = step;
    line.time = static_cast<double>(step) / 100;
    to.notify(line);
    to.notify(steps_taken{node, 10, from - 10});
  }
}

view_row view(int64_t number, std::chrono::nanoseconds at, int64_t from_step,
              std::vector<node_id> live_nodes) {
  view_row result{number, at, at, from_step, std::move(live_nodes), "why"};
  result.happened = at;
  return result;
}

} // namespace

TEST_CASE("the updates of an absent node count as missed", "[availability]") {
  // Absent for 100 updates, or from 1 s to 2 s if the view has no step.
  auto steps = GENERATE(std::pair{100, 200}, std::pair{-1, -1});
  availability all{4, {}};
  all.notify(view(1, 1s, steps.first, {0, 1, 2}));
  all.notify(view(2, 2s, steps.second, {0, 1, 2, 3}));
  for (node_id node = 0; node < 3; ++node)
    report_progress(all, node, 10, 1000);
  report_progress(all, 3, 10, 100);
  report_progress(all, 3, 210, 1000);
  auto summary = all.conclude(0.975);
  CHECK(summary.views == 2);
  CHECK(summary.missed_updates == 100);
  CHECK_THAT(to_text(summary), starts_with("2 views, 100 updates missed, "
                                           "goodput 97.5 %"));
}

TEST_CASE("a permanently lost node misses all remaining updates",
          "[availability]") {
  availability all{4, {}};
  all.notify(view(1, 5s, 500, {0, 1, 2}));
  for (node_id node = 0; node < 3; ++node)
    report_progress(all, node, 10, 1000);
  report_progress(all, 3, 10, 500);
  all.notify(run_end{.text = "", .excluded_nodes = {3}});
  auto summary = all.conclude(std::nullopt);
  CHECK(summary.missed_updates == 500);
}

TEST_CASE("a late joiner misses no updates", "[availability]") {
  availability all{4, {3}};
  all.notify(view(1, 5s, 500, {0, 1, 2, 3}));
  for (node_id node = 0; node < 3; ++node)
    report_progress(all, node, 10, 1000);
  report_progress(all, 3, 510, 1000);
  auto summary = all.conclude(std::nullopt);
  CHECK(summary.missed_updates == 0);
}

TEST_CASE("workers of a parameter server miss no updates", "[availability]") {
  availability all{2, {}};
  all.notify(view(1, 1s, -1, {0, 2}));
  all.notify(view(2, 3s, -1, {0, 1, 2}));
  report_progress(all, 0, 10, 1000);
  report_progress(all, 2, 10, 3000); // the server's versions
  for (int64_t step = 10; step <= 1000; step += 10) {
    metrics_row line;
    line.node = 1;
    line.step = step;
    line.time = static_cast<double>(step) / 100 + (step > 100 ? 2 : 0);
    all.notify(line);
    all.notify(steps_taken{1, 10});
  }
  auto summary = all.conclude(std::nullopt);
  CHECK(summary.missed_updates == 0);
}

TEST_CASE("only stalls of training nodes count", "[availability]") {
  availability all{2, {}};
  auto say = [&](node_id node, const char* name, double value) {
    all.notify(node_metrics{{node, 0, 0, 0}, 1, 0, {{name, "", 0, value}}});
  };
  say(0, "stall_seconds", 0.25);
  say(1, "stall_seconds", 0.5);
  say(2, "stall_seconds", 7);
  say(1, "state_transfer_seconds", 0.125);
  auto summary = all.conclude(std::nullopt);
  CHECK(summary.longest_stall == 0.5);
  CHECK(summary.longest_transfer == 0.125);
}

} // namespace availability_test
