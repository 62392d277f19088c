#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/node/step/node_stepper.hpp"
#include "messages/membership.hpp"

#include <caf/actor.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A node's side of elastic membership, which lets nodes leave and join a run.
///
/// The membership service changes the view, the numbered list of live nodes, in
/// two phases. It first sends a `view_proposal`, and the node answers with the
/// earliest step at which it can switch. The service then sends the
/// `node_view`, which the node enters at the agreed step.
///
/// An offline node joins when a view includes it. It usually needs the state of
/// a donor, a live node that the view names. This class also defers or drops
/// messages from other views. See runtime/docs/reference/membership_rules.md.
class node_membership {
public:
  /// What to do with a message now.
  enum class admission : uint8_t {
    /// Hand it to the protocol.
    deliver,
    /// Pass it to `join_with`.
    join,
    /// Nothing: it is deferred or dropped.
    none,
  };

  /// The referenced objects must outlive this one.
  node_membership(node_parts& parts, node_computation& computation,
                  node_stepper& stepper)
    : parts_(parts), computation_(computation), stepper_(stepper) {}

  /// Sets the membership actor; null releases it.
  void connect(caf::actor service) { service_ = std::move(service); }

  // -- between events ---------------------------------------------------------

  /// Decides what to do with a message, given the view in which it was sent.
  /// Keeps a copy if the message is for a later view.
  admission admit(const observed_message& message);

  /// Returns the deferred messages if a view was entered since the last call.
  /// Each must pass `admit` again.
  std::vector<observed_message> take_deferred();

  /// Sends the reply to a proposal.
  void send_bound(view_bound answer);

  /// Discards pending views and deferred messages, as a crash does.
  /// @param returns whether the node may restart, without its state
  void forget(bool returns);

  // -- during an event --------------------------------------------------------

  /// Stops waiting for the lost nodes, and returns the `view_bound::step`.
  int64_t accept_proposal(const view_proposal& proposal);

  /// Queues a view, which may also admit or evict the node.
  void accept_view(const node_view& view);

  /// Enters all views that have taken effect by the current step.
  void enter_views();

  /// Joins the next view with a donor's state.
  void join_with(const state_transfer& transfer);

  /// Takes the node offline.
  void go_offline();

  /// Goes offline after a non-finite gradient, to rejoin with the state of
  /// another node.
  /// @returns the reason to end the node, if that has failed repeatedly
  std::optional<std::string> reject_update(const std::string& cause);

  // -- state ------------------------------------------------------------------

  /// Serializes the protocol state that outlasts an eviction; empty if there is
  /// none.
  std::string save_retained_state();
  void load_retained_state(const std::string& retained);

  /// Whether no view is pending and no message is deferred.
  bool is_settled() const noexcept {
    return parts_.views.is_settled() && deferred_.empty();
  }

  /// Saves or restores the current view. Restoring another view than the
  /// current one replaces the protocol instance.
  void visit_state(state_visitor& visitor);

private:
  /// Stops waiting for lost nodes that are still in the current view.
  void stop_waiting();
  void enter(const node_view& view);
  /// Makes `view` the current one and returns the edge changes.
  edge_changes install(const node_view& view);
  /// Asks to be admitted to a future view.
  void request_rejoin();
  /// `accept_view` at an offline node that is a member of `view`.
  void prepare_join(const node_view& view);
  /// Whether `transfer` is the state that the node needs to join.
  bool awaits(const state_transfer& transfer) const;
  /// Joins with the node's own saved state, or requests a donor if there is
  /// none.
  void join_with_own_state();
  /// Joins the next view.
  /// @param origin describes the source of the state, for the log
  /// @param load_state loads the state and returns false on failure; null if no
  ///   state is needed
  void join(const std::string& origin,
            const std::function<bool(const node_view&)>& load_state);

  node_parts& parts_;
  node_computation& computation_;
  node_stepper& stepper_;
  caf::actor service_;
  /// Messages sent in views that the node has not entered yet.
  std::vector<observed_message> deferred_;
  /// Whether a view was entered since the last `take_deferred`.
  bool entered_ = false;
  /// Whether the node lost its training state in a crash, or gave it up after a
  /// non-finite gradient. It then rejoins without its retained state.
  bool lost_state_ = false;
  /// Number of non-finite gradients so far.
  int64_t rejected_updates_ = 0;
};

} // namespace caps
