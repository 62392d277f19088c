#pragma once

#include "actors/node/node_context.hpp"
#include "messages/generic_message.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

namespace caps {

/// A node's two edges in the ring of the current view. Delivers the
/// predecessor's messages once and in order, and drops those of earlier views.
class ring_channel {
public:
  explicit ring_channel(node_context& context) : context_(context) {}

  /// Whether the ring has no other node.
  bool is_alone() const { return context_.in_neighbors().empty(); }

  /// Whether a partition keeps this node off the ring; see `edges_among`.
  bool is_cut_off() const { return context_.self_weight() == 0; }

  /// @pre !is_alone()
  node_id predecessor() const { return context_.in_neighbors().front().id; }

  /// Starts over with the edges of a new view.
  void reset();

  /// Sends a message to the successor.
  /// @pre !is_alone()
  void send(generic_message x);

  /// Queues a message that has arrived.
  /// @throws error if it was not sent by a `ring_channel`
  void put(const generic_message& x);

  /// Returns the next message, if it has arrived.
  /// @throws error unless it is of this kind
  std::optional<generic_message> take(std::string_view kind);

  void visit_state(state_visitor& visitor);

private:
  node_context& context_;
  /// Messages sent and taken in this view.
  int64_t sent_ = 0;
  int64_t taken_ = 0;
  /// By their index in the view.
  std::map<int64_t, generic_message> queued_;
};

/// Returns a scalar of a message that counts something.
/// @throws error if it is missing, negative or too large
int64_t count_in(const generic_message& x, std::string_view name);

} // namespace caps
