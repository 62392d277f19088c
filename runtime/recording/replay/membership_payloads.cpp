#include "runtime/recording/replay/membership_payloads.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/membership.hpp"

#include <caf/binary_deserializer.hpp>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

template <class T>
bool read(T& to, const std::string& bytes) {
  caf::binary_deserializer source{nullptr, bytes.data(), bytes.size()};
  return !source(to);
}

} // namespace

caf::message decode_membership_message(const event_row& event,
                                       const membership_payloads& messages,
                                       node_id nodes) {
  auto letter = messages.find(event.sequence);
  if (letter == messages.end())
    return {};
  if (event.kind == event_kind::proposal) {
    view_proposal order;
    return read(order, letter->second) ? caf::make_message(std::move(order))
                                       : caf::message{};
  }
  node_view order;
  if (event.kind != event_kind::view || !read(order, letter->second))
    return {};
  auto is_valid_node = [nodes](node_id id) { return id >= 0 && id < nodes; };
  if (!std::ranges::all_of(order.out, is_valid_node)
      || !std::ranges::all_of(order.receivers, is_valid_node))
    return {};
  return caf::make_message(std::move(order));
}

} // namespace caps
