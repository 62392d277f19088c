// Tells when an outgoing edge is full: a sliding window over segments of
// messages, with cumulative acknowledgments. `node` makes the sender wait.
//
// The waits cannot deadlock. A waiting node still handles messages, and a mark
// stays queued only at a node that has no full edge and is working.

#include "actors/node/messaging/flow_control.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/tensor/target_model.hpp"

#include <algorithm>

namespace caps {

size_t flow_control::segment_bytes(const training_config& training) {
  const auto& target = training.target;
  auto model_bytes
    = target
        ? static_cast<size_t>(target->layout.numel() * target->element_bytes)
        : static_cast<size_t>(training.layout().numel())
            * training.options.dtype().itemsize();
  return std::max(segment_bytes_min, model_bytes);
}

flow_control::flow_control(const training_config& training, node_id id,
                           outbox& links)
  : id_(id), nodes_(training.nodes), segment_bytes_(segment_bytes(training)),
    links_(links) {}

// -- the sender ---------------------------------------------------------------

bool flow_control::count(node_id to, size_t bytes) {
  auto& edge = windows_[to];
  auto was_complete = edge.bytes >= segment_bytes_;
  edge.bytes += bytes;
  ++edge.messages;
  return !was_complete && edge.bytes >= segment_bytes_;
}

void flow_control::handle(flow_mark mark) {
  using purpose = flow_mark::purpose;
  auto from = mark.stamp.source;
  auto& path = mark.path;
  auto is_node = [this](node_id id) { return id >= 0 && id < nodes_; };
  if (path.empty() || std::ssize(path) > nodes_
      || !std::ranges::all_of(path, is_node))
    return;
  if (mark.use == purpose::due && from == id_) {
    auto to = path.front();
    auto& edge = windows_[to];
    edge.bytes = 0;
    edge.segment_messages = std::exchange(edge.messages, 0);
    send_mark(to, {.number = ++edge.marked});
    if (edge.in_flight() >= window_segments)
      full_.insert(to);
  } else if (mark.use == purpose::mark) {
    std::pair key{from, path.front()};
    queued_[key] = std::move(mark);
  } else if (mark.use == purpose::acknowledgment && path.back() == id_) {
    path.pop_back();
    if (path.empty())
      acknowledge(from, mark.number);
    else
      send_acknowledgment(std::move(mark));
  }
}

void flow_control::send_mark(node_id to, flow_mark mark) {
  mark.stamp.source = id_;
  mark.use = flow_mark::purpose::mark;
  mark.path.push_back(id_);
  mark.messages = windows_[to].segment_messages;
  links_.send_behind_data(to, caf::make_message(std::move(mark)));
}

void flow_control::acknowledge(node_id to, int64_t number) {
  // The number may be from before a restart of this node.
  auto& edge = windows_[to];
  edge.acknowledged
    = std::max(edge.acknowledged, std::min(number, edge.marked));
  if (edge.in_flight() < window_segments)
    full_.erase(to);
}

void flow_control::repeat_marks() {
  for (auto to : full_)
    send_mark(to, {.number = windows_[to].marked});
}

// -- the receiver -------------------------------------------------------------

void flow_control::answer_marks(const std::function<int64_t(node_id)>& unread) {
  std::erase_if(queued_, [&](const auto& entry) {
    return answer(entry.second, unread(entry.first.first));
  });
}

bool flow_control::answer(const flow_mark& mark, int64_t unread) {
  // A receiver is behind if a whole window of messages awaits its next step.
  auto is_behind
    = unread / window_segments > std::max<int64_t>(0, mark.messages - 1);
  if (is_behind && full_.empty())
    return false;
  // An edge that fills far beyond its window does so because this node sends in
  // response to messages, as a relay does. The senders of those must wait too.
  // To hold their marks could deadlock, so the marks follow the data instead.
  auto next = std::ranges::find_if(full_, [&](node_id to) {
    return is_behind || windows_[to].in_flight() >= 2 * window_segments;
  });
  if (next != full_.end() && !std::ranges::contains(mark.path, id_))
    send_mark(*next, mark);
  else
    send_acknowledgment(mark);
  return true;
}

void flow_control::send_acknowledgment(flow_mark mark) {
  auto to = mark.path.back();
  mark.stamp.source = id_;
  mark.use = flow_mark::purpose::acknowledgment;
  links_.send_directly(to, caf::make_message(std::move(mark)));
}

// -- state --------------------------------------------------------------------

void flow_control::clear() {
  windows_.clear();
  full_.clear();
  queued_.clear();
}

void flow_control::visit_state(state_visitor& visitor,
                               caf::actor_system& system) {
  visit_serialized(system, visitor, "windows", windows_);
  visit_serialized(system, visitor, "full", full_);
  visit_serialized(system, visitor, "queued", queued_);
  for (const auto& [key, mark] : queued_)
    if (mark.path.empty() || mark.path.back() < 0 || mark.path.back() >= nodes_)
      throw input_error("the snapshot has an edge to an unknown node");
}

} // namespace caps
