#pragma once

#include "actors/protocols/groups/ring/butterfly_reducer.hpp"
#include "actors/protocols/groups/ring/ring_reducer.hpp"

#include <optional>
#include <vector>

namespace caps {

/// Splits an all-reduce into buckets, so that it can overlap the backward pass,
/// as DistributedDataParallel does (Li et al., VLDB 2020, section 3.2).
/// `compressed_allreduce` passes every vector through this class.
///
/// The B buckets have equal sizes and are averaged one after the other. The
/// first bucket is the end of the vector, because the backward pass starts at
/// the last layer. Bucket k may start when k / B of that pass is done.
///
/// A term is a node's input to the sum. Elements that are appended to it, such
/// as the model's buffers, travel with the last bucket. A bucket uses
/// `butterfly_reducer` if all nodes have edges to each other, and
/// `ring_reducer` otherwise.
class bucketed_allreduce {
public:
  /// The parameters mean the same as in the constructor of `ring_reducer`.
  bucketed_allreduce(role_base& owner, ring_links& links,
                     const ring_roster& roster, const ring_options& options,
                     chunk_codec& codec, allreduce_callbacks listener);

  /// Lets all buckets but the last start during the computation that has just
  /// begun. Its gradient must be the term of the next `start`.
  void overlap_backward_pass();

  /// Averages the buckets that have not started yet.
  void start(allreduce_term term);

  /// Abandons all buckets. The caller must also call `ring_links::reset`.
  void reset();

private:
  /// Returns the next bucket of a vector of shape [P].
  at::Tensor next_bucket_of(const at::Tensor& whole) const;
  void reduce(allreduce_term bucket);
  void start_next_bucket();
  void start_early_bucket();
  /// @param missing the tensors for which no node has a gradient
  void finish_bucket(at::Tensor mean, tensor_mask missing);

  role_base& owner_;
  const ring_roster& roster_;
  const ring_options& options_;
  std::function<void(at::Tensor, tensor_mask)> on_mean_;
  ring_reducer ring_;
  butterfly_reducer butterfly_;
  /// The argument of `start`. It has values until the last bucket starts.
  allreduce_term term_;
  /// The means of the completed buckets, in the order of completion.
  std::vector<at::Tensor> means_;
  /// When the backward pass ends. Set only while the gradient is being
  /// computed.
  std::optional<role_base::duration> backward_end_;
  role_base::duration backward_time_{0};
  wait_id timer_ = 0;
};

} // namespace caps
