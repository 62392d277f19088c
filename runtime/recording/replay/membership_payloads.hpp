#pragma once

#include "runtime/recording/store/rows.hpp"

#include <caf/message.hpp>

#include <cstdint>
#include <map>
#include <string>

namespace caps {

/// The serialized membership messages (proposals and views) of a recording,
/// keyed by event sequence number.
using membership_payloads = std::map<int64_t, std::string>;

/// Decodes the membership message that `event` handled. Returns an empty
/// message if the event is not a membership event, or if its payload is
/// missing, is malformed or refers to unknown nodes.
/// @param nodes the number of nodes in the run
caf::message decode_membership_message(const event_row& event,
                                       const membership_payloads& messages,
                                       node_id nodes);

} // namespace caps
