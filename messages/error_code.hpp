// The errors that actors send to each other, and their text for the user.

#pragma once

#include <caf/error.hpp>
#include <caf/fwd.hpp>

#include <cstdint>
#include <exception>
#include <string>

namespace caps {

/// Error codes exchanged between actors. A node that fails sends one to the
/// coordinator, which stops the run and derives its exit code from it. The
/// exceptions are `node_crashed` and `node_lost`.
enum class error_code : uint8_t {
  /// Zero is reserved by CAF for "no error".
  none = 0,
  /// A payload header has a byte count that contradicts its shape, a negative
  /// extent, too many dimensions or an unknown element type.
  malformed_payload,
  /// A payload declares more bytes than were received.
  truncated_payload,
  /// A payload is larger than the limit of this process.
  oversized_payload,
  /// A well-formed payload differs from the receiver's parameters in type or
  /// shape.
  mismatched_payload,
  /// Two processes of one run were started with different scenarios.
  mismatched_scenario,
  /// A message came from a node that is not a neighbor.
  unknown_sender,
  /// A peer did not respond before the deadline.
  deadline_passed,
  /// A loss or a parameter became NaN or infinite.
  diverged,
  /// A node or its process is lost. If it is a worker, its servers decide
  /// whether the run continues.
  node_lost,
  /// The scenario injected a crash, which other nodes must detect.
  node_crashed,
  /// An exception escaped a handler or compute job. This is not an injected
  /// [[fault]].
  fault,
  /// A protocol's state does not fit the options that a fork has set.
  refused_change,
};

/// Returns the display name of `code`.
std::string to_string(error_code code);

/// Returns the code with which `problem` stops a run. It is never `node_lost`,
/// which a run may survive.
error_code error_code_of(const std::exception& problem);

/// An error that carries one line of text for the user.
caf::error make_error(error_code code, std::string text);

/// The text of an error made by `make_error`, or CAF's rendering of others.
std::string describe(const caf::actor_system& sys, const caf::error& problem);

/// Lets CAF render errors of this project; call before the actor system is
/// created.
void add_error_codes(caf::actor_system_config& config);

} // namespace caps
