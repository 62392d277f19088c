#pragma once

#include "messages/fwd.hpp"
#include "models/options.hpp"
#include "models/registry.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

/// Which edges carry a message after which local step. A swap of an
/// undirected edge goes both ways after the same step. The same everywhere in
/// a run, so both ends of an edge know when the other one sends.
class swap_schedule {
public:
  virtual ~swap_schedule() = default;

  /// Whether `from` sends to `to`, one of its out-neighbours, after local step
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

  /// Steps of one round.
  virtual int64_t round() const = 0;

  /// Whether a node talks to one group of nodes in every step, mostly a single
  /// one, and averages with these alone.
  virtual bool in_groups() const { return false; }

  /// In groups: the part that what `from` sends after a step has in the average
  /// of `to`, 0 if it sends nothing then. Nothing where all have the same.
  virtual std::optional<double> share(int64_t step, node_id from,
                                      node_id to) const {
    static_cast<void>(step), static_cast<void>(from), static_cast<void>(to);
    return std::nullopt;
  }

  /// Whether all edges carry a message after the same steps, those too that are
  /// added later.
  virtual bool all_at_once() const { return false; }
};

/// The edges a schedule is made for: out-neighbours of each node, ascending.
struct swap_graph {
  const std::vector<std::vector<int64_t>>& out;
  bool directed = false;
  uint64_t seed = 0;
};

using swap_schedule_recipe
  = recipe<std::shared_ptr<const swap_schedule>, const swap_graph&>;

/// The built-in schedules.
registry<swap_schedule_recipe> built_in_swap_schedules();

/// What `each` does after its steps, after every so many local steps: of rounds
/// of `steps` local steps each is a step of `each`. @pre steps > 0
std::shared_ptr<const swap_schedule>
after_rounds(std::shared_ptr<const swap_schedule> each, int64_t steps);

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

/// How nodes exchange messages: when, and what happens when one is late.
struct swap_plan {
  std::shared_ptr<const swap_schedule> schedule;
  communication_mode mode = communication_mode::sync;
  /// Theta in (0, 1] of z <- (1 - theta) z + theta z_received, which ADMM and
  /// PDMM apply to arriving duals.
  double dual_relaxation = 1;
  /// Longest wait for the partners of one swap.
  std::chrono::nanoseconds timeout = std::chrono::seconds{10};
  /// Whether waits are shorter where partners are usually quicker.
  bool adapts = false;
  /// Swaps in a row a partner may miss before nobody waits for it any more;
  /// 0: the first missed swap ends the run.
  int64_t missed_max = 3;
};

} // namespace caps
