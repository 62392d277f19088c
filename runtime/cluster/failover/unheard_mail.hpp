#pragma once

#include "messages/run_control.hpp"
#include "runtime/cluster/transport/connection_slot.hpp"

#include <cstddef>
#include <deque>
#include <memory>

namespace caps {

/// What a process has said to the head of its run, as far as another head would
/// have to be told again: most of all the parameters of positions that not all
/// nodes have ended. Once another link leads to the head, nothing goes over it
/// before that was asked for, so that a new head hears everything in its order.
class unheard_mail final : public send_filter {
public:
  struct letter {
    node_id from;
    node_id to;
    caf::message content;
  };

  bool passes(node_id from, node_id to, const caf::message& content) override;

  void change() override { waits_ = true; }

  /// What another head is to be told, in its order; it has asked, and whatever
  /// comes from here on passes again.
  const std::deque<letter>& resend_reports() {
    waits_ = false;
    return letters_;
  }

  /// The head has heard of positions and rounds up to these. What was sent
  /// since it said so the last time is kept: it may be on its way.
  void forget(const commit_ack& x);

  size_t size() const noexcept { return letters_.size(); }

private:
  std::deque<letter> letters_;
  /// How many of them there were when the head spoke the last time.
  size_t older_ = 0;
  /// Whether a new head has not asked yet.
  bool waits_ = false;
};

} // namespace caps
