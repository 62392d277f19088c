// Serializes a run snapshot, the full state from which a run can resume.

#pragma once

#include "actors/network/transfer_progress.hpp"
#include "actors/node/node.hpp"
#include "actors/observation/event_sink.hpp"
#include "actors/observation/run_observer.hpp"
#include "actors/observation/run_snapshot.hpp"
#include "models/io/state_archive.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace caps {

struct coordinator_state;
struct evaluator_state;
struct membership_record;

// Snapshots of the virtual and the real clock have the same format, with times
// on the virtual clock's base, where a run starts at `virtual_start`.

/// Converts a snapshot to the form in which it is sent to another process or
/// stored as a file. Omits `observed`, the results so far, which the recording
/// holds. The tensors share the bytes of `snapshot`.
tensor_file to_tensor_file(const run_snapshot& snapshot);

/// The inverse of `to_tensor_file`.
/// @param origin name of the contents in errors
/// @throws input_error if `contents` are not a run snapshot
run_snapshot to_run_snapshot(tensor_file contents, const std::string& origin);

/// A pending delivery to a node.
struct due_delivery {
  enum class kind : uint8_t {
    /// A message from another node, or a timer.
    message,
    /// Completion of a gradient that is already part of the node's state.
    computation,
    /// A scheduled crash of the node.
    crash,
    /// A tick of the membership actor; `to` is `no_node`.
    membership_tick,
    /// A tick of the network injector; `to` is `no_node`.
    network_tick,
    /// A message that the network injector holds. `time` exceeds the time of
    /// the snapshot by the delay that follows its transfer.
    transfer,
    /// A `transfer_progress` for a node or, if `to` is `no_node`, for the
    /// network injector.
    progress,
  };

  std::chrono::nanoseconds time{0};
  node_id to = no_node;
  kind what = kind::message;
  observed_message msg;
  /// Scheduled time, for `kind::crash`.
  std::chrono::nanoseconds crash_at{0};
  /// The network model's ticket, for `kind::transfer`.
  uint64_t ticket = 0;
  transfer_progress notice{};

  bool has_message() const noexcept {
    return what == kind::message || what == kind::transfer;
  }

  /// Whether the message is a `flow_mark`, which is no event and has no origin.
  bool is_mark() const { return msg.content.match_elements<flow_mark>(); }
};

/// Saves or restores pending deliveries. `system` provides the message types.
void visit_due(state_visitor& visitor, caf::actor_system& system,
               std::vector<due_delivery>& due);

/// Saves or restores the actors of the head, on either clock. A run of one
/// process is its own head.
/// @param membership null if membership is fixed
/// @param nodes number of nodes in the run
void visit_head(state_visitor& visitor, caf::actor_system& system,
                coordinator_state& coordinator, evaluator_state& evaluator,
                membership_record* membership, size_t nodes);

/// Returns a snapshot's pending deliveries.
/// @throws input_error if the snapshot is corrupt
std::vector<due_delivery> deliveries_of(const run_snapshot& state,
                                        caf::actor_system& system);

/// Reads `state.run`, which holds all but the nodes' states: the clock, the
/// messages in flight, the links and the head's actors.
state_reader reader_of_run(const run_snapshot& state);

/// Re-emits the metrics and events recorded before a snapshot.
/// @throws input_error if the snapshot is corrupt
void replay_observations(const run_snapshot& state, caf::actor_system& system,
                         run_observer& observer);

/// Restores a node that is connected but not started. A node that the snapshot
/// lacks is marked absent instead.
/// @throws input_error if the snapshot does not match the node
void restore(node& restored, const run_snapshot& state);

/// Returns the step count in a serialized node state; 0 for an absent node.
int64_t step_in(std::string_view state);

/// Throws `input_error` unless the snapshot has `nodes` nodes.
void check_nodes(const run_snapshot& state, size_t nodes);

} // namespace caps
