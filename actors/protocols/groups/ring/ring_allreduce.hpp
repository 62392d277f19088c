#pragma once

#include "actors/node/node_context.hpp"
#include "actors/node/node_topology.hpp"
#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// The arithmetic of one node in a ring all-reduce (Patarasuk and Yuan,
/// "Bandwidth optimal all-reduce algorithms for clusters of workstations", JPDC
/// 2009). This class sends nothing: its caller, such as `ring_reducer`, carries
/// the chunks from each node to its successor.
///
/// Each of the n nodes contributes a vector, its "term", which is split into n
/// chunks. Chunks may be empty. There are two phases of n - 1 hops each:
///
/// 1. Reduce-scatter. Each node adds its own values to the chunk that it
/// receives and passes it on. Each node ends with the full sum of one chunk,
/// which the caller turns into a result, for example by dividing by n.
/// 2. All-gather. The results are copied around the ring.
///
/// Each node thus sends 2 (n - 1) / n vectors, less than two for any n. Each
/// element of the result is computed on only one node, so all nodes get
/// identical bits.
class ring_allreduce {
public:
  /// How the terms are combined, element by element, into the "sum".
  enum class reduction { sum, minimum, maximum };

  /// Starts an all-reduce and returns the first chunk to send to the successor.
  /// @param term this node's input, which is not modified; shape [N] on all
  ///   nodes
  /// @param chunks into how many parts the vector is split; if the ring has
  ///   more nodes, the remaining chunks are empty
  at::Tensor start(at::Tensor term, const ring_position& position,
                   int64_t chunks);

  const ring_position& position() const noexcept { return position_; }

  /// Whether the latest chunk is a complete sum, which awaits `gather`.
  bool has_sum() const noexcept {
    return hop_ == position_.size - 1 && !result_.defined();
  }

  bool is_gathering() const noexcept { return result_.defined(); }

  bool is_complete() const noexcept {
    return is_gathering() && hop_ == 2 * (position_.size - 1);
  }

  /// Returns the elements that this node handles `hops` hops from now, if the
  /// vector has `numel` elements.
  element_range range_in(int64_t numel, int64_t hops) const;

  /// Takes the predecessor's next chunk and returns the next one to send,
  /// unless `has_sum` or `is_complete`.
  at::Tensor receive(const at::Tensor& chunk, reduction op = reduction::sum);

  /// Starts the all-gather with the result for the latest chunk.
  /// @pre has_sum()
  void gather(const at::Tensor& chunk);

  /// Returns the result, of shape [N], and releases it.
  /// @pre is_complete()
  at::Tensor take_result();

  void visit_state(state_visitor& visitor);

private:
  at::Tensor latest_chunk_of(const at::Tensor& whole) const;

  /// `term_` is defined during the reduce-scatter, and `result_` during the
  /// all-gather.
  at::Tensor term_;
  at::Tensor result_;
  ring_position position_;
  int64_t numel_ = 0;
  int64_t chunks_ = 1;
  /// The number of chunks received so far, from 0 to 2 (n - 1).
  int64_t hop_ = 0;
};

/// @throws input_error if the restored position is invalid
void visit_value(state_visitor& visitor, std::string_view name,
                 ring_position& position);

} // namespace caps
