#pragma once

#include "runtime/os/json_channel.hpp"
#include "runtime/recording/debugger/session.hpp"

namespace caps {

/// Answers the requests of a Python `Cursor`, which steps through a recording,
/// until it closes the channel. A request may first set the session's
/// "position", an event number.
///
/// - {"command": line} executes a debugger command. The reply is {"text",
///   "result", "place"}, with the new position and its event in `place`. A
///   number that JSON lacks is written as {"float": "inf"}.
/// - {"tensors": kind, "node": id} reads a node's "weights", "gradient",
///   "batch", "optimizer", "protocol" (the protocol's own state) or "snapshot"
///   (all protocol fields that a snapshot saves). The reply is {"size",
///   "names", "metadata", "layouts"}, followed by `size` bytes of safetensors.
///   `names` gives their order. `layouts` lists the names and shapes in the
///   node's flat vectors of "shared" and "personal" parameters.
///
/// A failed request gets {"error", "exit_code"}, and the session continues.
/// @pre the exact provider of `debugger` creates a `states_on_demand`
void serve_replay(session& debugger, json_channel channel);

} // namespace caps
