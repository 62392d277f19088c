#pragma once

#include "runtime/recording/replay/interventions/single_model.hpp"

#include <span>

namespace caps {

/// Finds training samples whose loss, gradient or effect on the buffers is
/// extreme at the initial weights with random signs.
class sample_screen {
public:
  /// The arguments must outlive this object.
  sample_screen(const run_plan& plan, const read_guard& guard);

  /// Returns the extreme ones among samples of `node`.
  sample_excesses find(node_id node, std::span<const int64_t> samples);

private:
  /// Weights [P], the median result of a sample at them, and the limit for
  /// normal samples.
  struct probe {
    at::Tensor weights;
    batch_result typical;
    batch_result limit;
  };

  void add_probe(at::Tensor weights);
  batch_result evaluate(const at::Tensor& weights, node_id node,
                        std::span<const int64_t> samples);
  /// Returns 0 unless the sample is extreme.
  double excess_of(node_id node, int64_t sample);

  single_model model_;
  std::vector<probe> probes_;
};

} // namespace caps
