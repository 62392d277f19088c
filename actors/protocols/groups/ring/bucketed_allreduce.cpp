// Splits an all-reduce into buckets, so that it can overlap the backward pass,
// as DistributedDataParallel does (Li et al., VLDB 2020, section 3.2). A term
// is a node's input to the sum; extra elements, such as the model's buffers,
// may be appended to it. `growth` scales its simulated size if the run stands
// in for a larger model. A node abstains if it has joined during the operation:
// it has no gradient, so it contributes to no bucket, but gets the mean.

#include "actors/protocols/groups/ring/bucketed_allreduce.hpp"

#include <ATen/ops/cat.h>

#include <utility>

namespace caps {

bucketed_allreduce::bucketed_allreduce(role_base& owner, ring_links& links,
                                       const ring_roster& roster,
                                       const ring_options& options,
                                       chunk_codec& codec,
                                       allreduce_callbacks listener)
  : owner_(owner), roster_(roster), options_(options),
    on_mean_(std::move(listener.on_mean)),
    ring_(owner, links, roster, codec,
          {listener.on_sum,
           std::bind_front(&bucketed_allreduce::finish_bucket, this)}),
    butterfly_(owner, links, codec,
               {listener.on_sum,
                std::bind_front(&bucketed_allreduce::finish_bucket, this)}) {
  if (options.allreduce.buckets == 1)
    return; // it starts at once, so nothing is kept between events
  owner.on("ring.bucket", [this] { start_next_bucket(); });
  owner.declared_state().add_visited(
    "ring_buckets",
    [this](auto& visitor) {
      visit_nested(visitor, "term", term_);
      visit_value(visitor, "means", means_);
      visit_value(visitor, "backward_end", backward_end_);
      visit_value(visitor, "backward_time", backward_time_);
      visit_value(visitor, "timer", timer_);
    },
    never_copied);
}

/// Early buckets are sent as they were computed, so planning refuses more than
/// one bucket with `training.max_grad_norm`, a compressor or a robust rule.
/// @pre there is more than one bucket
void bucketed_allreduce::overlap_backward_pass() {
  auto pass = owner_.node().pending_backward_pass();
  if (!pass)
    return;
  backward_end_ = owner_.node().now() + pass->ends_after;
  backward_time_ = pass->duration;
  timer_ = owner_.after({}, "ring.bucket");
}

void bucketed_allreduce::start(allreduce_term term) {
  owner_.cancel(timer_);
  backward_end_.reset();
  term_ = std::move(term);
  // If an early bucket is still running, `finish_bucket` starts the next one.
  if (!ring_.is_running() && !butterfly_.is_running())
    start_next_bucket();
}

void bucketed_allreduce::reset() {
  owner_.cancel(std::exchange(timer_, 0));
  backward_end_.reset();
  term_ = {};
  means_.clear();
  ring_.reset();
  butterfly_.reset();
}

void bucketed_allreduce::reduce(allreduce_term bucket) {
  if (roster_.is_complete_graph())
    butterfly_.start(std::move(bucket));
  else
    ring_.start(std::move(bucket));
}

/// Buckets go from the end of the vector to its start, because the backward
/// pass starts at the last layer.
at::Tensor bucketed_allreduce::next_bucket_of(const at::Tensor& whole) const {
  auto buckets = options_.allreduce.buckets;
  auto left = buckets - std::ssize(means_);
  return whole.slice(0, whole.numel() * (left - 1) / buckets,
                     whole.numel() * left / buckets);
}

void bucketed_allreduce::start_next_bucket() {
  if (!term_.values.defined())
    return start_early_bucket();
  auto numel = term_.proper_numel();
  auto bucket = next_bucket_of(term_.values.slice(0, 0, numel));
  if (std::ssize(means_) + 1 < options_.allreduce.buckets)
    return reduce(
      {.values = bucket, .growth = term_.growth, .abstains = term_.abstains});
  // The last bucket also carries the appended elements and the mask of missing
  // gradients.
  auto last = term_;
  term_.values.reset();
  if (!means_.empty())
    last.values = at::cat({bucket, last.values.slice(0, numel)});
  reduce(std::move(last));
}

void bucketed_allreduce::start_early_bucket() {
  auto buckets = options_.allreduce.buckets;
  auto later_buckets = buckets - 1 - std::ssize(means_);
  // The last bucket always waits for `start`, which supplies the appended
  // elements.
  if (!backward_end_ || later_buckets <= 0)
    return;
  // The backward pass is modeled as producing the buckets at an even pace.
  auto ready = *backward_end_ - backward_time_ / buckets * later_buckets;
  if (auto now = owner_.node().now(); now < ready) {
    timer_ = owner_.after(ready - now, "ring.bucket");
    return;
  }
  // On the virtual clock, the real gradient is available before its simulated
  // computation ends.
  auto gradient = owner_.node().pending_gradient();
  if (!gradient)
    return;
  auto bucket = next_bucket_of(gradient->values);
  if (options_.weights_by_count)
    bucket = bucket.mul(gradient->count);
  // Do not send NaN or infinity. The node deals with divergence when the
  // computation is complete.
  if (bucket.isfinite().all().item<bool>())
    reduce({.values = bucket,
            .growth
            = owner_.node().growth_of_average({}, gradient->values.numel())});
}

void bucketed_allreduce::finish_bucket(at::Tensor mean, tensor_mask missing) {
  if (std::ssize(means_) + 1 < options_.allreduce.buckets) {
    means_.push_back(std::move(mean));
    return start_next_bucket();
  }
  // Reassemble the vector. The buckets were averaged from back to front, and
  // the last one is followed by the appended elements.
  if (!means_.empty()) {
    auto numel = mean.numel() - term_.appended;
    std::vector parts{mean.slice(0, 0, numel)};
    parts.insert(parts.end(), means_.rbegin(), means_.rend());
    parts.push_back(mean.slice(0, numel));
    mean = at::cat(parts);
    means_.clear();
  }
  on_mean_(std::move(mean), std::move(missing));
}

} // namespace caps
