// Copies the inputs of a node's completed gradient job, so that
// the debugger can repeat the computation after the node has moved on.

#include "runtime/recording/replay/job_replay.hpp"

#include "actors/node/step/gradient_runner.hpp"

#include <ATen/ops/empty_like.h>

#include <algorithm>
#include <cmath>
#include <limits>

namespace caps {

namespace {

double finite_or_infinity(double value) {
  return std::isfinite(value) ? value : std::numeric_limits<double>::infinity();
}

double length_of(const at::Tensor& tensor) {
  return finite_or_infinity(tensor.cpu().to(at::kDouble).norm().item<double>());
}

/// Implements `replayed_gradient` by running new jobs on the copied inputs.
class job_replay final : public replayed_gradient {
public:
  job_replay(const gradient_job& job, const at::Tensor& buffers)
    : environment_(job.environment), step_(job.step), batches_(job.batches),
      weights_(job.tensors.weights), buffers_(buffers.clone()) {
    for (auto& batch : batches_)
      batch.upcoming.clear();
  }

  std::vector<int64_t> samples() const override {
    std::vector<int64_t> result;
    for (const auto& batch : batches_)
      result.insert(result.end(), batch.samples.begin(), batch.samples.end());
    return result;
  }

  std::optional<int64_t> label(int64_t sample) const override {
    const auto& data = *environment_->train;
    auto labels = data.labels();
    if (sample >= std::ssize(labels) || data.is_stream(batches_.front().node))
      return std::nullopt;
    return labels[static_cast<size_t>(sample)];
  }

  batch_result evaluate(std::span<const int64_t> samples) const override {
    // Keep the sizes and seeds of the mini-batches; the last takes the rest.
    std::vector<mini_batch> batches;
    for (size_t i = 0; i < batches_.size() && !samples.empty(); ++i) {
      auto part = i + 1 == batches_.size()
                    ? samples
                    : samples.first(
                        std::min(samples.size(), batches_[i].samples.size()));
      batches.emplace_back(batches_[i])
        .samples.assign(part.begin(), part.end());
      samples = samples.subspan(part.size());
    }
    gradient_job job;
    job.environment = environment_;
    job.step = step_;
    job.tensors = {weights_, at::empty_like(weights_), buffers_.clone()};
    job.batches = std::move(batches);
    job.run();
    return {finite_or_infinity(job.summary.loss),
            length_of(job.tensors.gradient)};
  }

private:
  std::shared_ptr<const node_environment> environment_;
  int64_t step_;
  std::vector<mini_batch> batches_;
  at::Tensor weights_;
  at::Tensor buffers_;
};

} // namespace

std::unique_ptr<replayed_gradient> replay_of(const gradient_job& job,
                                             const at::Tensor& buffers) {
  return std::make_unique<job_replay>(job, buffers);
}

} // namespace caps
