#pragma once

#include "actors/node/ring_timing.hpp"
#include "actors/protocols/groups/ring/chunk_codec.hpp"
#include "actors/protocols/groups/ring/ring_links.hpp"

#include <cstdint>
#include <vector>

namespace caps {

/// Simulates an operation on a ring with four messages per node, where a real
/// all-reduce of n nodes has 2 (n - 1). The mean, the times and the traffic
/// counters are those of `ring_reducer`. Planning chooses it for a simulation
/// whose ring is undisturbed; see `exchange_plan::condensed_ring`.
///
/// One message, the token, travels three laps. It takes no simulated time.
///
/// 1. The token collects the time at which each node has begun. The last node
///    computes from them when each node ends, with `ring_timing`.
/// 2. Chunk c of a real all-reduce is summed from rank c on, around the ring.
///    So rank r adds its chunks up to r in the first lap, and the others in the
///    second. That gives the same bits.
/// 3. The token hands out the mean. Each node then sends its successor one
///    message that stands for all hops, and arrives when the last one would.
///
/// These are ordinary events, so replays and snapshots treat them like others.
class condensed_ring {
public:
  /// @param owner, links must outlive this object
  condensed_ring(role_base& owner, ring_links& links);

  /// Whether the run is planned with a condensed ring.
  bool is_planned() const;

  /// Whether the next operation is condensed. All nodes agree on that.
  bool is_active() const { return is_planned() && !has_ended_; }

  /// Leaves all further operations to real messages. All nodes must call it
  /// before the same operation.
  void end() noexcept { has_ended_ = true; }

  /// Returns this node, its predecessor, and so on backward around the ring.
  /// @pre is_planned()
  std::vector<node_id> members() const;

  /// Takes the time in which one message of each node travels around the ring.
  /// @param kind, values a message of the right size
  /// @pre is_active()
  void circulate(const std::string& kind, const named_values& values,
                 continuation then);

  /// Averages `term` over all nodes, and continues once `take_mean` may be
  /// called.
  /// @pre is_active(), and `codec` has begun `term` and sends it exactly
  void average(allreduce_term term, chunk_codec& codec, continuation then);

  /// Returns the mean, and the tensors that are missing on all nodes.
  allreduce_term take_mean();

private:
  const ring_path& path() const;
  int64_t size() const;
  int64_t rank() const;
  void start(int64_t hops, continuation then);
  void pass_token(const named_values& token);
  bool has_other_traffic() const;
  std::vector<int64_t> schedule(const std::vector<int64_t>& starts);
  at::Tensor add_term(const named_values& token) const;
  void finish(const std::vector<int64_t>& ends_and_bytes);
  void visit_state(state_visitor& visitor);

  role_base& owner_;
  ring_links& links_;
  bool has_ended_ = false;
  /// The token's next position at this node: the rank, plus n for each lap.
  int64_t position_ = 0;
  int64_t hops_ = 0;
  role_base::duration start_{0};
  continuation then_;
  /// This node's term, and then the mean, whose memory all nodes share.
  /// Undefined for `circulate`.
  at::Tensor values_;
  tensor_mask missing_;
  /// Only at the last rank: the `ring_traffic::sizes`, and the links' state.
  std::vector<int64_t> sizes_;
  ring_timing timing_;
};

} // namespace caps
