// Makes a node wait while one of its edges is full, by holding back the result
// of its computation and its timers. A reminder is a timer of its own, at which
// a waiting node repeats its marks.

#include "actors/node/messaging/node_backpressure.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

bool node_backpressure::must_wait() {
  auto& flow = parts_.messenger.flow();
  const auto& config = parts_.config;
  for (auto to = flow.full_edge(); to != no_node; to = flow.full_edge()) {
    auto is_neighbor = has_neighbor(config.in_neighbors, to)
                       || std::ranges::binary_search(config.out_neighbors, to);
    if (parts_.status.is_training() && is_neighbor
        && !parts_.views.lost().contains(to))
      return true;
    flow.forget(to);
  }
  return false;
}

void node_backpressure::handle(const flow_mark& mark) {
  auto& flow = parts_.messenger.flow();
  if (mark.use != flow_mark::purpose::reminder
      || mark.stamp.source != parts_.id()) {
    flow.handle(mark);
    return;
  }
  has_reminder_ = false;
  if (!is_recorded_ || !must_wait())
    return;
  flow.repeat_marks();
  set_reminder();
}

void node_backpressure::set_reminder() {
  using namespace std::chrono_literals;
  if (std::exchange(has_reminder_, true))
    return;
  auto& messenger = parts_.messenger;
  auto delay = std::max<std::chrono::nanoseconds>(
    parts_.environment->communication.timeout / 4, 1ms);
  // Only a repeated mark reveals that the receiver's process has ended.
  if (virtual_scheduler::of(messenger.system()) == nullptr)
    delay = std::min<std::chrono::nanoseconds>(delay, 1s);
  messenger.send_after(
    delay, caf::make_message(flow_mark{.stamp = {.source = parts_.id()},
                                       .use = flow_mark::purpose::reminder}));
}

std::optional<edge_full> node_backpressure::update(bool is_computing) {
  auto& flow = parts_.messenger.flow();
  auto is_full = must_wait();
  flow.answer_marks([this](node_id from) {
    return parts_.status.is_training() ? parts_.protocol->unread_posts(from)
                                       : 0;
  });
  // A held timer is no wait as long as the node has a computation to finish.
  auto has_result = std::ranges::any_of(held_, [](const caf::message& message) {
    return message.match_elements<computed>();
  });
  auto begins = has_result ? !parts_.device.is_stalled()
                           : !held_.empty() && !is_computing && !is_recorded_;
  if (!is_full || !begins)
    return std::nullopt;
  is_recorded_ = true;
  set_reminder();
  return edge_full{flow.full_edge()};
}

std::vector<caf::message> node_backpressure::release() {
  if (must_wait())
    return {};
  is_recorded_ = false;
  return std::exchange(held_, {});
}

void node_backpressure::visit_state(state_visitor& visitor) {
  parts_.messenger.flow().visit_state(visitor, parts_.messenger.system());
  visit_value(visitor, "is_recorded", is_recorded_);
  visit_value(visitor, "has_reminder", has_reminder_);
}

} // namespace caps
