#include "runtime/reporting/viewer/spans.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace caps {

void node_spans::add(int64_t end, uint32_t last, node_activity activity,
                     int32_t waited_for) {
  if (last <= last_ && end <= end_)
    return;
  all_.push_back({end_, end, last, waited_for, activity});
  end_ = end;
  last_ = last;
}

void node_spans::follow(const event_index& events) {
  const auto& own = events.of_node(node_);
  if (own.empty())
    return;
  if (seen_ == 0) {
    end_ = events[own.front()].time;
    last_ = own.front();
  }
  if (last_span_open_)
    all_.pop_back();
  enum class kind : uint8_t { other, gradient, death };
  std::vector<kind> kinds;
  for (const auto& name : events.kinds())
    kinds.push_back(name == "gradient_ready"            ? kind::gradient
                    : name == "crash" || name == "down" ? kind::death
                                                        : kind::other);
  for (; seen_ < own.size(); ++seen_) {
    auto i = own[seen_];
    const auto& x = events[i];
    if (is_down_) {
      add(x.time, i, node_activity::down);
      is_down_ = false;
    }
    if (kinds[x.kind] == kind::death) {
      add(x.time, i, node_activity::idle);
      is_down_ = true;
    } else if (kinds[x.kind] == kind::gradient
               && x.cause != indexed_event::no_event) {
      const auto& cause = events[x.cause];
      if (x.cause > last_)
        add(cause.time, x.cause, node_activity::waiting,
            cause.travels() ? cause.source : -1);
      add(x.time, i, node_activity::computing);
    }
  }
  // Append a provisional span for the current activity.
  auto end = end_;
  auto last = last_;
  auto count = all_.size();
  add(events.end(), static_cast<uint32_t>(events.size()),
      is_down_ ? node_activity::down : node_activity::idle);
  last_span_open_ = all_.size() > count;
  end_ = end;
  last_ = last;
}

std::vector<timeline_span>::const_iterator
first_after(const std::vector<timeline_span>& all, int64_t time) {
  return std::ranges::upper_bound(all, time, {}, &timeline_span::end);
}

std::string summarize_spans(const std::vector<timeline_span>& all, int64_t from,
                            int64_t to, size_t columns) {
  std::string result;
  auto width = static_cast<double>(to - from) / static_cast<double>(columns);
  auto x = first_after(all, from);
  for (size_t i = 0; i < columns; ++i) {
    auto begin = static_cast<double>(from) + width * static_cast<double>(i);
    auto end = begin + width;
    std::array<double, 4> time{};
    for (; x != all.end() && static_cast<double>(x->begin) < end; ++x) {
      time[static_cast<size_t>(x->activity)]
        += std::max(0.0, std::min(end, static_cast<double>(x->end))
                           - std::max(begin, static_cast<double>(x->begin)));
      if (static_cast<double>(x->end) > end)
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
