#pragma once

#include "messages/base/errors.hpp"
#include "messages/message_checks.hpp"
#include "models/tensor/state.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/fwd.hpp>

#include <concepts>
#include <string>
#include <string_view>

// Stores CAF-serializable values, such as queued messages, in run snapshots.

namespace caps {

/// Saves or restores a value in CAF's binary format.
/// @throws error if `value` holds a message of an unregistered type
/// @throws input_error if the restored bytes are malformed
template <class T>
void visit_serialized(caf::actor_system& system, state_visitor& visitor,
                      std::string_view name, T& value) {
  auto current = [&] {
    caf::binary_serializer::container_type written;
    caf::binary_serializer sink{system, written};
    if (sink(value))
      throw error("the state '" + std::string{name} + "' cannot be serialized");
    return std::string{written.begin(), written.end()};
  }();
  // A saving visitor leaves the bytes unchanged, and a restoring visitor
  // replaces them. Only different bytes need to be deserialized.
  auto stored = current;
  visitor.bytes(name, stored);
  if (stored == current)
    return;
  caf::binary_deserializer source{system, stored.data(), stored.size()};
  caf::error problem;
  if constexpr (std::same_as<T, caf::message>)
    problem = load_checked(source, value);
  else
    problem = source(value);
  if (problem)
    throw input_error("the state '" + std::string{name}
                      + "' cannot be deserialized");
}

} // namespace caps
