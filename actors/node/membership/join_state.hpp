// Serializes and loads the state that a node needs to join a run in progress:
// step, parameters, buffers, optimizer state and shared protocol state.
// `node_membership` gets this state either from a donor, which is a live node
// that sends a copy of its own, or from the node's `state_store`.

#pragma once

#include "actors/node/node_parts.hpp"
#include "messages/membership.hpp"
#include "models/io/state_archive.hpp"

#include <cstdint>
#include <optional>

namespace caps {

/// At the donor: returns its state for the node `to`, which joins in the
/// membership view `view`. Of a model in parts, it has only the parameters
/// that `to` owns. Sending the message fills in its header.
state_transfer make_state_transfer(node_parts& parts, int64_t view, node_id to);

/// Loads a donor's state. If shape or dtype differ, fails the node and
/// returns false.
/// @throws input_error if the transfer is corrupt
bool load_state_transfer(node_parts& parts, const state_transfer& transfer);

/// Replaces the node's checkpoint in `node_environment::states`.
void save_node_checkpoint(node_parts& parts);

/// Opens the node's checkpoint; empty if it is missing or corrupt.
std::optional<state_reader> open_node_checkpoint(const node_parts& parts);

/// Loads an open checkpoint.
/// @param from_step the step to resume at; negative for the saved step
void load_node_checkpoint(node_parts& parts, state_reader& reader,
                          int64_t from_step);

} // namespace caps
