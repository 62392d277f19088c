#pragma once

#include "messages/compressed.hpp"
#include "messages/double_bits.hpp"
#include "messages/message_checks.hpp"
#include "messages/tensor_payload.hpp"
#include "messages/types.hpp"

#include <caf/message.hpp>
#include <caf/meta/type_name.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// One named field of a message.
template <class T>
struct message_field {
  std::string name;
  T value{};
};

/// The fields that a protocol puts in a message.
struct message_body {
  std::vector<message_field<tensor_payload>> tensors{};
  std::vector<message_field<double>> scalars{};
  /// Tensors that were sent through a compressor.
  std::vector<message_field<compressed_payload>> compressed{};
  /// Values of types that a plugin has registered with CAF.
  std::vector<caf::message> attachments{};
};

/// What the receiver does with a `protocol_message`. The first four purposes
/// carry a protocol's data. The others have no body, and serve to detect and
/// repair lost messages. `kind`, `number` and `detail` below are fields of the
/// message. The values are part of the wire format.
enum class message_purpose : uint8_t {
  /// Calls the handler `kind`.
  send,
  /// Calls the handler `kind`, which answers request `number`. The sender
  /// awaits no reply to requests below `detail`.
  request,
  /// Answers request `number`.
  reply,
  /// Is queued until the receiver collects round `number` of `kind`. `detail`
  /// is the tag that the sending group has given it.
  post,
  /// Probes, which a waiting node sends. They ask for a missing reply, for a
  /// missing post, or only whether the receiver is alive. `detail` repeats that
  /// of the last `alive` answer.
  probe_reply,
  probe_post,
  probe,
  /// Answers a probe for which there is nothing to resend. `detail` is the
  /// length of the shortest chain of waits from the sender to a working node.
  alive,
  /// Answers a probe for a reply or post that has been sent.
  was_sent,
  /// Answers a `probe_reply` whose request never arrived.
  unknown_request,
  /// Release a stored reply, or the stored posts up to round `number`.
  acknowledge_reply,
  acknowledge_post,
  /// The sender has finished training and will send nothing more.
  closed,
};

/// The envelope of every message between the roles of a protocol. The constants
/// are the bits of `flags`.
struct protocol_message {
  /// The sender keeps the message until it is acknowledged.
  static constexpr uint8_t stored = 1;
  /// The requester may ask for the reply again.
  static constexpr uint8_t store_reply = 2;
  /// The sender has chosen `stamp.version`.
  static constexpr uint8_t versioned = 4;
  /// The message is delivered even if a membership change has removed its edge.
  static constexpr uint8_t outlives_edge = 8;
  /// A post that is never retransmitted.
  static constexpr uint8_t best_effort = 16;
  /// A probe whose sender knows that a copy was sent, but has not received it.
  static constexpr uint8_t is_missing = 32;
  /// Alternates with each retransmission of a message. Probes and their answers
  /// use it to say which copy they mean, so that each loss causes only one
  /// retransmission.
  static constexpr uint8_t odd_copy = 64;

  message_stamp stamp{};
  message_purpose purpose = message_purpose::send;
  uint8_t flags = 0;
  /// Names the message, such as "gradient".
  std::string kind{};
  /// The meaning of `number` and `detail` depends on the `message_purpose`.
  int64_t number = 0;
  int64_t detail = 0;
  message_body body{};

  bool has(uint8_t flag) const noexcept { return (flags & flag) != 0; }

  /// Whether this is a probe, acknowledgment or the like. The role's channel
  /// handles those, and no handler of the protocol sees them.
  bool is_control() const noexcept { return purpose > message_purpose::post; }

  /// The name under which recordings list the message.
  std::string_view label() const noexcept {
    if (!is_control())
      return kind;
    if (purpose <= message_purpose::probe)
      return "probe";
    if (purpose <= message_purpose::unknown_request)
      return "probe_answer";
    return purpose == message_purpose::closed ? "closed" : "acknowledgment";
  }
};

/// Whether `label` is the `protocol_message::label` of a control message.
constexpr bool is_control_label(std::string_view label) noexcept {
  return label == "probe" || label == "probe_answer" || label == "closed"
         || label == "acknowledgment";
}

template <class T>
auto inspect(auto& f, message_field<T>& field) {
  return f(field.name, field.value);
}

auto inspect(auto& f, message_field<double>& field) {
  return f(field.name, double_bits{field.value});
}

auto inspect(auto& f, message_body& body) {
  return inspect_envelope(f, body.attachments, body.tensors, body.scalars,
                          body.compressed);
}

auto inspect(auto& f, protocol_message& message) {
  return f(caf::meta::type_name("protocol_message"), message.stamp,
           message.purpose, message.flags, message.kind, message.number,
           message.detail, message.body);
}

} // namespace caps
