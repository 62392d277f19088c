#pragma once

#include "actors/network/flow_model.hpp"

#include <cstdint>
#include <list>
#include <map>
#include <vector>

namespace caps {

/// How the bytes of a message cross the links of its route.
struct transmission_plan {
  /// The first part, which shares all links with other flows, and its limit in
  /// bytes per second.
  double stream_bytes = 0;
  double stream_rate = unlimited;
  /// The last part, which is sent back to back.
  double burst_bytes = 0;
  /// The stream's share of a saturated link, relative to other streams.
  double share = 1;
  /// Bytes on the reverse route.
  double acknowledgment_bytes = 0;
};

/// Makes messages that share a link finish one after another, as they do on a
/// real network. `network_model` uses it on top of a `flow_model`.
///
/// In a pure fluid model, equal messages that start together also finish
/// together. Real connections take turns in bursts, so the first receiver can
/// start working earlier. This class therefore splits a message into a stream,
/// which shares the links as usual, and a final burst. Bursts queue at the
/// first limited link of their route, first in, first out. Later links are
/// assumed to have buffers, so they do not hold up that queue.
class burst_scheduler {
public:
  using duration = flow_model::duration;

  /// @param is_exact see `flow_model`
  explicit burst_scheduler(const std::vector<link_properties>& links,
                           bool is_exact = true)
    : flows_(links, is_exact) {}

  /// Starts a transmission, which has no rate until `update_rates`.
  /// @param route, reverse the limited links of the data and of its
  ///   acknowledgments
  /// @pre `id` is not running, and `route` is not empty if `plan` has a burst
  void start(size_t id, const std::vector<link_id>& route,
             const std::vector<link_id>& reverse,
             const transmission_plan& plan);

  /// Handles the flows that end at `next_finish`, and returns the transmissions
  /// that are complete.
  std::vector<size_t> finish_next();

  bool are_rates_current() const noexcept { return flows_.are_rates_current(); }
  void update_rates(duration now) { flows_.update_rates(now); }
  std::optional<duration> next_finish() const { return flows_.next_finish(); }

  size_t link_count() const noexcept { return flows_.link_count(); }

  bool is_running(size_t id) const noexcept;

  /// One more than the largest id so far.
  size_t id_limit() const noexcept { return transmissions_.size(); }

  /// Returns what is left of a running transmission. The result counts all
  /// remaining data as `stream_bytes`, including that of the burst.
  transmission_plan remainder(size_t id, duration now) const;

  /// Saves or restores everything, including the links.
  /// @pre rates are current
  /// @throws input_error if the restored state is invalid
  void visit_state(state_visitor& visitor);

private:
  /// The progress of a transmission.
  enum class phase : int64_t {
    /// No transmission has this id.
    idle,
    /// Its stream shares the links with other flows.
    streaming,
    /// Its burst waits for earlier bursts at the first link.
    queued,
    /// Its burst is crossing the first link.
    bursting,
    /// It has left the first link, and is complete once its other flows end.
    draining,
  };

  struct transmission {
    phase now = phase::idle;
    transmission_plan plan{};
  };

  /// The flows of a transmission.
  enum part : size_t {
    /// Its stream, and then its burst on the first link.
    front,
    /// Its burst on the other links.
    rest,
    acknowledgments,
    /// The number of flows.
    parts,
  };

  static flow_model::flow_id flow_of(size_t id, part which) {
    return parts * id + which;
  }

  bool has_flows(size_t id) const noexcept;
  void enqueue(size_t id);
  void start_burst(size_t id);
  /// Handles the end of the `front` flow.
  void leave_first_link(size_t id);
  /// Rejects a restored state that the other functions cannot handle.
  void check_consistency() const;

  flow_model flows_;
  /// The state and the route of each transmission, indexed by its id.
  std::vector<transmission> transmissions_;
  std::vector<std::vector<link_id>> routes_;
  /// The bursts at each link; the first one is being sent.
  std::map<link_id, std::list<size_t>> queues_;
};

} // namespace caps
