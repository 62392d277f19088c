#pragma once

#include "actors/protocols/groups/ring/chunk_codec.hpp"
#include "actors/protocols/groups/ring/ring_links.hpp"

#include <cstdint>

namespace caps {

/// The butterfly all-reduce of hivemind (Ryabinin et al., "Moshpit SGD",
/// NeurIPS 2021). Each of n nodes has an input vector, its term, and owns one
/// of n equal chunks, in id order:
///
///     reduce-scatter   each node sends each chunk of its term to the owner
///     all-gather       each owner sends the mean of its chunk to all others
///
/// It sends the bytes of a ring in 2 hops instead of 2 (n - 1), and rounds no
/// partial sums. All nodes get identical bits.
class butterfly_reducer {
public:
  /// @param owner, links, codec must outlive this object
  butterfly_reducer(role_base& owner, ring_links& links, chunk_codec& codec,
                    allreduce_callbacks listener);

  /// @pre all live nodes have edges to each other; see
  ///   `ring_roster::is_complete_graph`
  void start(allreduce_term term);

  bool is_running() const noexcept { return own_chunk_.defined(); }

  /// Abandons the all-reduce. The caller must also call `ring_links::reset`.
  void reset() { own_chunk_.reset(); }

private:
  int64_t rank_of(node_id id) const;
  chunk_place chunk_of(node_id id) const;
  at::Tensor take_own_chunk();
  void reduce(const event& terms);
  void gather(const event& means);

  role_base& owner_;
  ring_links& links_;
  chunk_codec& codec_;
  allreduce_callbacks listener_;
  /// The chunk that this node owns: of its input during the reduce-scatter, and
  /// of the mean during the all-gather.
  at::Tensor own_chunk_;
  /// Whether this node's term is zero and does not count for the mean.
  bool abstains_ = false;
  /// The tensors that have no gradient on any node heard from so far.
  tensor_mask missing_;
};

} // namespace caps
