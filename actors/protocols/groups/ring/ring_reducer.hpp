#pragma once

#include "actors/protocols/groups/ring/chunk_codec.hpp"
#include "actors/protocols/groups/ring/ring_allreduce.hpp"
#include "actors/protocols/groups/ring/ring_links.hpp"
#include "actors/protocols/groups/ring/ring_roster.hpp"
#include "models/tensor/tensor_mask.hpp"

#include <cstdint>

namespace caps {

/// Runs a ring all-reduce over the network, for `bucketed_allreduce`. It nests
/// two `ring_allreduce` objects along an `allreduce_route`. A site is a set of
/// hosts behind one shared link, such as a data center. The steps are:
///
/// 1. A reduce-scatter within each site leaves each node with one slice.
/// 2. The nodes that hold the same slice all-reduce it across the sites.
/// 3. An all-gather within each site distributes the slices of the mean.
///
/// A flat ring treats each node as a site, so only step 2 sends messages. Only
/// the chunks of step 2 may be rounded. Sums are accumulated in the vector's
/// dtype, and all nodes get identical bits.
class ring_reducer {
public:
  /// @param owner, links, roster, codec must outlive this object
  ring_reducer(role_base& owner, ring_links& links, const ring_roster& roster,
               chunk_codec& codec, allreduce_callbacks listener);

  /// @pre the roster is complete
  void start(allreduce_term term);

  bool is_running() const noexcept { return stage_ != stage::idle; }

  /// Abandons the all-reduce. The caller must also call `ring_links::reset`.
  void reset();

private:
  enum class stage : uint8_t {
    /// No all-reduce is running.
    idle,
    /// The chunks travel around the ring of this node's site.
    in_site,
    /// This node's slice of the site's sum travels around the ring of sites.
    across_sites,
    /// `condensed_ring` stands in for the chunks.
    condensed,
  };

  allreduce_route find_route() const;
  void continue_in_site(const at::Tensor& chunk);
  /// @param encoded the fields in which a result has arrived, if it has
  void continue_across_sites(at::Tensor chunk, named_values encoded = {});
  /// Returns the chunk of this stage that follows the latest by `hops`.
  chunk_place place_after(int64_t hops) const;
  void exchange(const ring_position& position, named_values values);
  void receive(const event& result);
  void finish_condensed();
  void visit_state(state_visitor& visitor);

  role_base& owner_;
  ring_links& links_;
  const ring_roster& roster_;
  chunk_codec& codec_;
  allreduce_callbacks listener_;
  stage stage_ = stage::idle;
  ring_allreduce in_site_;
  ring_allreduce across_sites_;
  ring_position position_across_sites_;
  /// The tensors that have no gradient on any node heard from so far.
  tensor_mask missing_;
  /// The nodes that contribute nothing, and so do not count in the divisor: in
  /// this stage's input, and in the latest partial sum.
  int64_t own_abstentions_ = 0;
  int64_t abstentions_ = 0;
};

} // namespace caps
