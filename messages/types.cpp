// Registers the project's message types and error codes with CAF, so that they
// can cross process boundaries. Call it before the actor system is created.

#include "messages/types.hpp"

#include "messages/actors.hpp"
#include "messages/error_code.hpp"
#include "messages/type_ids.hpp"

#include <caf/actor_system_config.hpp>

namespace caps {

void add_messages(caf::actor_system_config& config) {
  config.add_message_types<caf::id_block::caps_messages>();
  add_error_codes(config);
}

} // namespace caps
