// The records of a pending collective operation on the ring and of its result.
// They are kept, so that the operation can be repeated or handed to another
// node after a membership change. The term is this node's input vector.

#include "actors/protocols/groups/ring/ring_operation.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/groups/ring/ring_options.hpp"
#include "models/io/state_archive.hpp"

#include <ATen/ops/cat.h>

namespace caps {

/// Lets the count and the model's buffers travel in the same all-reduce.
void ring_operation::append(const at::Tensor& values) {
  own.set({ring_term_field, at::cat({own[ring_term_field], values})});
  numel += values.numel();
  appended += values.numel();
}

std::string ring_operation::quantity(const role_base& owner) const {
  return fragment ? fragment_quantity(*fragment) : id.handler_in(owner);
}

/// The node that copies this operation abstains, so that this node's term does
/// not count twice. The masks of missing gradients are intersected, so a mask
/// of all ones is neutral.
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
  visit_value(visitor, "appended", appended);
  visit_value(visitor, "fragment", fragment);
  visit_value(visitor, "is_compressed", is_compressed);
  visit_value(visitor, "step", step);
  if (is_compressed)
    visit_value(visitor, "residual_scale", residual_scale);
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
  visit_unless_zero(visitor, "percent", percent);
}

} // namespace caps
