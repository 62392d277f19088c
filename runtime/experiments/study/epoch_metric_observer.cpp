#include "runtime/experiments/study/epoch_metric_observer.hpp"

#include <algorithm>
#include <utility>

namespace caps {

const std::vector<std::string>& epoch_metric_observer::keys() {
  static const std::vector<std::string> result{
    "mean_test_acc", "worst_test_acc", "mean_val_acc"};
  return result;
}

bool epoch_metric_observer::knows(std::string_view key) {
  return std::ranges::find(keys(), key) != keys().end();
}

epoch_metric_observer::epoch_metric_observer(std::string_view key,
                                             size_t measured, listener tell)
  : on_validation_(key == "mean_val_acc"),
    use_minimum_(key == "worst_test_acc"), expected_(measured),
    on_value_(std::move(tell)) {}

std::optional<double>
epoch_metric_observer::value_of(const metrics_row& row) const {
  return on_validation_ ? row.validation.accuracy : row.test.accuracy;
}

void epoch_metric_observer::notify(const run_event& event) {
  match(event, [&](const metrics_row& x) { add_row(x); });
}

void epoch_metric_observer::add_row(const metrics_row& row) {
  auto value = value_of(row);
  auto is_over = row.epoch < epoch_ || (row.epoch == epoch_ && measured_ == 0);
  if (!value || is_over)
    return;
  if (row.epoch > epoch_) {
    close(); // the previous epoch is incomplete if nodes were lost
    epoch_ = row.epoch;
  }
  minimum_ = measured_ == 0 ? *value : std::min(minimum_, *value);
  sum_ += *value;
  if (++measured_ == expected_)
    close();
}

void epoch_metric_observer::close() {
  auto n = std::exchange(measured_, 0);
  auto sum = std::exchange(sum_, 0);
  if (n > 0)
    on_value_(epoch_, use_minimum_ ? minimum_ : sum / static_cast<double>(n));
}

} // namespace caps
