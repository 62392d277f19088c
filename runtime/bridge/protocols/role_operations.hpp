// The operations that every node of a `caps_runtime.Protocol` has, such as
// `node.train` and `node.send`. This is their C++ side. A `method_call` runs
// one handler in a Python subprocess, which sends each operation back as a
// request. `python_role` defines them in each call.

#pragma once

#include "actors/protocols/core/dynamic_role.hpp"
#include "runtime/bridge/protocols/method_call.hpp"

namespace caps {

/// Converts the `then` argument of the current operation of `call`: the handler
/// that will get the result, and the values kept for it.
continuation continuation_of(method_call& call,
                             const protocol_wire::continuation& then);

/// Returns `defaults` with the limits that Python has given.
wait_options with_limits(const protocol_wire::wait_limits& limits,
                         wait_options defaults = {});

/// Returns the node's step and other progress, as Python's `RoleNode` shows it.
protocol_wire::progress progress_of(const dynamic_role& owner);

/// Lets `call` perform the operations that all roles have. Python's `RoleNode`
/// has already validated their arguments.
void offer_operations(method_call& call, dynamic_role& owner);

/// Makes the tensors of an event available to `call`, and returns the other
/// attributes of Python's `Event`.
protocol_wire::event bind_event(method_call& call, const event& cause);

} // namespace caps
