#pragma once

#include "actors/links/ring_layout.hpp"
#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"
#include "messages/node_id.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

class common_results;
struct ring_path;

/// Determines which edges carry a message after each local step. An undirected
/// edge exchanges in both directions after the same step. All nodes use the
/// same schedule, so each knows when its neighbors send.
class exchange_schedule {
public:
  virtual ~exchange_schedule() = default;

  /// Whether `from` sends to `to`, one of its out-neighbors, after local step
  /// `step` (0 is the first). Thread-safe.
  virtual bool due(int64_t step, node_id from, node_id to) const = 0;

  /// Whether `from` initiates an exchange with `to` after its local step `step`
  /// in `async` mode. By default the two ends of a due edge alternate from
  /// round to round, so all nodes share the waiting. Thread-safe.
  /// @param nodes number of nodes in the run
  virtual bool initiates(int64_t step, node_id from, node_id to,
                         node_id nodes) const;

  /// Whether an undirected edge is always due in both directions at once.
  virtual bool symmetric() const { return true; }

  /// Steps per round.
  virtual int64_t round() const = 0;

  /// Whether in each step a node exchanges and averages with one group only,
  /// usually a single peer.
  virtual bool averages_in_groups() const { return false; }

  /// For group averaging: the mixing weight of `from` at `to` after `step`, or
  /// 0 if `from` does not send. Empty if weights are uniform.
  virtual std::optional<double> share(int64_t /*step*/, node_id /*from*/,
                                      node_id /*to*/) const {
    return std::nullopt;
  }

  /// Whether all edges, including any added later, exchange after the same
  /// steps.
  virtual bool uses_all_edges() const { return false; }
};

/// The edges a schedule is made for: out-neighbors of each node, ascending.
struct exchange_graph {
  const std::vector<std::vector<int64_t>>& out;
  bool directed = false;
  uint64_t seed = 0;
};

using exchange_schedule_factory
  = factory<std::shared_ptr<const exchange_schedule>, const exchange_graph&>;

/// The built-in schedules.
registry<exchange_schedule_factory> built_in_exchange_schedules();

/// Stretches `each` so that one of its steps spans `steps` local steps, with
/// the exchange after the last.
/// @pre steps > 0
std::shared_ptr<const exchange_schedule>
with_local_steps(std::shared_ptr<const exchange_schedule> each, int64_t steps);

/// The scenario key `communication.mode`.
enum class communication_mode : uint8_t {
  /// A node waits for all messages due in a step.
  sync,
  /// The initiator of an exchange waits for the reply. The responder replies at
  /// once, also while it computes or waits (Niwa et al. 2020, 2021).
  async,
  /// No node waits. An update uses the messages that have arrived.
  overlap,
};

/// The communication settings of a run: exchange schedule and timeout policy.
struct exchange_plan {
  std::shared_ptr<const exchange_schedule> schedule;
  communication_mode mode = communication_mode::sync;
  /// Theta in (0, 1] of z <- (1 - theta) z + theta z_received, which ADMM and
  /// PDMM apply to arriving duals.
  double dual_relaxation = 1;
  /// The silence after which a wait times out. A transfer that advances is not
  /// silence; see `transfer_watch`.
  std::chrono::nanoseconds timeout = std::chrono::seconds{10};
  /// Whether the timeout shrinks for neighbors that usually respond faster.
  bool adaptive = false;
  /// Whether a neighbor that is computing does not count as silent, however
  /// long it takes. Otherwise the timeout also skips stragglers.
  bool waits_for_stragglers = false;
  /// Consecutive exchanges a neighbor may miss before the node stops waiting
  /// for it. With 0, the first miss ends the run.
  int64_t missed_max = 3;
  /// With elastic membership, the fewest training nodes with which the run
  /// continues; 0 if membership is fixed.
  int64_t elastic_nodes_min = 0;
  /// Whether the scenario injects faults that lose messages. If it does not, a
  /// node in `sync` mode keeps waiting for a message even after a newer one has
  /// arrived, because the older one can only be late.
  bool loses_messages = false;
  /// For a protocol that forms a ring.
  ring_layout ring{};
  /// The links of that ring, if a simulation is to compute the times of its
  /// messages instead of sending them; otherwise null. See `condensed_ring`.
  std::shared_ptr<const ring_path> condensed_ring{};
  /// Null unless the run is a simulation.
  std::shared_ptr<caps::common_results> common_results{};
  /// Mean number of out-neighbors with all nodes present. It does not change
  /// when nodes leave or join.
  double mean_degree = 0;
  /// Whether all nodes give their neighbors the same total mixing weight in a
  /// round, until the view changes. If not, mixing would bias the averaged
  /// buffers, so the nodes correct them. Planned only if buffers are averaged.
  bool has_equal_self_weights = true;
  /// Whether a compressor may keep the parts of a pseudo-gradient that are too
  /// small to change the sender's weights for a later round. False if the outer
  /// optimizer could magnify them, or if a sampled client might never take part
  /// again.
  bool may_defer_small_updates = true;

  /// Returns the time after which a transfer counts as slow, and is reported
  /// with `transfer_progress`. Adaptive timeouts may be far below `timeout`.
  std::chrono::nanoseconds progress_interval() const {
    return std::max<std::chrono::nanoseconds>(timeout / (adaptive ? 1024 : 32),
                                              std::chrono::microseconds{100});
  }
};

} // namespace caps
