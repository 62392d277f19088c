#pragma once

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/groups/clients/hierarchy.hpp"

// The fields that `client_group` and `client_model` add to a protocol's own
// messages in a federated round. Their names start with '@'.
//
//   request   @buffers; @accepted: the last request that the client has
//             answered in time with an upload; @offline_at: when the client
//             goes offline, if ever, in nanoseconds
//   upload    @buffers, @counters, @steps, @loss, @correct, @samples

namespace caps {

/// Returns the message name for the uploads of a client or a site aggregator. A
/// site receives one kind and sends the other, each with its own codec.
inline const char* upload_kind(tier sender) {
  return sender == tier::site ? "site_upload" : "upload";
}

/// Checks the fields that a protocol wants to send.
/// @throws error if the name of a field starts with '@'
void require_own_fields(const named_values& values);

/// Returns the protocol's own fields: those whose names do not start with '@'.
named_values own_fields(named_values values);

/// Adds the node's averaged buffers, if its model has any.
void add_buffers(node_context& node, named_values& values);

} // namespace caps
