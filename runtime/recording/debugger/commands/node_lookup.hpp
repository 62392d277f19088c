#pragma once

#include "runtime/os/json_output.hpp"
#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

// Helpers for the debugger commands that inspect a node's state.

namespace caps {

/// Consumes a node id from a debugger command line and returns that node.
/// @throws input_error if the id is missing or unknown
const recorded_node& read_node(session& debugger, words& in);

/// Returns the state of a node at the session's current event. Unless the
/// result is `exact`, it comes from the latest snapshot before that event.
/// @throws input_error if no state is available
node_state state_of(session& debugger, state_kind kind, int64_t node);

/// Describes when a state was captured, e.g. "step 12, after event #118".
/// @param start the event number that is shown as "the start"
std::string origin_text(const node_state& state, int64_t start);

json_object origin_json(const node_state& state);

/// Returns the tensor called `name`.
/// @throws input_error if it does not exist, listing the valid names
const state_tensor& part_of(const node_state& state, const std::string& name);

/// Norm, mean and range of a vector.
struct statistics {
  double norm = 0;
  double mean = 0;
  double min = std::numeric_limits<double>::infinity();
  double max = -std::numeric_limits<double>::infinity();
};

statistics statistics_of(const std::vector<double>& values);

} // namespace caps
