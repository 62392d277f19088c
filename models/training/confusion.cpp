// The confusion matrix of a classifier, and the metrics that derive from it.

#include "models/training/confusion.hpp"

#include <numeric>

namespace caps {

namespace {

std::optional<double> share_of(int64_t part, int64_t whole) {
  if (whole == 0)
    return std::nullopt;
  return static_cast<double>(part) / static_cast<double>(whole);
}

} // namespace

confusion_matrix::confusion_matrix(int64_t classes)
  : classes_(classes), counts_(static_cast<size_t>(classes * classes)) {}

void confusion_matrix::add(int64_t actual, int64_t predicted) {
  ++counts_[place(actual, predicted)];
}

confusion_matrix& confusion_matrix::operator+=(const confusion_matrix& other) {
  for (size_t i = 0; i < counts_.size(); ++i)
    counts_[i] += other.counts_[i];
  return *this;
}

int64_t confusion_matrix::actual(int64_t class_index) const {
  int64_t result = 0;
  for (int64_t i = 0; i < classes_; ++i)
    result += count(class_index, i);
  return result;
}

int64_t confusion_matrix::predicted(int64_t class_index) const {
  int64_t result = 0;
  for (int64_t i = 0; i < classes_; ++i)
    result += count(i, class_index);
  return result;
}

int64_t confusion_matrix::total() const {
  return std::accumulate(counts_.begin(), counts_.end(), int64_t{0});
}

int64_t confusion_matrix::correct() const {
  int64_t result = 0;
  for (int64_t i = 0; i < classes_; ++i)
    result += count(i, i);
  return result;
}

class_metrics class_metrics_of(const confusion_matrix& counts,
                               int64_t class_index) {
  auto hits = counts.count(class_index, class_index);
  auto actual = counts.actual(class_index);
  auto predicted = counts.predicted(class_index);
  return {share_of(hits, predicted), share_of(hits, actual),
          share_of(2 * hits, actual + predicted), actual};
}

class_metrics mean_class_metrics(const confusion_matrix& counts,
                                 bool by_samples) {
  double precision = 0, recall = 0, f1 = 0, weights = 0;
  for (int64_t i = 0; i < counts.classes(); ++i) {
    auto scores = class_metrics_of(counts, i);
    if (!scores.f1)
      continue; // the class does not occur
    auto weight = by_samples ? static_cast<double>(scores.samples) : 1.;
    precision += weight * scores.precision.value_or(0);
    recall += weight * scores.recall.value_or(0);
    f1 += weight * *scores.f1;
    weights += weight;
  }
  if (weights == 0)
    return {};
  return {precision / weights, recall / weights, f1 / weights, counts.total()};
}

} // namespace caps
