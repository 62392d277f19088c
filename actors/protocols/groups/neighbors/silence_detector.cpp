// Failure detector for a neighbor that the node does not wait for. Silence is
// counted in the node's own exchanges. It is overdue at `tolerance` times the
// longest earlier silence, so a steadily slow neighbor raises no suspicion. The
// pace is known after two messages. The node leaves a `suspected` neighbor out
// of its updates, and declares a `failed` one lost.

#include "actors/protocols/groups/neighbors/silence_detector.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>

namespace caps {

void silence_detector::record_message() noexcept {
  // After an outage, only double the expected silence. Adopting the outage's
  // whole length would hide the next outage.
  longest_
    = knows_pace() && overdue() ? 2 * longest_ : std::max(longest_, silence_);
  silence_ = 0;
  ++messages_;
}

silence_detector::verdict
silence_detector::exchange_due(duration now, duration timeout) noexcept {
  if (silence_++ == 0)
    since_ = now;
  if (!overdue())
    return verdict::alive;
  if (now - since_ > timeout)
    return verdict::failed;
  return knows_pace() || now - since_ > startup_grace ? verdict::suspected
                                                      : verdict::alive;
}

void silence_detector::visit_state(state_visitor& visitor) {
  visit_value(visitor, "messages", messages_);
  visit_value(visitor, "silence", silence_);
  visit_value(visitor, "since", since_);
  visit_value(visitor, "longest", longest_);
}

} // namespace caps
