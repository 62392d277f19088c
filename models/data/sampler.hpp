#pragma once

#include "messages/base/random_stream.hpp"
#include "models/data/loading.hpp"
#include "models/tensor/state.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace caps {

/// Options of `sampler`.
struct sampler_options {
  /// Samples in a mini-batch; 0 for the whole epoch in one batch.
  int64_t batch_size = 32;
  /// Samples to train on; 0 for the whole shard. A smaller subset is drawn once
  /// and then fixed, as in the published peer-to-peer experiments.
  int64_t samples_per_node = 0;
  /// Skips the incomplete last batch of each epoch. A shard that is smaller
  /// than `batch_size` still forms one batch.
  bool drop_last = false;
  /// Appends a last batch of one sample to the previous batch, because batch
  /// normalization needs two samples.
  bool merge_single_sample = false;
};

/// Returns the random stream for a node's sampler.
random_stream shuffle_stream(uint64_t seed, int64_t node);

/// Chooses the samples of each training step from a node's shard, without end.
/// Each epoch visits every sample once in a new random order, and its last
/// batch may be smaller. An epoch that is a single batch is not shuffled,
/// because the order would affect only rounding.
/// If a `batch_source` is given, it forms the batches instead, and epochs may
/// differ in length. `next` and `steps_per_epoch` may then throw the source's
/// errors.
class sampler {
public:
  /// Throws `input_error` for an empty shard or negative options.
  sampler(std::vector<int64_t> shard, const sampler_options& options,
          random_stream stream, batch_source source = nullptr);

  /// The samples of the next step, valid until the next call.
  std::span<const int64_t> next();

  /// Steps in the epoch of the next step.
  int64_t steps_per_epoch() const;

  /// The samples of an epoch, before shuffling.
  std::span<const int64_t> samples() const noexcept { return samples_; }

  int64_t samples_per_epoch() const noexcept {
    return static_cast<int64_t>(samples_.size());
  }

  /// Steps taken since the first epoch began.
  int64_t steps() const noexcept { return steps_; }

  /// Steps taken in the current epoch.
  int64_t step_in_epoch() const noexcept {
    return source_ ? source_step_ : steps_ % steps_per_epoch_;
  }

  /// Whether the next step is the first one of an epoch.
  bool at_epoch_start() const noexcept { return step_in_epoch() == 0; }

  /// Epochs completed.
  int64_t epochs() const noexcept {
    return source_ ? source_epoch_ : steps_ / steps_per_epoch_;
  }

  bool has_source() const noexcept { return source_ != nullptr; }

  /// Continues at the start of an epoch.
  /// @pre `has_source()`
  void start_epoch(int64_t epoch);

  /// Saves or restores the position. A sampler constructed with the same
  /// arguments resumes exactly.
  void visit_state(state_visitor& visitor);

private:
  void shuffle();
  /// Returns the current epoch of the source, which is fetched on first use.
  const batch_list& source_batches() const;
  std::span<const int64_t> next_of_source();

  std::vector<int64_t> samples_; // in the order of the shard
  std::vector<int64_t> order_;   // of the current epoch
  /// Samples in every batch but the last of an epoch.
  int64_t batch_size_;
  int64_t last_batch_size_;
  int64_t steps_per_epoch_;
  random_stream stream_;              // after the shuffle of this epoch
  random_stream::state epoch_stream_; // before that shuffle
  int64_t steps_ = 0;
  batch_source source_;
  int64_t source_epoch_ = 0;
  int64_t source_step_ = 0;
  mutable batch_list fetched_;
  mutable int64_t fetched_epoch_ = -1;
};

} // namespace caps
