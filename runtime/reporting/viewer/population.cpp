// Computes the JSON data of the viewer's view for the clients of a federated
// run. The size of a response does not depend on the number of clients.

#include "runtime/reporting/viewer/population.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <span>
#include <utility>
#include <vector>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

/// The outcomes in which an aggregator has no upload to use.
constexpr std::array failed_outcomes{
  std::pair{turn_outcome::late, "late"},
  std::pair{turn_outcome::dropped, "dropped"},
  std::pair{turn_outcome::crashed, "crashed"}};

json turns_json(std::span<const client_turn* const> turns, size_t limit) {
  auto time = [](int64_t value) {
    return value == client_availability::never ? json(nullptr) : json(value);
  };
  auto result = json::array();
  for (const auto* turn : turns.first(std::min(limit, turns.size())))
    result.push_back({{"node", turn->client},
                      {"round", turn->round},
                      {"sent", turn->sent},
                      {"received", time(turn->received)},
                      {"trained", time(turn->trained)},
                      {"end", time(turn->end)},
                      {"decided", time(turn->decided)},
                      {"outcome", turn->outcome}});
  return result;
}

} // namespace

json population_json(const run_timeline& timeline, int64_t from, int64_t to,
                     size_t columns) {
  std::vector<int64_t> times;
  times.reserve(columns + 1);
  auto width = static_cast<double>(to - from) / static_cast<double>(columns);
  for (size_t i = 0; i < columns; ++i)
    times.push_back(std::min<int64_t>(
      to, from + std::llround(width * static_cast<double>(i))));
  times.push_back(to);
  const auto& clients = timeline.clients();
  json result{{"times", times}, {"counts", clients.counts_at(times)}};
  for (auto [outcome, name] : failed_outcomes) {
    std::vector<int64_t> counts(times.size());
    for (const auto& turn : clients.turns())
      if (turn.outcome == outcome && turn.decided >= from && turn.decided <= to)
        ++counts[static_cast<size_t>(
          std::ranges::lower_bound(times, turn.decided) - times.begin())];
    result[name] = counts;
  }
  return result;
}

json cohort_json(const run_timeline& timeline, int64_t time, size_t limit) {
  const auto& clients = timeline.clients();
  // The last round stays in view at the end of the run.
  auto shown = std::min(time, timeline.events().end() - 1);
  std::vector<const client_turn*> cohort, failed;
  for (const auto& turn : clients.turns()) {
    if (turn.sent <= time && shown < std::max(turn.end, turn.round_end))
      cohort.push_back(&turn);
    if (turn.decided <= time && turn.outcome != turn_outcome::delivered)
      failed.push_back(&turn);
  }
  // If the lists are cut, the awaited clients and the latest failures remain.
  auto others = std::ranges::stable_partition(
    cohort, [time](const auto* turn) { return turn->decided > time; });
  std::ranges::stable_sort(failed, std::greater{}, &client_turn::decided);
  auto is_overdue = [&](const auto* turn) { return turn->round_end <= shown; };
  json result{{"time", time},
              {"counts", clients.counts_at(std::array{time}).front()},
              {"round", timeline.rounds().rounds_at(shown) + 1},
              {"size", cohort.size()},
              {"awaited", cohort.size() - others.size()},
              {"overdue", std::ranges::count_if(others, is_overdue)},
              {"turns", turns_json(cohort, limit)},
              {"failures", turns_json(failed, limit)},
              {"notes", clients.notes()}};
  for (auto [outcome, name] : failed_outcomes)
    result[name] = std::ranges::count(failed, outcome, &client_turn::outcome);
  return result;
}

} // namespace caps
