#include "models/training/landscape/plane_losses.hpp"

#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// Adds the cross entropy of sample `lane` to a sum.
void add_sample(std::span<const float> scores, int64_t classes, size_t lane,
                int64_t label, evaluation_sum& to) {
  auto score = [&](int64_t i) {
    return scores[static_cast<size_t>(i * lane_count) + lane];
  };
  // As in `argmax`, the first maximum wins and NaN is largest.
  int64_t best = 0;
  for (int64_t i = 1; i < classes; ++i)
    if (score(i) > score(best)
        || (std::isnan(score(i)) && !std::isnan(score(best))))
      best = i;
  double sum = 0;
  for (int64_t i = 0; i < classes; ++i)
    sum += std::exp(score(i) - score(best));
  to.loss += std::log(sum) + score(best) - score(label);
  to.correct += best == label ? 1 : 0;
  ++to.count;
}

} // namespace

plane_losses::plane_losses(std::shared_ptr<const net> model,
                           parameter_plane plane, at::Tensor buffers,
                           const dataset& data,
                           std::span<const int64_t> indices, way how)
  : model_(std::move(model)), plane_(std::move(plane)),
    buffers_(std::move(buffers)) {
  at::NoGradGuard no_grad;
  auto type = plane_.origin.scalar_type();
  if (how == way::fastest && type == at::kFloat && !data.labels().empty())
    lanes_ = lane_net::make(*model_);
  for (auto chunk :
       evaluation_chunks(indices, lanes_ ? lane_count : evaluation_chunk)) {
    auto samples = data.gather(chunk, type);
    if (lanes_) {
      lane_samples_.push_back(lanes_->pack_samples(samples.input).front());
      auto labels = data.labels();
      for (auto i : chunk)
        classes_.push_back(labels[static_cast<size_t>(i)]);
    } else {
      batches_.push_back(std::move(samples));
    }
  }
  if (lanes_)
    plane_ = {lanes_->pack(plane_.origin), lanes_->pack(plane_.first),
              lanes_->pack(plane_.second)};
}

evaluation_sum plane_losses::at(double a, double b) const {
  at::NoGradGuard no_grad;
  if (lanes_)
    return in_lanes(a, b);
  auto weights = point_of(plane_, a, b);
  std::vector<evaluation_sum> sums;
  for (const auto& x : batches_)
    sums.push_back(evaluate_batch(*model_, weights, buffers_, x));
  return combine(sums);
}

evaluation_sum plane_losses::in_lanes(double a, double b) const {
  auto weights = point_of(plane_, a, b);
  auto memory = lend_memory();
  evaluation_sum result;
  for (size_t chunk = 0; chunk < lane_samples_.size(); ++chunk) {
    auto scores = lanes_->forward(weights, lane_samples_[chunk], *memory);
    auto first = chunk * static_cast<size_t>(lane_count);
    auto count
      = std::min(static_cast<size_t>(lane_count), classes_.size() - first);
    for (size_t lane = 0; lane < count; ++lane)
      add_sample(scores, lanes_->classes(), lane, classes_[first + lane],
                 result);
  }
  take_back(std::move(memory));
  return result;
}

std::unique_ptr<lane_net::memory> plane_losses::lend_memory() const {
  std::lock_guard guard{mutex_};
  if (spare_.empty())
    return std::make_unique<lane_net::memory>(*lanes_);
  auto result = std::move(spare_.back());
  spare_.pop_back();
  return result;
}

void plane_losses::take_back(std::unique_ptr<lane_net::memory> x) const {
  std::lock_guard guard{mutex_};
  spare_.push_back(std::move(x));
}

} // namespace caps
