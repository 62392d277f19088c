// Chooses the samples of each training step from a node's shard, without end.
// Normally it reshuffles the shard for each epoch. If the dataset forms its own
// batches, as a Python task with a sampler does, `source_` supplies them
// instead. `stream_` is the random generator.

#include "models/data/sampler.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

random_stream shuffle_stream(uint64_t seed, int64_t node) {
  return {seed, node, "shuffle"};
}

sampler::sampler(std::vector<int64_t> shard, const sampler_options& options,
                 random_stream stream, batch_source source)
  : samples_(std::move(shard)), stream_(stream), epoch_stream_{},
    source_(std::move(source)) {
  if (samples_.empty())
    throw input_error("a node cannot train on an empty shard");
  if (options.batch_size < 0 || options.samples_per_node < 0)
    throw input_error(
      fmt::format("a node cannot train on {} samples in batches of {}",
                  options.samples_per_node, options.batch_size));
  if (options.samples_per_node > 0
      && options.samples_per_node < samples_per_epoch()) {
    stream_.shuffle(std::span{samples_});
    samples_.resize(static_cast<size_t>(options.samples_per_node));
  }
  batch_size_ = options.batch_size == 0
                  ? samples_per_epoch()
                  : std::min(options.batch_size, samples_per_epoch());
  steps_per_epoch_ = samples_per_epoch() / batch_size_;
  last_batch_size_ = batch_size_;
  // Leftover samples are dropped, join the last full batch, or form a shorter
  // one. A single sample may join, because batch normalization needs two.
  auto remainder = options.drop_last ? 0 : samples_per_epoch() % batch_size_;
  if (remainder == 1 && options.merge_single_sample) {
    ++last_batch_size_;
  } else if (remainder > 0) {
    last_batch_size_ = remainder;
    ++steps_per_epoch_;
  }
  epoch_stream_ = stream_.save();
  shuffle();
}

int64_t sampler::steps_per_epoch() const {
  return source_ ? std::ssize(source_batches().ends) : steps_per_epoch_;
}

std::span<const int64_t> sampler::next() {
  if (source_)
    return next_of_source();
  auto step = step_in_epoch();
  // The constructor has shuffled the first epoch. Keep the generator's state
  // from before each shuffle, so that a snapshot can reproduce the order.
  if (at_epoch_start() && steps_ > 0) {
    epoch_stream_ = stream_.save();
    shuffle();
  }
  ++steps_;
  auto first = step * batch_size_;
  auto count = step + 1 == steps_per_epoch_ ? last_batch_size_ : batch_size_;
  return std::span{order_}.subspan(static_cast<size_t>(first),
                                   static_cast<size_t>(count));
}

void sampler::start_epoch(int64_t epoch) {
  source_epoch_ = epoch;
  source_step_ = 0;
}

const batch_list& sampler::source_batches() const {
  if (fetched_epoch_ != source_epoch_) {
    fetched_ = source_(samples_, source_epoch_);
    fetched_epoch_ = source_epoch_;
  }
  if (source_step_ >= std::ssize(fetched_.ends))
    throw input_error(fmt::format(
      "cannot continue at batch {} of epoch {}, which has {} batches; has the "
      "sampler changed?",
      source_step_, source_epoch_, fetched_.ends.size()));
  return fetched_;
}

std::span<const int64_t> sampler::next_of_source() {
  const auto& [samples, ends] = source_batches();
  auto step = static_cast<size_t>(source_step_++);
  ++steps_;
  if (step + 1 == ends.size())
    start_epoch(source_epoch_ + 1);
  return {samples.begin() + (step > 0 ? ends[step - 1] : 0),
          samples.begin() + ends[step]};
}

void sampler::visit_state(state_visitor& visitor) {
  if (source_) {
    visitor.integer("steps", steps_);
    visitor.integer("epoch", source_epoch_);
    visitor.integer("step in epoch", source_step_);
    if (source_epoch_ < 0 || source_step_ < 0)
      throw input_error(
        fmt::format("invalid sampler state: step {} of epoch {}", source_step_,
                    source_epoch_));
    return;
  }
  // Store the generator state instead of the much larger permutation that it
  // determines.
  std::vector<int64_t> words(epoch_stream_.begin(), epoch_stream_.end());
  visitor.integer("steps", steps_);
  visitor.integers("stream", words);
  random_stream::state restored{};
  if (steps_ < 0 || words.size() != restored.size())
    throw input_error(
      fmt::format("invalid sampler state: step {}, {} words of random state",
                  steps_, words.size()));
  std::ranges::copy(words, restored.begin());
  // The generator state is unchanged when saving, and then `order_` is still
  // valid. Otherwise repeat the shuffle of the restored epoch.
  if (restored == epoch_stream_)
    return;
  epoch_stream_ = restored;
  shuffle();
}

void sampler::shuffle() {
  stream_.restore(epoch_stream_);
  // Start from the shard's order, so that the result does not depend on earlier
  // epochs.
  order_ = samples_;
  if (batch_size_ < samples_per_epoch())
    stream_.shuffle(std::span{order_});
}

} // namespace caps
