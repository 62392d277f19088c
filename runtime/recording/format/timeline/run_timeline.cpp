// Derives from a recording when each node computed, and when it waited for
// which other node. A span is a period with one such activity. The viewer draws
// the spans, and the debugger's queries read waits through SQL functions.

#include "runtime/recording/format/timeline/run_timeline.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/fork_parent.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <map>
#include <utility>

namespace caps {

run_timeline::run_timeline(recording_file& file)
  : file_(file), events_(file), rounds_(file, events_), path_(file, events_),
    availability_(file) {
  if (auto origin = find_parent(file))
    forked_after_ = origin->event;
  for (size_t i = 0; i < file.nodes().size(); ++i)
    spans_.emplace_back(i, events_, rounds_);
}

bool run_timeline::read(std::chrono::nanoseconds time) {
  auto known = events_.size();
  auto more = events_.read(file_, time);
  if (events_.size() > known)
    clients_.reset();
  rounds_.follow();
  for (auto& spans_of_node : spans_)
    spans_of_node.follow();
  return more;
}

const participation& run_timeline::clients() const {
  if (!clients_)
    clients_.emplace(file_, events_, rounds_, spans_, availability_);
  return *clients_;
}

uint32_t run_timeline::fork_point() const {
  return events_.place_of(forked_after_);
}

const run_timeline* run_timeline::parent() const {
  try {
    if (!parent_) {
      auto& file = parent_.emplace();
      if (auto origin = find_parent(file_);
          origin && !origin->recording.empty())
        file = std::make_unique<recording_file>(origin->recording);
      // An open reader would keep a live run from finalizing its recording.
      if (file
          && (!file->meta("ended") || file->first() != file_.first()
              || file->nodes().size() != spans_.size()))
        file.reset();
    }
    return *parent_ ? &(*parent_)->timeline() : nullptr;
  } catch (const data_error&) {
    parent_->reset();
    return nullptr;
  }
}

const run_timeline& run_timeline::as_of(uint32_t event) const {
  // Bounded, because a corrupt recording may name itself as its parent.
  constexpr int generations_max = 16;
  const auto* result = this;
  for (int i = 0; i < generations_max; ++i) {
    auto shared = result->fork_point();
    if (shared == indexed_event::no_event || event > shared)
      break;
    const auto* older = result->parent();
    if (older == nullptr || older->events_.size() <= shared
        || older->events_[shared].time != result->events_[shared].time)
      break;
    result = older;
  }
  return *result;
}

const timeline_span* run_timeline::span_after(size_t node,
                                              uint32_t event) const {
  auto start = rounds_.start_of(node);
  if (event == indexed_event::no_event || !start || *start > event)
    return nullptr;
  const auto& all = spans_[node].all();
  auto span = std::ranges::upper_bound(all, event, {}, &timeline_span::last);
  return span == all.end() ? nullptr : &*span;
}

std::vector<activity_part>
run_timeline::parts_of(size_t node, const timeline_span& span) const {
  if (span.receiver >= 0)
    return {{span.begin, span.end, node_activity::transfer,
             static_cast<int32_t>(node)}};
  if (span.activity == node_activity::waiting && span.last < events_.size())
    if (auto parts = path_.explain(span.last, span.begin); !parts.empty())
      return parts;
  return {{span.begin, span.end, span.activity}};
}

activity_part run_timeline::part_after(size_t node, uint32_t event) const {
  auto span = span_after(node, event);
  auto time = event == indexed_event::no_event ? 0 : events_[event].time;
  if (auto status = availability_.at(node, time);
      !status.is_online
      && (span == nullptr || span->activity != node_activity::down))
    return {availability_.since(node, time), status.until,
            node_activity::offline};
  if (span == nullptr)
    return {.activity = node_activity::idle};
  auto parts = parts_of(node, *span);
  return *std::ranges::upper_bound(parts.begin(), parts.end() - 1, time, {},
                                   &activity_part::end);
}

activity_part run_timeline::main_part(size_t node,
                                      const timeline_span& span) const {
  std::map<std::pair<node_activity, int32_t>, int64_t> times;
  for (const auto& part : parts_of(node, span)) {
    // The hops of a path have different senders, but count together.
    auto is_hop = part.arrival != indexed_event::no_event;
    times[{part.activity, is_hop ? -1 : part.node}] += part.end - part.begin;
  }
  auto longest = std::ranges::max_element(
    times, {}, [](const auto& entry) { return entry.second; });
  return {span.begin, span.end, longest->first.first, longest->first.second};
}

const timeline_span* run_timeline::wait_ended_by(int64_t sequence) const {
  auto event = events_.place_of(sequence);
  if (event == indexed_event::no_event || event == 0
      || events_.number_of(event) != sequence || events_[event].node < 0)
    return nullptr;
  auto span = span_after(static_cast<size_t>(events_[event].node), event - 1);
  auto ends_wait = span != nullptr && span->last == event
                   && span->activity == node_activity::waiting;
  return ends_wait ? span : nullptr;
}

void run_timeline::add_sql_functions() {
  using sql_function = void (*)(sqlite3_context*, int, sqlite3_value**);
  auto define = [this](const char* name, sql_function body) {
    sqlite3_create_function_v2(file_.connection().getHandle(), name, 1,
                               SQLITE_UTF8 | SQLITE_DETERMINISTIC, this, body,
                               nullptr, nullptr, nullptr);
  };
  define("wait_seconds", [](sqlite3_context* call, int,
                            sqlite3_value** arguments) {
    auto self = static_cast<const run_timeline*>(sqlite3_user_data(call));
    if (auto span = self->wait_ended_by(sqlite3_value_int64(arguments[0])))
      sqlite3_result_double(call,
                            static_cast<double>(span->end - span->begin) / 1e9);
  });
  define(
    "wait_source", [](sqlite3_context* call, int, sqlite3_value** arguments) {
      auto self = static_cast<const run_timeline*>(sqlite3_user_data(call));
      auto sequence = sqlite3_value_int64(arguments[0]);
      auto span = self->wait_ended_by(sequence);
      if (span == nullptr)
        return;
      auto node = static_cast<size_t>(self->events_[span->last].node);
      auto part = self->main_part(node, *span);
      auto awaited
        = part.activity == node_activity::waiting ? part.node : span->receiver;
      if (awaited >= 0)
        sqlite3_result_int64(
          call, self->file_.nodes()[static_cast<size_t>(awaited)].id);
    });
}

} // namespace caps
