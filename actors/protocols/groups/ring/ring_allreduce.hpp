#pragma once

#include "actors/node/node_topology.hpp"
#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// One node's part in a ring all-reduce (Patarasuk and Yuan, "Bandwidth optimal
/// all-reduce algorithms for clusters of workstations", JPDC 2009). The caller
/// carries the chunks from each node to its successor.
///
/// The vector is split into n chunks, which may be empty. In n - 1 hops of
/// reduce-scatter, each chunk collects the terms of all nodes. The last of them
/// turns this sum into a result, which n - 1 hops of all-gather copy to the
/// others. All nodes therefore get identical bits.
class ring_allreduce {
public:
  /// How the terms are combined, element by element, into the "sum".
  enum class reduction { sum, minimum, maximum };

  /// Starts a collective and returns this node's term of the first chunk.
  /// @param term shape [N], the same on all nodes; it is not modified
  /// @param chunks the chunks after that many are empty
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

  /// The elements of the latest chunk, and of the predecessor's next one.
  element_range latest_range() const { return range_in(numel_, 0); }
  element_range expected_range() const { return range_in(numel_, 1); }

  /// The chunk that follows the latest by `hops`, in a vector of any length.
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

  /// Defined during the reduce-scatter and the all-gather, respectively.
  at::Tensor term_;
  at::Tensor result_;
  ring_position position_;
  int64_t numel_ = 0;
  int64_t chunks_ = 1;
  int64_t hop_ = 0;
};

/// @throws input_error if the restored position is invalid
void visit_value(state_visitor& visitor, std::string_view name,
                 ring_position& position);

} // namespace caps
