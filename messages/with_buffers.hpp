#pragma once

#include "messages/fwd.hpp"
#include "messages/tensor_payload.hpp"

#include <caf/meta/type_name.hpp>

#include <utility>

namespace caps {

/// Extends a peer message with the sender's buffers (BatchNorm statistics) for
/// averaging. Models without buffers send a plain `Message`.
template <class Message>
struct with_buffers : Message {
  with_buffers() = default;

  with_buffers(Message message, tensor_payload statistics)
    : Message(std::move(message)), buffers(std::move(statistics)) {}

  /// 1-D, of the length of the receiver's buffers.
  tensor_payload buffers;
};

template <class Inspector, class Message>
typename Inspector::result_type inspect(Inspector& f,
                                        with_buffers<Message>& x) {
  return f(caf::meta::type_name("with_buffers"), static_cast<Message&>(x),
           x.buffers);
}

} // namespace caps
