#pragma once

#include "actors/evaluation/evaluator_config.hpp"
#include "messages/error_code.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// Returns all results of an evaluation by name.
metric_set to_metric_set(const evaluation& scores);

/// Scores models on validation and test data, using the whole compute pool and
/// no simulated time. The evaluator calls it for each reported model.
///
/// If a task throws, the scorer fails the run and returns no further metrics.
/// Reporting continues, so that the final weights are saved.
class model_scorer {
public:
  /// @param config must outlive this object
  void attach(const evaluator_config& config) { config_ = &config; }

  /// Returns a node's row, with the metrics of its model if it has sent one.
  /// Nodes that report equal models in turn, as after an all-reduce, share one
  /// evaluation.
  metrics_row score(const evaluation_report& report);

  /// Returns the metrics of a model; none if there are no samples.
  /// @param subject names the model in an error message
  /// @param weights flat parameters of shape [P]
  /// @param buffers flat buffers of shape [B]
  metric_set score(const std::string& subject, const sample_set& samples,
                   const at::Tensor& weights, const at::Tensor& buffers);

  /// Fails the run, unless this object has done so before.
  void fail(error_code code, const std::string& text);

private:
  /// All that the scores of a report depend on.
  struct score_key {
    int64_t position = 0;
    uint64_t weights_digest = 0;
    uint64_t buffers_digest = 0;
    const sample_set* validation = nullptr;
    const sample_set* test = nullptr;

    bool operator==(const score_key&) const = default;
  };

  metric_set measure(const sample_set& samples, const at::Tensor& weights,
                     const at::Tensor& buffers) const;

  const evaluator_config* config_ = nullptr;
  bool has_failed_ = false;
  /// Of the latest report with a model.
  std::optional<score_key> latest_key_;
  metric_set latest_validation_;
  metric_set latest_test_;
};

} // namespace caps
