#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_config.hpp"
#include "messages/membership.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace caps {

class state_visitor;

/// Tracks a node's current and pending membership views for `node_membership`.
/// A view is a numbered list of the live nodes. Nodes enter a view at different
/// times, so a message may come from an earlier or a later view than the
/// receiver's. `classify` decides what to do with it.
///
/// A message's sequence number encodes its view: the numbers of view v start at
/// v * `sequences_per_view`.
class view_tracker {
public:
  static constexpr uint64_t sequences_per_view = 1'000'000'000;

  /// Returns the number of the view in which a message was sent.
  static int64_t view_number(const message_stamp& stamp) {
    return static_cast<int64_t>(stamp.sequence / sequences_per_view);
  }

  /// How to treat a received message.
  enum class verdict : uint8_t {
    deliver,
    /// Defer: it belongs to a future view.
    defer,
    /// Discard: its edge was removed or reset.
    drop,
  };

  int64_t number() const noexcept { return number_; }

  /// Classifies a message from another node.
  /// @param is_joining whether this node is waiting to join
  verdict classify(const message_stamp& stamp, const node_config& config,
                   bool is_joining) const;

  /// Answers the proposal of view `number`: promises to pause after `step`
  /// updates until that view arrives, so that the node cannot pass the step at
  /// which the view takes effect. An earlier promise for the same view takes
  /// precedence. Returns the bound in effect.
  int64_t promise(int64_t number, int64_t step) {
    if (!bound_ || promised_ != number)
      bound_ = step;
    promised_ = number;
    return *bound_;
  }

  /// Whether a promise blocks the next update after `step` updates.
  bool holds(int64_t step) const noexcept { return bound_ && step >= *bound_; }

  /// Records the nodes reported lost in the proposal of view `number`.
  void lose(int64_t number, const std::vector<node_id>& gone) {
    lost_[number].insert(gone.begin(), gone.end());
  }

  /// Returns the nodes lost in pending views. They are still in the current
  /// view, but send nothing more, so the protocol must not wait for them.
  std::set<node_id> lost() const;

  /// Queues a view.
  void add(node_view view);

  /// Whether the view was already received.
  bool has_seen(int64_t number) const noexcept { return number <= latest_; }

  /// Dequeues the next view if it is in effect after `step` updates.
  std::optional<node_view> take_next(int64_t step);

  /// Returns the next view if the node joins in it, else null. Does not dequeue
  /// it.
  const node_view* joining_view() const;

  /// Whether the node leaves in the last view received.
  bool ends() const noexcept { return !next_.empty() && next_.back().ends; }

  /// Applies view `view` to `config` and returns the edge changes.
  edge_changes enter(const node_view& view, node_config& config);

  /// Discards all pending views when the node goes offline.
  void clear();

  /// Whether no view is proposed or pending.
  bool is_settled() const noexcept { return next_.empty() && !bound_; }

  /// Saves or restores the current view, including its edges in `config`.
  /// Pending views are not included.
  void visit_state(state_visitor& visitor, caf::actor_system& system,
                   node_config& config);

private:
  int64_t number_ = 0;
  /// Number of the last view received.
  int64_t latest_ = 0;
  std::deque<node_view> next_;
  /// The last proposed view and the step bound promised for it.
  int64_t promised_ = 0;
  std::optional<int64_t> bound_;
  /// Lost nodes by proposed view.
  std::map<int64_t, std::set<node_id>> lost_;
  /// The view in which each incoming edge was created or reset; 0 if not
  /// listed.
  std::map<node_id, int64_t> since_;
};

} // namespace caps
