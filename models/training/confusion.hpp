// The confusion matrix of a classifier, and the metrics that derive from it.
// Reports compute it after a run, from the final models and the test set.

#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace caps {

/// Counts samples by actual and predicted class.
class confusion_matrix {
public:
  /// Creates a matrix of zeros.
  explicit confusion_matrix(int64_t classes = 0);

  /// Counts a sample.
  /// @pre `actual` and `predicted` are in [0, classes)
  void add(int64_t actual, int64_t predicted);

  /// Adds the counts of `other`.
  /// @pre both have the same number of classes
  confusion_matrix& operator+=(const confusion_matrix& other);

  int64_t classes() const noexcept { return classes_; }

  int64_t count(int64_t actual, int64_t predicted) const {
    return counts_[place(actual, predicted)];
  }

  /// Number of samples whose actual class is `class_index`.
  int64_t actual(int64_t class_index) const;

  /// Number of samples predicted as `class_index`.
  int64_t predicted(int64_t class_index) const;

  int64_t total() const;

  /// Number of correctly classified samples.
  int64_t correct() const;

private:
  size_t place(int64_t actual, int64_t predicted) const {
    return static_cast<size_t>(actual * classes_ + predicted);
  }

  int64_t classes_;
  /// Row-major, one row per actual class.
  std::vector<int64_t> counts_;
};

/// Precision, recall and F1 score of one class, or their average over classes.
struct class_metrics {
  /// TP / (TP + FP); unset if the class was never predicted.
  std::optional<double> precision;
  /// TP / (TP + FN); unset if the class has no samples.
  std::optional<double> recall;
  /// 2 TP / (2 TP + FP + FN); unset if the class has neither samples nor
  /// predictions.
  std::optional<double> f1;
  /// Support: the number of samples of the class.
  int64_t samples = 0;
};

class_metrics class_metrics_of(const confusion_matrix& counts,
                               int64_t class_index);

/// Averages over the classes that occur as labels or predictions. Undefined
/// metrics count as 0, as in scikit-learn's `classification_report`. All
/// metrics are unset if there are no samples.
/// @param by_samples weight by support instead of taking the macro average
class_metrics mean_class_metrics(const confusion_matrix& counts,
                                 bool by_samples);

} // namespace caps
