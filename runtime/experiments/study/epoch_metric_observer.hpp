#pragma once

#include "actors/observation/run_observer.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Aggregates the nodes' accuracies after each epoch, for early stopping.
/// Reports the value that a key of summary.json would have if the run ended
/// there.
class epoch_metric_observer final : public run_observer {
public:
  using listener = std::function<void(int64_t epoch, double value)>;

  /// The supported keys of summary.json.
  static const std::vector<std::string>& keys();
  static bool knows(std::string_view key);

  /// @param key one of `keys()`
  /// @param measured number of nodes evaluated per epoch if none is lost
  epoch_metric_observer(std::string_view key, size_t measured, listener tell);

  void notify(const run_event& event) override;

private:
  void add_row(const metrics_row& row);
  std::optional<double> value_of(const metrics_row& row) const;
  void close();

  bool on_validation_;
  bool use_minimum_;
  size_t expected_;
  listener on_value_;
  /// The current or most recently evaluated epoch.
  int64_t epoch_ = 0;
  size_t measured_ = 0;
  double sum_ = 0;
  double minimum_ = 0;
};

} // namespace caps
