#pragma once

#include "runtime/recording/debugger/session.hpp"

#include <string>

namespace caps {

/// Checks that the debugger session has events to navigate.
/// @throws input_error if the recording has none
void expect_events(session& s);

/// Describes the session's current position, preceded by `note` if it is not
/// empty.
answer describe_position(session& s, const std::string& note = {});

} // namespace caps
