#pragma once

#include "runtime/recording/replay/interventions/single_model.hpp"

#include <span>

namespace caps {

/// Finds corrupt training samples for the diagnosis: samples whose loss,
/// gradient or effect on the buffers is extreme. Once a model has diverged, any
/// sample may look extreme. Samples are therefore evaluated at untrained
/// weights, namely the initial weights with random signs.
class sample_screen {
public:
  /// The arguments must outlive this object.
  sample_screen(const run_plan& plan, const read_guard& guard);

  /// Returns those of `samples` that are extreme. They belong to `node`.
  sample_excesses find(node_id node, std::span<const int64_t> samples);

private:
  /// One set of untrained weights, of shape [P], with the median result of a
  /// sample at these weights, and the largest result that counts as normal.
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
