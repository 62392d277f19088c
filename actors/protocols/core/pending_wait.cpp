// Describes a `pending_wait` for errors, and saves or restores it for
// snapshots. A wait is a protocol's operation that ends at a time, or when
// other nodes (its members) have sent replies or posts. Posts are messages that
// are collected by round.

#include "actors/protocols/core/pending_wait.hpp"

#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

namespace caps {

std::chrono::nanoseconds pending_wait::offline_time(node_id member) const {
  auto found = offline_at.find(member);
  return found != offline_at.end() ? std::chrono::nanoseconds{found->second}
                                   : std::chrono::nanoseconds::max();
}

std::string pending_wait::describe() const {
  if (awaits_replies())
    return fmt::format("the reply to '{}'", kind);
  if (awaits == type::posts)
    return fmt::format("the '{}' message of round {}", kind, round);
  return kind;
}

void pending_wait::visit_state(state_visitor& visitor, node_context& node) {
  visit_value(visitor, "awaits", awaits);
  visit_value(visitor, "id", id);
  visitor.bytes("kind", kind);
  visit_value(visitor, "round", round);
  visit_value(visitor, "quorum", options.quorum);
  int64_t grace = options.grace.count();
  visit_unless_zero(visitor, "grace", grace);
  options.grace = std::chrono::nanoseconds{grace};
  visit_value(visitor, "required", options.required);
  visit_value(visitor, "persistent", options.persistent);
  visit_value(visitor, "best_effort", options.best_effort);
  visit_value(visitor, "takes_later_rounds", options.takes_later_rounds);
  visit_value(visitor, "deadline", options.deadline);
  visit_value(visitor, "minimum", options.minimum);
  visit_nested(visitor, "then", then);
  visit_value(visitor, "since", since);
  visit_value(visitor, "ends", ends);
  visit_value(visitor, "timeout", timeout);
  node.visit_serialized(visitor, "request", request);
  node.visit_serialized(visitor, "members", members);
  if (node.availability() != nullptr)
    visit_value(visitor, "offline_at", offline_at);
  visit_value(visitor, "answers", answers);
  node.visit_serialized(visitor, "received", received);
  node.visit_serialized(visitor, "missing", missing);
  visitor.bytes("failure", failure);
  visit_value(visitor, "is_complete", is_complete);
}

} // namespace caps
