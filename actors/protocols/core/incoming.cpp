// The untyped part of `incoming<M>`, a received message: reads its sender's
// details and its content, and saves them for snapshots. Fields that the struct
// `M` lacks, such as the model's buffers, were added by the sender's group and
// are kept in `group_fields_`.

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
  // The name must differ from those of the content, which an inspector (the
  // debugger's visitor) lists in the same scope.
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
