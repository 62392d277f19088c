#pragma once

#include "actors/protocols/core/continuation.hpp"
#include "actors/protocols/core/message_struct.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

// The types in which a protocol's handlers receive messages: `incoming<M>` for
// one, and `gathered<M>` for those of several nodes.

namespace caps {

/// What a node knows about a received message besides its content.
struct message_origin {
  node_id from = no_node;
  /// The sender's step when it last transmitted the message.
  int64_t step = 0;
  /// The version of the parameters that the message refers to; by default,
  /// `step`.
  uint64_t version = 0;
  /// The round of a post, which is a message that is queued until the receiver
  /// collects that round.
  int64_t round = 0;
  /// The request that the handler is answering, if any.
  request_id request{};

protected:
  /// @throws error naming the sender if `source` does not fit `fields`
  void read(const message& source, typed::struct_fields fields, void* content);

  void visit_origin(state_visitor& visitor);

private:
  friend class client_group;
  friend class client_model;

  /// What the sender's group has added, such as the model's buffers.
  named_values group_fields_;
};

/// A received message of type `M`: `arrival->hops` reads a field, and
/// `arrival.from` is the sender. Its tensors are on this node's device. Other
/// nodes may share them, so they must not be modified.
template <class M>
struct incoming : message_origin {
  incoming() = default;

  explicit incoming(const message& source, request_id answering = {}) {
    request = answering;
    read(source, typed::fields_of<M>, &content);
  }

  const M* operator->() const noexcept { return &content; }

  void visit_state(state_visitor& visitor) {
    visit_origin(visitor);
    if (!is_inspector(visitor))
      return visit_value(visitor, "content", content);
    for (const auto& field : typed::fields_of<M>)
      field.type->visit(visitor, field.name, field.locate(&content));
  }

  M content{};
};

/// The messages of several nodes.
template <class M>
struct gathered {
  /// The messages that arrived, sorted by sender and then by round.
  std::vector<incoming<M>> received{};
  /// The nodes whose message did not arrive.
  std::vector<node_id> missing{};
  /// The nodes whose message had no content, although `M` needs some: they
  /// replied with an empty struct, or their compressed message was unusable
  /// after a lost one.
  std::vector<node_id> declined{};
  /// After `client_group::gather`, the training metrics of the uploads.
  batch_totals batches{};
};

template <class M>
void visit_value(state_visitor& visitor, std::string_view name,
                 incoming<M>& value) {
  visit_nested(visitor, name, value);
}

} // namespace caps
