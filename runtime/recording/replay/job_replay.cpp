// Copies the inputs and the result of a node's completed gradient job, so that
// the debugger can repeat the computation after the node has moved on.

#include "runtime/recording/replay/job_replay.hpp"

#include "actors/node/gradient_runner.hpp"
#include "messages/base/errors.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

namespace caps {

namespace {

/// Recomputed gradients differ by less than this fraction of their norm.
constexpr double recomputation_tolerance = 0.01;

at::Tensor in_double_precision(const at::Tensor& tensor) {
  return tensor.cpu().to(at::kDouble);
}

double finite_or_infinity(double value) {
  return std::isfinite(value) ? value : std::numeric_limits<double>::infinity();
}

double length_of(const at::Tensor& tensor) {
  return finite_or_infinity(in_double_precision(tensor).norm().item<double>());
}

/// Implements `replayed_gradient` by running new jobs on the copied inputs.
/// `used_` is the gradient that the node really used; `verify` compares it with
/// a recomputed one, which exposes a Byzantine node.
class job_replay final : public replayed_gradient {
public:
  job_replay(const gradient_job& job, const at::Tensor& buffers)
    : environment_(job.environment), step_(job.step), batches_(job.batches),
      weights_(job.tensors.weights), buffers_(buffers.clone()),
      used_(job.tensors.gradient.clone()) {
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

  std::string describe(int64_t sample) const override {
    try {
      auto batch = environment_->train->gather({&sample, 1}, at::kDouble);
      auto input = in_double_precision(batch.input).flatten();
      auto target = in_double_precision(batch.target).flatten();
      auto index = input.abs().argmax().item<int64_t>();
      return fmt::format("input {:.3g} at index {}, target {:.3g}",
                         input[index].item<double>(), index,
                         target[target.abs().argmax()].item<double>());
    } catch (const error&) {
      return {};
    }
  }

  std::string layer() const override { return largest_layer(used_); }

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
    auto job = compute(std::move(batches));
    // Some buffers, such as a running minimum, start at infinity.
    auto changed = job.tensors.buffers.masked_select(buffers_.isfinite());
    return {finite_or_infinity(job.summary.loss),
            length_of(job.tensors.gradient),
            changed.numel() > 0
              ? finite_or_infinity(changed.abs().max().item<double>())
              : 0};
  }

  std::optional<gradient_mismatch> verify() const override {
    auto used = in_double_precision(used_);
    // A task's own training step has no plain gradient to compare with.
    if (environment_->model->describe().has_custom_step
        || std::isinf(length_of(used)))
      return std::nullopt;
    // Recompute the gradient from the same inputs. Rounding may differ, so only
    // a difference above the tolerance counts.
    auto correct = in_double_precision(compute(batches_).tensors.gradient);
    auto difference = used - correct;
    auto length = length_of(correct);
    if (std::isfinite(length)
        && length_of(difference) <= recomputation_tolerance * length)
      return std::nullopt;
    return gradient_mismatch{length_of(used) / length,
                             used.dot(correct).item<double>()
                               / (length_of(used) * length),
                             largest_layer(difference)};
  }

private:
  gradient_job compute(std::vector<mini_batch> batches) const {
    gradient_job job;
    job.environment = environment_;
    job.step = step_;
    job.tensors = {weights_, at::empty_like(weights_), buffers_.clone()};
    job.batches = std::move(batches);
    job.run();
    return job;
  }

  std::string largest_layer(const at::Tensor& flat) const {
    std::string result;
    double largest = -1;
    for (const auto& entry : environment_->model->layout().entries())
      if (auto norm = length_of(flat.narrow(0, entry.offset, entry.numel));
          norm > largest) {
        largest = norm;
        result = entry.name;
      }
    return result;
  }

  std::shared_ptr<const node_environment> environment_;
  int64_t step_;
  std::vector<mini_batch> batches_;
  at::Tensor weights_;
  at::Tensor buffers_;
  at::Tensor used_;
};

} // namespace

std::unique_ptr<replayed_gradient> replay_of(const gradient_job& job,
                                             const at::Tensor& buffers) {
  return std::make_unique<job_replay>(job, buffers);
}

} // namespace caps
