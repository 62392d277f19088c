// An in-memory index of a recording's events (about 50 bytes each), so that the
// viewer can draw any time range quickly. The time breakdown and the debugger
// use it too. An event has a sequence `number` in the recording, and a `place`
// in this index, counted from 0. An indexed event names its cause by place, and
// its nodes by their index in the recording's list of nodes, not by id.

#include "runtime/recording/format/timeline/event_index.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>

namespace caps {

namespace {

/// Limits the index to about 2 GiB; later events are omitted.
constexpr int64_t indexed_max = 40'000'000;

constexpr auto index_columns
  = "SELECT sequence, time, cause, source, destination, node_step, staleness, "
    "bytes, loss, norm, kind, digest, message FROM event WHERE sequence >= ? "
    "ORDER BY sequence";

/// Number of events to read between checks of the deadline.
constexpr size_t events_per_deadline_check = 4096;

template <class T>
T narrowed(int64_t x) {
  return static_cast<T>(std::clamp<int64_t>(x, std::numeric_limits<T>::min(),
                                            std::numeric_limits<T>::max()));
}

float float_or_nan(std::optional<double> x) {
  return x ? static_cast<float>(*x) : std::nanf("");
}

} // namespace

event_index::event_index(recording_file& file) : first_(file.first()) {
  by_node_.resize(file.nodes().size());
  full_edge_waits_.resize(file.nodes().size());
  for (size_t i = 0; i < file.nodes().size(); ++i)
    positions_[file.nodes()[i].id] = static_cast<int32_t>(i);
}

bool event_index::read(recording_file& file, std::chrono::nanoseconds time) {
  if (!problem_.empty())
    return false;
  if (events_.empty()) {
    first_ = file.first(); // a live run may have had no events at construction
    events_.reserve(
      static_cast<size_t>(std::clamp<int64_t>(file.events(), 0, indexed_max)));
  }
  try {
    return read_until(file, std::chrono::steady_clock::now() + time);
  } catch (const data_error& e) {
    problem_ = e.what();
    return false;
  }
}

bool event_index::read_until(recording_file& file,
                             std::chrono::steady_clock::time_point end) {
  auto place = [&](std::optional<int64_t> id) {
    auto found = positions_.find(id.value_or(-1));
    return found == positions_.end() ? -1 : found->second;
  };
  auto latest = this->end();
  query rows{file, index_columns};
  rows.bind(number_of(events_.size()));
  while (number_of(events_.size()) <= file.last()) {
    if (events_.size() % events_per_deadline_check
          == events_per_deadline_check - 1
        && std::chrono::steady_clock::now() > end)
      return true;
    auto expected = number_of(events_.size());
    if (!rows.next() || rows.integer(0) != expected)
      throw data_error(fmt::format("event {} is missing", expected));
    if (static_cast<int64_t>(events_.size()) == indexed_max)
      throw data_error(fmt::format("only the first {} of {} events are loaded",
                                   indexed_max, file.events()));
    indexed_event event;
    // Keep the times sorted, because `count_until` uses a binary search.
    latest = std::max(latest, rows.number(1));
    event.time = latest;
    if (auto cause = rows.integer(2); cause && *cause >= first_) {
      if (*cause >= expected)
        throw data_error(fmt::format(
          "event {} has a cause that does not precede it", expected));
      event.cause = static_cast<uint32_t>(*cause - first_);
    }
    event.source = place(rows.integer(3));
    event.node = place(rows.integer(4));
    event.step = narrowed<int32_t>(rows.number(5));
    if (auto staleness = rows.integer(6))
      event.staleness = narrowed<int32_t>(*staleness);
    event.bytes = static_cast<uint64_t>(std::max<int64_t>(0, rows.number(7)));
    event.loss = float_or_nan(rows.real(8));
    event.norm = float_or_nan(rows.real(9));
    event.kind = kind_of(rows.text(10));
    event.digest = static_cast<uint32_t>(rows.number(11));
    add(event);
    if (event.node >= 0 && !event.travels())
      track_full_edge(place(rows.integer(12)));
  }
  return false;
}

void event_index::add(const indexed_event& event) {
  auto index = events_.size();
  events_.push_back(event);
  if (event.node >= 0)
    by_node_[static_cast<size_t>(event.node)].push_back(
      static_cast<uint32_t>(index));
  if (event.travels() && event.cause != indexed_event::no_event) {
    max_latency_ = std::max(max_latency_, event.time - begin_of(event));
    max_event_gap_ = std::max(max_event_gap_, index - event.cause);
  }
}

void event_index::track_full_edge(int32_t receiver) {
  const auto& event = events_.back();
  const auto& kind = kinds_[event.kind];
  auto index = static_cast<uint32_t>(events_.size() - 1);
  auto& waits = full_edge_waits_[static_cast<size_t>(event.node)];
  if (waits.empty() || waits.back().last != indexed_event::no_event) {
    if (kind == event_kind::edge_full)
      waits.push_back({.first = index, .receiver = receiver});
  } else if (kind != event_kind::edge_full && kind != event_kind::evaluation
             && kind != event_kind::transfer_progress
             && !event_kind::is_membership_event(kind)) {
    // A message may have started a computation during the wait.
    auto has_computed
      = is_computation(event) && event.cause > waits.back().first;
    waits.back().last = has_computed ? event.cause : index;
  }
}

std::span<const full_edge_wait>
event_index::full_edge_waits(size_t node, uint32_t after,
                             uint32_t before) const {
  const auto& all = full_edge_waits_[node];
  auto first = std::ranges::upper_bound(all, after, {}, &full_edge_wait::last);
  return {first, std::ranges::lower_bound(first, all.end(), before, {},
                                          &full_edge_wait::first)};
}

uint8_t event_index::kind_of(std::string_view name) {
  auto found = std::ranges::find(kinds_, name);
  if (found == kinds_.end()) {
    if (kinds_.size() == std::numeric_limits<uint8_t>::max())
      throw data_error("too many distinct event kinds");
    found = kinds_.emplace(found, name);
  }
  return static_cast<uint8_t>(found - kinds_.begin());
}

uint32_t event_index::place_of(int64_t number) const {
  if (number < first_ || events_.empty())
    return indexed_event::no_event;
  return static_cast<uint32_t>(
    std::min<int64_t>(number - first_, static_cast<int64_t>(size()) - 1));
}

bool event_index::is_computation(const indexed_event& event) const {
  return kinds_[event.kind] == event_kind::gradient_ready
         && event.cause != indexed_event::no_event;
}

uint32_t event_index::starter_of(const indexed_event& computation) const {
  const auto& start = events_[computation.cause];
  auto continues = kinds_[start.kind] == event_kind::timer
                   && start.cause != indexed_event::no_event
                   && begin_of(start) == start.time;
  return continues ? start.cause : computation.cause;
}

uint32_t event_index::trigger_of(uint32_t event, uint32_t since) const {
  while (kinds_[events_[event].kind] == event_kind::timer
         && events_[event].cause != indexed_event::no_event
         && events_[event].cause > since)
    event = events_[event].cause;
  return event;
}

size_t event_index::common_prefix_length(const event_index& other) const {
  auto bits = [](float x) { return std::bit_cast<uint32_t>(x); };
  auto same = [&](const indexed_event& event,
                  const indexed_event& counterpart) {
    return event.time == counterpart.time && event.cause == counterpart.cause
           && event.source == counterpart.source
           && event.node == counterpart.node && event.step == counterpart.step
           && event.staleness == counterpart.staleness
           && event.bytes == counterpart.bytes
           && bits(event.loss) == bits(counterpart.loss)
           && bits(event.norm) == bits(counterpart.norm)
           && kinds_[event.kind] == other.kinds_[counterpart.kind];
  };
  auto first_difference = std::ranges::mismatch(events_, other.events_, same);
  return static_cast<size_t>(first_difference.in1 - events_.begin());
}

size_t event_index::count_until(int64_t time) const {
  auto first_later
    = std::ranges::upper_bound(events_, time, {}, &indexed_event::time);
  return static_cast<size_t>(first_later - events_.begin());
}

} // namespace caps
