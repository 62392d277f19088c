// The arithmetic of one node in a ring all-reduce (Patarasuk and Yuan,
// "Bandwidth optimal all-reduce algorithms for clusters of workstations", JPDC
// 2009). It sends nothing; the caller carries the chunks. A term is a node's
// input vector, and a position is its rank and neighbors in the ring.

#include "actors/protocols/groups/ring/ring_allreduce.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

at::Tensor ring_allreduce::start(at::Tensor term, const ring_position& position,
                                 int64_t chunks) {
  term_ = std::move(term);
  result_.reset();
  position_ = position;
  numel_ = term_.numel();
  chunks_ = chunks;
  hop_ = 0;
  // Each node begins with a different chunk, so that all links of the ring
  // carry data at the same time.
  return latest_chunk_of(term_);
}

at::Tensor ring_allreduce::receive(const at::Tensor& chunk, reduction op) {
  ++hop_;
  if (is_gathering()) {
    // All-gather (hops n to 2n - 2): the chunk is final. Store it and forward
    // it unchanged, so that all nodes end with the same bits.
    latest_chunk_of(result_).copy_(chunk);
    return chunk;
  }
  // Reduce-scatter (hops 1 to n - 1): the chunk combines the terms of the
  // `hop_` nodes before this one. Include this node's term. The result is a new
  // tensor, because both inputs may share storage with their owners.
  auto own = latest_chunk_of(term_);
  if (op == reduction::sum)
    return chunk.add(own);
  return op == reduction::minimum ? chunk.minimum(own) : chunk.maximum(own);
}

void ring_allreduce::gather(const at::Tensor& chunk) {
  // Between the phases: every chunk of the term has been used, so release it
  // before allocating the result. Then fill in the chunk that this node has
  // completed. For a single node, that chunk is the whole result.
  term_.reset();
  result_ = position_.size == 1 ? chunk : chunk.new_zeros({numel_});
  if (position_.size > 1)
    latest_chunk_of(result_).copy_(chunk);
}

at::Tensor ring_allreduce::take_result() {
  return std::exchange(result_, {});
}

element_range ring_allreduce::range_in(int64_t numel, int64_t hops) const {
  // In each hop, a node takes over the chunk of its predecessor, so the node of
  // rank r holds chunk (r - hop) mod n. With three nodes:
  //
  //             start   reduce-scatter   all-gather
  //     hop       0         1   2          3   4
  //     rank 0    0         2   1          0   2
  //     rank 1    1         0   2          1   0
  //     rank 2    2         1   0          2   1
  //
  // Adding 2n keeps the dividend positive in all hops.
  auto hop = hop_ + hops;
  auto index = (position_.rank + 2 * position_.size - hop) % position_.size;
  // Multiplying first spreads the remainder evenly over the chunks. If the ring
  // has more nodes than `chunks_`, the remaining chunks are empty.
  auto begin_of
    = [&](int64_t i) { return numel * std::min(i, chunks_) / chunks_; };
  return {begin_of(index), begin_of(index + 1) - begin_of(index)};
}

at::Tensor ring_allreduce::latest_chunk_of(const at::Tensor& whole) const {
  auto [offset, numel] = range_in(numel_, /*hops=*/0);
  return whole.narrow(0, offset, numel);
}

void ring_allreduce::visit_state(state_visitor& visitor) {
  visit_value(visitor, "term", term_);
  visit_value(visitor, "result", result_);
  visit_value(visitor, "position", position_);
  visit_value(visitor, "numel", numel_);
  visit_value(visitor, "chunks", chunks_);
  visit_value(visitor, "hop", hop_);
  if (chunks_ < 1)
    throw input_error("invalid snapshot: an all-reduce has no chunks");
}

void visit_value(state_visitor& visitor, std::string_view name,
                 ring_position& position) {
  visitor.enter(name);
  visit_value(visitor, "rank", position.rank);
  visit_value(visitor, "size", position.size);
  visit_value(visitor, "predecessor", position.predecessor);
  visit_value(visitor, "successor", position.successor);
  visitor.leave();
  if (position.size < 1)
    throw input_error("invalid snapshot: an all-reduce has no nodes");
}

} // namespace caps
