#pragma once

#include "messages/fwd.hpp"
#include "messages/tensor_payload.hpp"
#include "messages/type_ids.hpp"
#include "messages/types.hpp"

#include <caf/meta/type_name.hpp>

#include <cstdint>

namespace caps {

/// Asks a neighbor for immediate pairwise averaging (AD-PSGD).
struct pair_request {
  message_stamp stamp;
  /// The sender's request number; unchanged on a retry.
  uint64_t number = 0;
  /// The sender's flat parameters, which stay unchanged until the reply.
  tensor_payload weights;
  /// The sender's buffers if nodes average them; otherwise empty.
  tensor_payload buffers;
};

/// The result of a `pair_request`. The values are part of the wire format.
enum class pair_outcome : uint8_t {
  /// Both nodes adopt the average, which the reply carries.
  averaged = 0,
  /// The responder is waiting for a reply to its own request.
  busy = 1,
  /// The responder has finished training and will not reply again; also sent
  /// unsolicited.
  finished = 2,
};

/// Answers a `pair_request`.
struct pair_answer {
  message_stamp stamp;
  /// The request's number; 0 if unsolicited.
  uint64_t number = 0;
  pair_outcome outcome = pair_outcome::averaged;
  /// Empty unless averaged.
  tensor_payload weights;
  tensor_payload buffers;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, pair_request& x) {
  return f(caf::meta::type_name("pair_request"), x.stamp, x.number, x.weights,
           x.buffers);
}

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, pair_answer& x) {
  return f(caf::meta::type_name("pair_answer"), x.stamp, x.number, x.outcome,
           x.weights, x.buffers);
}

} // namespace caps
