// Divides a node's recorded time into spans: periods with one activity, such as
// computing or waiting. The viewer's timeline and the debugger show them.
// Events are indices into the `event_index`; `last_` and `end_` are the event
// and time at which the previous span ended. An event `travels` if it is a
// message from another node.

#include "runtime/recording/format/timeline/spans.hpp"

#include "actors/observation/event_sink.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace caps {

void node_spans::add(int64_t end, uint32_t last, node_activity activity,
                     int32_t receiver) {
  // Skip a span that would cover neither an event nor any time.
  if (last <= last_ && end <= end_)
    return;
  all_.push_back({end_, end, last, receiver, activity});
  end_ = end;
  last_ = last;
}

/// A federated client counts as waiting until its upload has arrived.
void node_spans::wait_for_upload(uint32_t limit) {
  auto arrival = rounds_->upload_arrival(last_computation_);
  if (!arrival || last_ != last_computation_)
    return;
  const auto& events = *events_;
  auto last = std::min(*arrival, limit);
  if (events[last].time > end_)
    add(events[last].time, last, node_activity::waiting,
        last == *arrival ? -1 : events[*arrival].node);
}

void node_spans::wait_for_edges(uint32_t limit, node_activity activity) {
  const auto& events = *events_;
  for (const auto& wait : events.full_edge_waits(node_, last_, limit)) {
    add(events[wait.first].time, wait.first, activity);
    auto last = std::min(wait.last, limit);
    add(last < events.size() ? events[last].time : events.end(), last,
        node_activity::waiting, wait.receiver);
  }
}

void node_spans::wait_until(uint32_t event) {
  wait_for_edges(event, node_activity::waiting);
  if (event <= last_)
    return;
  const auto& events = *events_;
  const auto& message = events[events.trigger_of(event, last_)];
  // A client that sat out a round was idle from the arrival of its upload until
  // its next request was sent.
  if (auto sent = events.begin_of(message);
      message.has_route() && message.cause > last_
      && rounds_->has_round_between(node_, last_computation_, sent)) {
    wait_for_upload(message.cause);
    add(sent, message.cause, node_activity::idle);
  }
  add(events[event].time, event, node_activity::waiting);
}

void node_spans::add_event(uint32_t event) {
  const auto& current = (*events_)[event];
  const auto& kind = events_->kinds()[current.kind];
  if (kind == event_kind::evaluation || kind == event_kind::edge_full
      || kind == event_kind::transfer_progress)
    return;
  if (!current.travels() && current.cause < last_crash_)
    return; // a computation or timer that the crash abandoned
  auto takes_step = std::exchange(step_, current.step) < current.step;
  if (takes_step)
    last_step_ = event;
  // Any other event after a crash shows that the node has restarted.
  if (std::exchange(is_down_, false))
    add(current.time, event, node_activity::down);
  if (kind == event_kind::crash || kind == event_kind::down) {
    wait_for_edges(event, node_activity::idle);
    wait_for_upload(event);
    add(current.time, event, node_activity::idle);
    is_down_ = true;
    last_crash_ = event;
  } else if (events_->is_computation(current)) {
    wait_until(events_->starter_of(current));
    wait_for_edges(event, node_activity::computing);
    add(current.time, event, node_activity::computing);
    last_computation_ = event;
  } else if (rounds_->ends_wait(event)
             || (takes_step && rounds_->is_parameter_server(node_))) {
    wait_until(event);
  }
}

void node_spans::follow() {
  // Only later events reveal where an aggregator's waits ended.
  if (rounds_->is_aggregator(node_))
    *this = {node_, *events_, *rounds_};
  const auto& events = *events_;
  const auto& own = events.of_node(node_);
  auto start = rounds_->start_of(node_);
  if (!start)
    return;
  if (seen_ == 0) {
    end_ = events[*start].time;
    last_ = *start;
  }
  // Drop the provisional spans of the previous call.
  all_.resize(closed_);
  for (; seen_ < own.size(); ++seen_)
    add_event(own[seen_]);
  // Append provisional spans for the current activity.
  auto end = end_;
  auto last = last_;
  closed_ = all_.size();
  // No computation follows the wait in a node's last step.
  if (auto trigger = events.trigger_of(last_step_, last_);
      !rounds_->server() && events[trigger].travels())
    wait_until(trigger);
  wait_for_edges(static_cast<uint32_t>(events.size()), node_activity::idle);
  wait_for_upload(static_cast<uint32_t>(events.size()));
  add(events.end(), static_cast<uint32_t>(events.size()),
      is_down_ ? node_activity::down : node_activity::idle);
  end_ = end;
  last_ = last;
}

bool node_spans::is_down_at(int64_t time) const {
  if (last_crash_ == 0)
    return false;
  auto span = first_after(all_, time);
  return span == all_.end() ? is_down_ : span->activity == node_activity::down;
}

std::vector<timeline_span>::const_iterator
first_after(const std::vector<timeline_span>& all, int64_t time) {
  return std::ranges::upper_bound(all, time, {}, &timeline_span::end);
}

std::string summarize_spans(const std::vector<timeline_span>& all, int64_t from,
                            int64_t to, size_t columns) {
  std::string result;
  auto width = static_cast<double>(to - from) / static_cast<double>(columns);
  auto span = first_after(all, from);
  for (size_t i = 0; i < columns; ++i) {
    auto begin = static_cast<double>(from) + width * static_cast<double>(i);
    auto end = begin + width;
    std::array<double, 4> time{};
    for (; span != all.end() && static_cast<double>(span->begin) < end;
         ++span) {
      time[static_cast<size_t>(span->activity)]
        += std::max(0.0, std::min(end, static_cast<double>(span->end))
                           - std::max(begin, static_cast<double>(span->begin)));
      if (static_cast<double>(span->end) > end)
        break; // continues in the next column
    }
    auto [idle, computing, waiting, down] = time;
    auto busy = computing + waiting;
    if (down > idle + busy)
      result += '!';
    else if (busy <= idle)
      result += '-';
    else
      result += static_cast<char>('A' + std::lround(25 * computing / busy));
  }
  return result;
}

} // namespace caps
