// One gradient of DP-SGD (Abadi et al. 2016, algorithm 1). If the privacy
// budget is spent, `random_` is empty and the gradient is zero.

#include "actors/node/step/private_gradient.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/empty_like.h>

#include <algorithm>
#include <cmath>

namespace caps {

private_gradient::private_gradient(privacy_budget& budget,
                                   std::span<const int64_t> shard, node_id node)
  : random_(budget.spend()),
    expected_size_(budget.mechanism().sampling_rate
                   * static_cast<double>(shard.size())),
    noise_multiplier_(budget.mechanism().noise_multiplier),
    clip_norm_(budget.config().clip_norm), node_(node) {
  if (random_)
    batch_ = random_->sample(shard, budget.mechanism().sampling_rate);
}

gradient_summary private_gradient::compute(const training_config& training,
                                           gradient_tensors& tensors) {
  const auto& model = training.describe_model();
  clipped_sum sum{tensors.gradient, clip_norm_};
  // Reused memory may hold a gradient without noise. Clear it, so that a
  // snapshot cannot leak it if this function throws.
  tensors.gradient.zero_();
  // A sum stays in float64, because rounding it would let one sample move it by
  // more than the clipping norm.
  gradient_tensors raw{tensors.weights,
                       model.clips_per_sample
                         ? at::empty(tensors.gradient.sizes(), at::kDouble)
                         : at::empty_like(tensors.gradient),
                       tensors.buffers};
  // Each sample needs a pass of its own. A Python executor loops over the
  // samples and clips them itself. It gets about one mini-batch per request,
  // because task.timeout applies to each request.
  auto part_size = model.clips_per_sample
                     ? static_cast<size_t>(std::ceil(
                         1.25 * expected_size_
                         / static_cast<double>(training.accumulation_steps)))
                     : 1;
  for (std::span<const int64_t> rest{batch_}; !rest.empty();) {
    auto part = rest.first(std::min(part_size, rest.size()));
    rest = rest.subspan(part.size());
    compute_for(part, training, raw);
    if (model.clips_per_sample)
      sum.add_clipped(raw.gradient);
    else
      sum.add(raw.gradient);
  }
  // Do not reveal which tensors the batch has used: all of them get noise.
  tensors.missing.clear();
  if (random_)
    tensors.gradient.copy_(std::move(sum).release(
      noise_multiplier_, model.sums_loss ? 1 : expected_size_, *random_));
  // The loss and the real batch size have no noise, so they are left out.
  return {.samples = std::llround(expected_size_)};
}

/// Runs the task on `samples`. The seeds are secret too: with known dropout
/// masks, one more sample would shift the masks of all later samples.
void private_gradient::compute_for(std::span<const int64_t> samples,
                                   const training_config& training,
                                   gradient_tensors& tensors) {
  auto weights = tensors.weights;
  // Planning allows DP-SGD no buffers other than personal parameters.
  auto personal = tensors.buffers;
  auto has_personal = personal.defined() && personal.numel() > 0;
  if (has_personal) // a task updates them in place
    tensors.buffers = personal.clone();
  try {
    training.model->gradient(tensors, {.data = *training.train,
                                       .samples = samples,
                                       .augmentation = training.augmentation,
                                       .augmentation_seed = random_->next(),
                                       .dropout_seed = random_->next(),
                                       .node = node_,
                                       .clip_norm = clip_norm_});
  } catch (const std::exception& e) {
    // Executors handle a failed pass, and a simulation protects nobody.
    if (training.describe_model().has_executors
        || training.privacy->is_simulated())
      throw;
    // Crafted weights could make the pass fail only for certain samples, which
    // the end of the run would reveal. The policy tells only the data's owner.
    tensors.gradient.zero_();
    training.disclosures.release(
      node_, event_severity::warning,
      std::string{
        "[privacy] counts each sample as zero for which the model fails with: "}
        + e.what());
  }
  if (!tensors.weights.is_same(weights)
      || (has_personal
          && !tensors.buffers.allclose(personal, /*rtol=*/0, /*atol=*/0,
                                       /*equal_nan=*/true)))
    throw input_error("the forward pass modified the parameters (as Embedding "
                      "does with max_norm), which would reveal the batch; "
                      "change the model, or remove [privacy]");
}

} // namespace caps
