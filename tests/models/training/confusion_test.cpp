// Tests the confusion matrix and the metrics derived from it.

#include "tests/support/catch.hpp"

#include "models/tensor/threads.hpp"
#include "models/training/confusion.hpp"
#include "models/training/evaluation.hpp"
#include "tests/models/data/support.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/support/set_options.hpp"

#include <algorithm>
#include <numeric>

namespace confusion_test {

using namespace caps;
using namespace caps::test;

namespace {

confusion_matrix counted(const std::vector<int64_t>& actual,
                         const std::vector<int64_t>& predicted,
                         int64_t classes) {
  confusion_matrix result{classes};
  for (size_t i = 0; i < actual.size(); ++i)
    result.add(actual[i], predicted[i]);
  return result;
}

} // namespace

TEST_CASE("precision, recall and F1 match scikit-learn", "[confusion]") {
  // The example from the classification_report documentation.
  auto matrix = counted({0, 1, 2, 2, 2}, {0, 0, 2, 2, 1}, 3);
  CHECK(matrix.total() == 5);
  CHECK(matrix.correct() == 3);
  CHECK(matrix.actual(2) == 3);
  CHECK(matrix.predicted(0) == 2);
  CHECK(matrix.count(2, 1) == 1);
  auto first = class_metrics_of(matrix, 0);
  CHECK(first.precision == 0.5);
  CHECK(first.recall == 1.);
  CHECK(*first.f1 == Approx(2. / 3));
  CHECK(first.samples == 1);
  auto second = class_metrics_of(matrix, 1);
  CHECK(second.precision == 0.);
  CHECK(second.recall == 0.);
  CHECK(second.f1 == 0.);
  auto third = class_metrics_of(matrix, 2);
  CHECK(third.precision == 1.);
  CHECK(*third.recall == Approx(2. / 3));
  CHECK(*third.f1 == Approx(0.8));
  auto macro = mean_class_metrics(matrix, false);
  CHECK(*macro.precision == Approx(0.5));
  CHECK(*macro.recall == Approx(5. / 9));
  CHECK(*macro.f1 == Approx(22. / 45));
  CHECK(macro.samples == 5);
  auto weighted = mean_class_metrics(matrix, true);
  CHECK(*weighted.precision == Approx(0.7));
  CHECK(*weighted.recall == Approx(0.6));
  CHECK(*weighted.f1 == Approx(0.613333).epsilon(1e-5));
}

TEST_CASE("metrics of absent classes are undefined", "[confusion]") {
  // Class 1 is never predicted, class 2 has no samples, and class 3 does not
  // occur at all.
  auto matrix = counted({0, 1, 1}, {0, 2, 2}, 4);
  CHECK_FALSE(class_metrics_of(matrix, 1).precision);
  CHECK(class_metrics_of(matrix, 1).recall == 0.);
  CHECK_FALSE(class_metrics_of(matrix, 2).recall);
  CHECK(class_metrics_of(matrix, 2).f1 == 0.);
  CHECK_FALSE(class_metrics_of(matrix, 3).f1);
  // The macro average excludes class 3.
  CHECK(*mean_class_metrics(matrix, false).f1 == Approx(1. / 3));
  CHECK_FALSE(mean_class_metrics(confusion_matrix{4}, false).f1);
}

TEST_CASE("model predictions are counted by class", "[confusion]") {
  init_math_threads();
  auto data = configured(built_in_datasets(), "synthetic",
                         {{"train", int64_t{300}},
                          {"test", int64_t{10}},
                          {"height", int64_t{12}},
                          {"width", int64_t{12}}})
                ->make({{}, 3});
  instance net{make_net("logistic", data.train->shape())};
  std::vector<int64_t> indices(300);
  std::iota(indices.begin(), indices.end(), int64_t{0});
  auto counts_of = [&](std::span<const int64_t> samples) {
    return confusion_of(predict_batch(*net.model, net.weights, net.buffers,
                                      data.train->gather(samples, at::kFloat)));
  };
  auto counts = counts_of(indices);
  auto whole
    = to_evaluation(evaluate_batch(*net.model, net.weights, net.buffers,
                                   data.train->gather(indices, at::kFloat)),
                    data.train->shape());
  CHECK(counts.total() == 300);
  CHECK(static_cast<double>(counts.correct()) / 300 == whole.accuracy);
  for (int64_t i = 0; i < counts.classes(); ++i)
    CHECK(counts.actual(i) == std::ranges::count(data.train->labels(), i));
  // Summing chunks gives the same matrix.
  std::span<const int64_t> all{indices};
  auto sum = counts_of(all.first(100));
  sum += counts_of(all.subspan(100));
  for (int64_t i = 0; i < counts.classes(); ++i)
    for (int64_t k = 0; k < counts.classes(); ++k)
      CHECK(sum.count(i, k) == counts.count(i, k));
}

} // namespace confusion_test
