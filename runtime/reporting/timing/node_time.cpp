// Splits each node's time in a recorded run into compute, transfer, latency,
// waiting, offline and unsampled (a federated client that a round did not
// select), for the time breakdown of reports and the viewer.

#include "runtime/reporting/timing/node_time.hpp"

#include "actors/observation/event_sink.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/timeline/round_index.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace caps {

namespace {

constexpr auto no_event = indexed_event::no_event;

double seconds_between(int64_t begin, int64_t end) {
  return static_cast<double>(end - begin) / 1e9;
}

/// One node's part of an availability trace.
struct client_trace {
  /// Null if the node is always online.
  const online_times* times = nullptr;
  node_id client = no_node;

  /// Returns how long the node is offline from `begin` until `end`, all in
  /// nanoseconds.
  int64_t offline_between(int64_t begin, int64_t end) const {
    // Limits the work for a trace with a tiny period.
    auto step_min = (end - begin) / 100'000 + 1;
    int64_t result = 0;
    while (times != nullptr && begin < end) {
      auto status = times->at(client, online_times::duration{begin});
      auto until = std::min(
        end, std::max<int64_t>(status.until.count(), begin + step_min));
      result += status.is_online ? 0 : until - begin;
      begin = until;
    }
    return result;
  }
};

/// Splits the time of one node, given its events in order.
class time_splitter {
public:
  time_splitter(const event_index& events, const critical_path& path,
                const round_index& rounds, client_trace trace, uint32_t first,
                node_time& result)
    : events_(events), path_(path), rounds_(rounds), trace_(trace),
      result_(result), covered_(events[first].time) {}

  /// Adds the whole time of a client that has no event.
  void sit_out() { cover(events_.end(), result_.unsampled); }

  void add(uint32_t event, bool starts_offline) {
    const auto& current = events_[event];
    const auto& kind = events_.kinds()[current.kind];
    if (kind == event_kind::gradient_ready) {
      add_computation(event);
    } else if (starts_offline || kind == event_kind::down
               || kind == event_kind::crash) {
      if (!starts_offline && !is_offline_)
        idle_until(event);
      is_offline_ = true;
      last_crash_ = event;
    } else if (current.travels()) {
      is_offline_ = false;
    }
    // An offline node handles only membership events, which have no source.
    if (is_offline_ && current.source < 0)
      cover(current.time, result_.offline);
  }

  void finish(uint32_t last) {
    if (is_offline_)
      cover(events_.end(), result_.offline);
    else
      idle_until(last);
  }

private:
  void add_computation(uint32_t index) {
    const auto& event = events_[index];
    if (event.cause == no_event || event.cause < last_crash_) // abandoned
      return;
    is_offline_ = false;
    idle_until(event.cause);
    wait_for_edges(index, [this](uint32_t until) {
      cover(events_[until].time, result_.compute);
    });
    cover(event.time, result_.compute);
    last_computation_ = index;
  }

  /// Adds the node's waits for full edges before `event` as transfer time.
  /// `add_until` first adds the time up to the event that begins a wait.
  template <class F>
  void wait_for_edges(uint32_t event, F add_until) {
    auto node = static_cast<size_t>(events_[event].node);
    for (const auto& wait :
         events_.full_edge_waits(node, last_computation_, event)) {
      if (events_[wait.first].time > covered_)
        add_until(wait.first);
      auto end = events_[std::min(wait.last, event)].time;
      cover(std::max(covered_, end), result_.transfer);
    }
  }

  void idle_until(uint32_t event) {
    wait_for_edges(event, [this](uint32_t until) { wait_until(until); });
    wait_until(event);
  }

  /// Adds the time from `covered_` until `event`, in which the node did not
  /// compute. If a round began without this client in the meantime, the client
  /// was unsampled until the message that woke it was sent. The critical path
  /// explains the rest.
  void wait_until(uint32_t event) {
    const auto& trigger = events_[events_.trigger_of(event, last_computation_)];
    auto sent = trigger.has_route() ? events_.begin_of(trigger) : trigger.time;
    if (sent > covered_
        && rounds_.has_round_between(static_cast<size_t>(trigger.node),
                                     last_computation_, sent))
      sit_out_until(sent);
    add_wait(event);
  }

  /// Adds the time until `end` of a client that a round did not select. The
  /// client counts as unsampled only once its last upload has arrived.
  void sit_out_until(int64_t end) {
    if (auto arrival = rounds_.upload_arrival(last_computation_)) {
      if (events_[*arrival].time > end)
        return cover(end, result_.transfer);
      add_wait(*arrival);
    }
    cover(end, result_.unsampled);
  }

  /// Adds the time from `covered_` until `event` by its causes.
  void add_wait(uint32_t event) {
    for (const auto& part : path_.explain(event, covered_)) {
      auto seconds = advance_to(part.end);
      if (part.activity == node_activity::transfer) {
        result_.transfer += seconds;
      } else if (part.activity == node_activity::latency) {
        result_.latency += seconds;
      } else {
        result_.waiting += seconds;
        if (part.activity == node_activity::timer)
          result_.awaited[node_time::timers] += seconds;
        else if (part.node >= 0)
          result_.awaited[part.node] += seconds;
      }
    }
  }

  /// Adds the time from `covered_` until `end` to `part`.
  void cover(int64_t end, double& part) { part += advance_to(end); }

  /// Moves `covered_` to `end`. Adds the time in which the trace has the node
  /// offline, and returns the remaining seconds.
  double advance_to(int64_t end) {
    auto offline = trace_.offline_between(covered_, end);
    result_.offline += seconds_between(0, offline);
    return seconds_between(std::exchange(covered_, end) + offline, end);
  }

  const event_index& events_;
  const critical_path& path_;
  const round_index& rounds_;
  client_trace trace_;
  node_time& result_;
  /// The time up to which `result_` is complete.
  int64_t covered_;
  bool is_offline_ = false;
  uint32_t last_crash_ = 0;
  uint32_t last_computation_ = 0;
};

/// Returns the start events of late joiners and restarted nodes. Their
/// `message` column is nonzero; see start_sequence.hpp.
std::set<int64_t> offline_starts(recording_file& file) {
  std::set<int64_t> result;
  query rows{file,
             "SELECT sequence FROM event WHERE kind = 'start' AND message > 0"};
  while (rows.next())
    result.insert(rows.number(0));
  return result;
}

} // namespace

std::vector<node_time>
node_times(recording_file& file, const event_index& events,
           const critical_path& path,
           const std::optional<online_times>& availability) {
  auto roles = file.roles();
  round_index rounds{file, events};
  rounds.follow();
  auto late = offline_starts(file);
  std::vector<node_time> result;
  for (const auto& node : file.nodes()) {
    const auto& own = events.of_node(result.size());
    auto start = rounds.start_of(result.size());
    result.push_back({node.name, node.id >= roles.training_nodes});
    if (!start)
      continue;
    client_trace trace;
    if (availability && node.id >= 0 && node.id < roles.training_nodes)
      trace = {&*availability, static_cast<node_id>(node.id)};
    time_splitter splitter{events, path, rounds, trace, *start, result.back()};
    if (own.empty()) {
      splitter.sit_out();
      continue;
    }
    auto last = own.front();
    for (auto event : own) {
      if (const auto& kind = events.kinds()[events[event].kind];
          kind == event_kind::evaluation
          || kind == event_kind::transfer_progress)
        continue;
      splitter.add(event, late.contains(events.number_of(event)));
      last = event;
    }
    splitter.finish(last);
  }
  return result;
}

} // namespace caps
