#include "tests/support/catch.hpp"

#include "runtime/experiments/study/early_stopping.hpp"
#include "runtime/experiments/study/successive_halving.hpp"
#include "runtime/experiments/study/trial_metric_observer.hpp"
#include "runtime/experiments/study/trials.hpp"

#include <deque>
#include <thread>
#include <utility>

namespace early_stopping_test {

using namespace caps;

namespace {

/// Values after epochs 1, 2, ...
learning_curve curve(const std::vector<double>& values) {
  learning_curve result;
  int64_t position = 0;
  for (auto x : values)
    result[++position] = x;
  return result;
}

metrics_row row(int64_t position, double accuracy) {
  metrics_row result;
  result.position = position;
  result.test.set(accuracy_metric, accuracy);
  return result;
}

} // namespace

TEST_CASE("median stopping compares the best values so far",
          "[early_stopping]") {
  auto a = curve({0.5, 0.7}), b = curve({0.6, 0.5}), c = curve({0.2, 0.3});
  std::vector<const learning_curve*> others{&a, &b, &c};
  // The median of the best values so far is 0.5 at epoch 1 and 0.6 at epoch 2.
  CHECK_FALSE(is_below_median(curve({0.5}), 1, others));
  CHECK(is_below_median(curve({0.49}), 1, others));
  CHECK(is_below_median(curve({0.5, 0.59}), 2, others));
  CHECK_FALSE(is_below_median(curve({0.6, 0.1}), 2, others));
  // Trials that stopped earlier do not count, and two trials are too few.
  auto early = curve({0.9});
  others = {&a, &b, &early};
  CHECK_FALSE(is_below_median(curve({0.1, 0.1}), 2, others));
}

TEST_CASE("early stopping is independent of trial scheduling",
          "[early_stopping]") {
  std::atomic<bool> interrupted{false};
  trials all{interrupted};
  for (size_t i = 0; i < 4; ++i)
    CHECK(all.add() == i);
  // The last trial reports first and waits for the others.
  all.report(3, 1, 0.4);
  CHECK_FALSE(all.should_stop(3, 1));
  std::optional<bool> behind;
  std::thread last{[&] { behind = all.wait_should_stop(3, 1); }};
  all.report(1, 1, 0.5);
  all.report(0, 1, 0.6);
  all.report(2, 1, 0.2);
  last.join();
  CHECK(behind == true);
  // Finished trials are not waited for.
  all.end(0);
  all.end(1);
  all.end(2);
  all.report(3, 2, 0.1);
  CHECK(all.should_stop(3, 2) == false);
  interrupted = true;
  all.start(0);
  CHECK_FALSE(all.wait_should_stop(3, 1));
}

TEST_CASE("each rung promotes the top fraction", "[early_stopping]") {
  CHECK(rungs_of(1, 3, 10) == std::vector<int64_t>{1, 3, 9});
  CHECK(rungs_of(1, 3, 9) == std::vector<int64_t>{1, 3});
  CHECK(rungs_of(1, 3, 1).empty());
  CHECK(rungs_of(4, 2, 20) == std::vector<int64_t>{4, 8, 16});
  using values = std::vector<std::optional<double>>;
  CHECK(select_promoted(values{0.1, 0.3, std::nullopt, 0.3, 0.2, 0.3}, 3)
        == std::vector<size_t>{1, 3});
  CHECK(select_promoted(values{0.1, 0.2}, 3) == std::vector<size_t>{1});
  CHECK(select_promoted(values{std::nullopt, std::nullopt}, 3).empty());
}

TEST_CASE("successive halving ranks configurations by their mean",
          "[early_stopping]") {
  std::deque<study_run> runs(8);
  std::vector<halving::setting> settings;
  for (size_t i = 0; i < runs.size(); ++i) {
    runs[i].length = 4;
    if (i % 2 == 0)
      settings.emplace_back();
    settings.back().push_back(&runs[i]);
  }
  halving search{{stopping_rule::kind::halving, 1, 2}, settings};
  CHECK(search.next().size() == 8);
  CHECK(search.until() == 1);
  for (size_t i = 0; i < runs.size(); ++i)
    runs[i].values[1] = i == 0 ? 0.9 : 0.1 * static_cast<double>(i);
  // Means: 0.5, 0.25, 0.45, 0.65.
  CHECK(search.next()
        == halving::setting{&runs[0], &runs[1], &runs[6], &runs[7]});
  CHECK(search.until() == 2);
  CHECK(runs[2].stopped->position == 1);
  CHECK(runs[2].stopped->value == Approx(0.2));
  for (auto x : search.next())
    x->values[2] = x == &runs[6] ? 0.1 : 0.5;
  CHECK(search.next() == halving::setting{&runs[0], &runs[1]});
  CHECK(search.until() == 0);
  CHECK(runs[7].stopped->position == 2);
  for (auto i : {0, 1})
    runs[static_cast<size_t>(i)].outcome
      = study_outcome{.value = 0.5, .secondary_metrics = {}, .failure = {}};
  CHECK(search.next().empty());
}

TEST_CASE("an epoch metric is reported once all nodes are evaluated",
          "[early_stopping]") {
  std::vector<std::pair<int64_t, double>> reported;
  auto tell = [&](int64_t position, double value) {
    reported.emplace_back(position, value);
  };
  trial_metric_observer mean{"mean_test_acc", 2, tell};
  mean.notify(row(1, 0.5));
  CHECK(reported.empty());
  mean.notify(row(1, 0.7));
  REQUIRE(reported.size() == 1);
  CHECK(reported[0].second == Approx(0.6));
  // One node is lost.
  mean.notify(row(2, 0.8));
  mean.notify(row(3, 0.9));
  REQUIRE(reported.size() == 2);
  CHECK(reported[1] == std::pair<int64_t, double>{2, 0.8});
  trial_metric_observer worst{"worst_test_acc", 2, tell};
  worst.notify(row(1, 0.5));
  worst.notify(row(1, 0.4));
  CHECK(reported.back().second == 0.4);
  CHECK(trial_metric_observer::knows("mean_val_acc"));
  CHECK_FALSE(trial_metric_observer::knows("steps"));
}

} // namespace early_stopping_test
