// A received message of type `M`: `arrival->hops` reads a field, and
// `arrival.from` is the sender.

#include "actors/protocols/core/incoming.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

namespace caps {

void message_origin::read(const message& source, typed::struct_fields fields,
                          void* content) {
  from = source.from;
  step = source.step;
  version = source.version;
  round = source.round;
  group_fields_ = typed::other_fields(fields, source.values);
  try {
    typed::read_struct(fields, content, source.values);
  } catch (const error& e) {
    if (from == no_node)
      throw;
    throw error(
      fmt::format("cannot read what node {} has sent: {}", from, e.what()));
  }
}

void message_origin::visit_origin(state_visitor& visitor) {
  // The name must differ from those of the content, which an inspector lists
  // in the same scope.
  if (is_inspector(visitor))
    return visit_value(visitor, "@from", from);
  visit_value(visitor, "from", from);
  visit_value(visitor, "step", step);
  visit_value(visitor, "version", version);
  visit_value(visitor, "round", round);
  visit_nested(visitor, "request", request);
  visit_nested(visitor, "group_fields", group_fields_);
}

} // namespace caps
