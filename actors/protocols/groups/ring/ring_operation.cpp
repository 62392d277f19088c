#include "actors/protocols/groups/ring/ring_operation.hpp"

#include "actors/protocols/core/gradient_fields.hpp"

namespace caps {

ring_operation ring_operation::for_other_node() const {
  auto copy = *this;
  copy.own = {{abstentions_field, 1.0}};
  if (auto term = own.find(ring_term_field))
    copy.own.set({ring_term_field, term->new_empty({0})});
  if (auto mask = own.find(missing_field))
    copy.own.set({missing_field, mask->new_ones(mask->sizes())});
  return copy;
}

void ring_operation::visit_state(state_visitor& visitor) {
  visit_nested(visitor, "id", id);
  visit_nested(visitor, "own", own);
  visit_nested(visitor, "then", then);
  visit_value(visitor, "numel", numel);
  visit_value(visitor, "step", step);
}

void ring_result::visit_state(state_visitor& visitor) {
  visit_nested(visitor, "id", id);
  visit_value(visitor, "mean", mean);
  visit_list(visitor, "members", members, {},
             [&](const std::string& index, message& member) {
               visit_value(visitor, index + ".from", member.from);
               visit_nested(visitor, index, member.values);
             });
  visit_value(visitor, "buffers", buffers);
  visit_value(visitor, "missing", missing);
}

} // namespace caps
