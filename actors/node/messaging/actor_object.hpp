#pragma once

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>

namespace caps {

/// Returns the actor object behind a handle, for access without messages. The
/// engine uses it to save, restore and inspect actors while they are idle.
/// @pre the actor is not processing a message
/// @throws std::bad_cast if the actor is not a `T`
template <class T, class Handle>
T& actor_object(const Handle& handle) {
  return dynamic_cast<T&>(*caf::actor_cast<caf::abstract_actor*>(handle));
}

} // namespace caps
