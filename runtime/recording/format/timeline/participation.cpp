// Reconstructs the turns of a federated run's clients. A turn begins with a
// message from an aggregator to a client, and ends with the client's next
// message to an aggregator. Nodes and events are indices, as in `event_index`.

#include "runtime/recording/format/timeline/participation.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/protocol_message.hpp"
#include "runtime/engine/planning/run_outline.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// The events of one turn.
struct turn_events {
  uint32_t request = 0;
  /// The last computation that the request has started.
  std::optional<uint32_t> work{};
  std::optional<uint32_t> upload{};
  /// The client's crash, and the arrival of its next request.
  std::optional<uint32_t> crash{};
  std::optional<uint32_t> next_request{};
};

/// Groups a run's events into turns, and applies the aggregators' rules for
/// late and offline clients to each.
class turn_reader {
public:
  turn_reader(const event_index& events, const round_index& rounds,
              const client_availability& availability, upload_rule rule,
              bool is_simulated, size_t clients)
    : events_(events), rounds_(rounds), availability_(availability),
      rule_(rule), is_simulated_(is_simulated), by_client_(clients) {}

  std::vector<client_turn> read() {
    for (uint32_t i = 0; i < events_.size(); ++i)
      add(i);
    for (auto& [aggregator, ends] : round_ends_)
      std::ranges::sort(ends);
    std::vector<client_turn> result;
    result.reserve(turns_.size());
    for (const auto& turn : turns_)
      result.push_back(conclude(turn));
    return result;
  }

private:
  static constexpr auto never = client_availability::never;

  bool is_client(int32_t node) const {
    return node >= 0 && std::cmp_less(node, by_client_.size());
  }

  const std::string& kind_of(uint32_t event) const {
    return events_.kinds()[events_[event].kind];
  }

  int64_t time_of(std::optional<uint32_t> event) const {
    return event ? events_[*event].time : never;
  }

  /// Returns the turn that `client` was in at `event`; null if none.
  turn_events* turn_at(int32_t client, uint32_t event) {
    const auto& own = by_client_[static_cast<size_t>(client)];
    auto later = std::ranges::upper_bound(
      own, event, {}, [this](size_t i) { return turns_[i].request; });
    return later == own.begin() ? nullptr : &turns_[*(later - 1)];
  }

  void add(uint32_t event) {
    const auto& current = events_[event];
    if (current.node < 0)
      return;
    if (!is_client(current.node)
        && std::exchange(steps_[current.node], current.step) < current.step)
      round_ends_[current.node].push_back(event);
    if (current.has_route()) {
      if (!is_control_label(kind_of(event)))
        add_message(event);
    } else if (!is_client(current.node)) {
      return;
    } else if (events_.is_computation(current)) {
      if (auto turn = turn_at(current.node, current.cause);
          turn && !turn->upload)
        turn->work = event;
    } else if (kind_of(event) == event_kind::crash
               || kind_of(event) == event_kind::down) {
      if (auto turn = turn_at(current.node, event); turn && !turn->crash)
        turn->crash = event;
    }
  }

  void add_message(uint32_t event) {
    const auto& message = events_[event];
    if (is_client(message.source)) {
      auto turn = turn_at(message.source, message.cause);
      if (turn && !turn->upload && !is_client(message.node))
        turn->upload = event;
      return;
    }
    // Besides a step, a synchronous round ends when its aggregator answers the
    // server, or samples again because no upload has come. On the real clock,
    // a later request may still belong to the same round.
    auto is_repeated = is_control_label(kind_of(message.cause));
    if (!rule_.is_asynchronous && !is_repeated
        && (is_simulated_ || !is_client(message.node)))
      round_ends_[message.source].push_back(message.cause);
    if (!is_client(message.node))
      return;
    if (auto last = turn_at(message.node, event)) {
      if (events_[last->request].cause == message.cause)
        return; // a duplicate
      last->next_request = event;
    }
    by_client_[static_cast<size_t>(message.node)].push_back(turns_.size());
    turns_.push_back({event});
  }

  /// Returns the first event from `first` on that ends a round of `aggregator`
  /// later than the time `sent`.
  std::optional<uint32_t> round_end(int32_t aggregator, uint32_t first,
                                    int64_t sent) {
    const auto& ends = round_ends_[aggregator];
    auto found = std::ranges::partition_point(ends, [&](uint32_t end) {
      return end < first || events_[end].time <= sent;
    });
    return found == ends.end() ? std::nullopt : std::optional{*found};
  }

  bool is_too_stale(const turn_events& turn) const {
    auto upload = turn.upload.value();
    const auto& own
      = events_.of_node(static_cast<size_t>(events_[upload].node));
    auto arrival = std::ranges::lower_bound(own, upload);
    if (rule_.max_staleness < 0 || arrival == own.begin())
      return false;
    const auto& sender = events_[events_[turn.request].cause];
    return int64_t{events_[*(arrival - 1)].step} - sender.step
           > rule_.max_staleness;
  }

  client_turn conclude(const turn_events& turn) {
    const auto& request = events_[turn.request];
    client_turn result{.client = static_cast<size_t>(request.node),
                       .sent = events_.begin_of(request)};
    result.round = static_cast<int64_t>(rounds_.rounds_at(result.sent)) + 1;
    auto presence = availability_.at(result.client, result.sent);
    auto offline = presence.is_online ? presence.until : result.sent;
    // The aggregator waits until the first of these. At equal times, the first
    // in the list counts: an upload must arrive before its client goes offline.
    auto deadline = rule_.is_asynchronous
                      ? std::nullopt
                      : round_end(request.source, request.cause, result.sent);
    auto is_in_time = turn.upload && (!deadline || *turn.upload <= *deadline);
    auto has_sent = turn.upload && turn.crash > events_[*turn.upload].cause;
    auto crash = has_sent ? never : time_of(turn.crash);
    std::array endings{std::pair{offline <= events_.end() ? offline : never,
                                 turn_outcome::dropped},
                       std::pair{is_in_time ? time_of(turn.upload) : never,
                                 is_in_time && is_too_stale(turn)
                                   ? turn_outcome::late
                                   : turn_outcome::delivered},
                       std::pair{crash, turn_outcome::crashed},
                       std::pair{time_of(deadline), turn_outcome::late}};
    auto first = std::ranges::min(endings, {}, [](auto x) { return x.first; });
    result.decided = first.first;
    result.outcome = first.first == never ? turn_outcome::open : first.second;
    result.round_end = rule_.is_asynchronous && result.decided != never
                         ? time_of(round_end(request.source, request.cause,
                                             result.decided - 1))
                         : time_of(deadline);
    // A late client works on until it is done, goes offline or is sampled
    // again.
    auto next = turn.next_request
                  ? events_.begin_of(events_[*turn.next_request])
                  : never;
    result.end = std::max(result.sent, std::min({time_of(turn.upload), offline,
                                                 time_of(turn.crash), next}));
    result.received = std::min(request.time, result.end);
    result.trained
      = turn.upload
          ? std::min(time_of(turn.work.value_or(turn.request)), result.end)
          : result.end;
    return result;
  }

  const event_index& events_;
  const round_index& rounds_;
  const client_availability& availability_;
  upload_rule rule_;
  bool is_simulated_;
  std::vector<turn_events> turns_;
  /// Each client's indices into `turns_`.
  std::vector<std::vector<size_t>> by_client_;
  /// By aggregator: its step count, and the events that end its rounds.
  std::map<int32_t, int32_t> steps_;
  std::map<int32_t, std::vector<uint32_t>> round_ends_;
};

} // namespace

participation::participation(recording_file& file, const event_index& events,
                             const round_index& rounds,
                             const std::vector<node_spans>& spans,
                             const client_availability& availability)
  : spans_(spans), availability_(availability) {
  if (!rounds.server())
    return;
  clients_ = *rounds.server(); // the server follows the clients
  if (!availability.problem().empty())
    notes_.push_back(availability.problem());
  auto rule = run_outline::parse(file.meta(outline_key).value_or(""),
                                 file.path().string())
                .uploads;
  if (!rule)
    notes_.emplace_back("late clients count as in time, because an earlier "
                        "version has recorded this run");
  turns_ = turn_reader{events,
                       rounds,
                       availability,
                       rule.value_or(upload_rule{.is_asynchronous = true}),
                       file.meta("clock") == "virtual",
                       clients_}
             .read();
}

std::vector<client_counts>
participation::counts_at(std::span<const int64_t> times) const {
  // First hold the changes from one time to the next, so that a period costs
  // the same however long it is.
  std::vector<client_counts> result(times.size() + 1);
  auto index_of = [&](int64_t time) {
    return static_cast<size_t>(std::ranges::lower_bound(times, time)
                               - times.begin());
  };
  auto add = [&](client_state state, size_t first, size_t last) {
    ++result[first][std::to_underlying(state)];
    --result[last][std::to_underlying(state)];
  };
  auto add_offline_while
    = [&](bool is_online, size_t client, size_t first, size_t last) {
        while (first < last) {
          auto status = availability_.at(client, times[first]);
          auto end = std::clamp(index_of(status.until), first + 1, last);
          if (status.is_online == is_online)
            add(client_state::offline, first, end);
          first = end;
        }
      };
  for (size_t client = 0; client < clients_; ++client) {
    add_offline_while(false, client, 0, times.size());
    // A crashed client is also offline while its trace has it online.
    for (const auto& span : spans_[client].all())
      if (span.activity == node_activity::down)
        add_offline_while(true, client, index_of(span.begin),
                          &span == &spans_[client].all().back()
                            ? times.size()
                            : index_of(span.end));
  }
  for (const auto& turn : turns_) {
    auto received = index_of(turn.received), trained = index_of(turn.trained);
    add(client_state::downloading, index_of(turn.sent), received);
    add(client_state::training, received, trained);
    add(client_state::uploading, trained, index_of(turn.end));
  }
  result.pop_back();
  client_counts sums{};
  for (auto& counts : result) {
    auto available = static_cast<int64_t>(clients_);
    for (size_t state = 0; state < sums.size(); ++state) {
      counts[state] = sums[state] += counts[state];
      available -= counts[state];
    }
    counts[std::to_underlying(client_state::available)] = available;
  }
  return result;
}

} // namespace caps
