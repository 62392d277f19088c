// Finds message races in a recording, and tries both orders of each. A race is
// two consecutive events at a node that could have occurred in the opposite
// order, because the second one's message was sent, or its computation started,
// before the first. `find_races` compares the states right after the two
// events, and `simulate_race` the losses that follow.

#include "runtime/recording/replay/race.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/base/errors.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/resimulation.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

namespace caps {

namespace {

using pair_of_events = std::array<event_row, 2>;

/// Whether the event handles a neighbor's message or the node's own gradient.
bool can_race(const event_row& event) {
  return event.source != no_node
         && (event.source != event.destination
             || event.kind == event_kind::gradient_ready);
}

bool is_race(const event_row& first, const event_row& second) {
  return can_race(first) && can_race(second) && first.source != second.source
         && second.cause.value_or(first.sequence) < first.sequence;
}

/// Returns both events with consecutive sequence numbers and the time of the
/// first.
pair_of_events ordered_race_events(const race& race, bool swapped) {
  pair_of_events result{race.first, race.second};
  if (swapped)
    std::swap(result[0], result[1]);
  for (size_t i = 0; i < result.size(); ++i) {
    result[i].sequence = race.first.sequence + static_cast<int64_t>(i);
    result[i].time = race.first.time;
  }
  return result;
}

std::vector<race> candidates(recording_file& file, const race_window& window) {
  query oldest{file, "SELECT min(sequence) FROM (SELECT sequence FROM event "
                     "WHERE destination = ? AND sequence <= ? "
                     "ORDER BY sequence DESC LIMIT ?)"};
  oldest.bind(int64_t{window.node}).bind(window.until).bind(window.events);
  std::vector<race> result;
  if (!oldest.next() || !oldest.integer(0))
    return result;
  event_reader rows{file, *oldest.integer(0)};
  std::optional<event_row> before;
  for (event_row event; rows.next(event) && event.sequence <= window.until;) {
    if (event.destination != window.node)
      continue;
    if (before && is_race(*before, event))
      result.push_back({.first = *before, .second = event});
    before = event;
  }
  return result;
}

/// The state of the run after both events of a race.
struct after_race {
  std::shared_ptr<const rerun::snapshot> state;
  at::Tensor weights;
};

/// Executes both events. Returns `nullopt` if this order is impossible. Results
/// may differ from the recording, but a mismatch without a replayed event
/// (`now`) means that the event could not be delivered.
std::optional<after_race> handle(rerun& replay, const pair_of_events& events) {
  for (const auto& event : events)
    if (auto found = replay.handle(event); found && !found->now)
      return std::nullopt;
  auto node = events.back().destination;
  return after_race{
    replay.save(),
    replay.at(node).training().vectors().weights().read().clone()};
}

/// Executes both orders and stores the comparison in `race`. Returns false if
/// either order is impossible.
bool compare_orders(race& race, const rerun::snapshot& before,
                    const run_plan& plan, size_t threads,
                    const rerun_inputs& inputs) {
  std::array<std::optional<after_race>, 2> ends;
  for (size_t i = 0; i < ends.size(); ++i) {
    rerun replay{plan, threads, inputs, before};
    ends[i] = handle(replay, ordered_race_events(race, i == 1));
    if (!ends[i])
      return false;
  }
  race.weight_distance
    = ends[0]->weights.sub(ends[1]->weights).norm().item().toDouble();
  race.changes_state = !rerun::is_same(*ends[0]->state, *ends[1]->state);
  return true;
}

/// Returns the node's next `gradients` batch losses after the race.
std::vector<double> losses_after(recording_file& file, const run_plan& plan,
                                 const race& race, bool swapped,
                                 int64_t gradients,
                                 const run_settings& settings) {
  // Replay the recording up to the race, then the two events in the chosen
  // order. From there on, the virtual clock decides.
  auto events = ordered_race_events(race, swapped);
  replay_spec spec{.order_until = race.first.sequence - 1,
                   .extra_events = {events.begin(), events.end()}};
  std::vector<double> losses;
  resimulation{file, plan, settings, spec}.run_until(
    [&](const event_end& event) {
      if (event.node == race.first.destination
          && event.ticket.sequence > events.back().sequence
          && event.origin.kind == event_kind::gradient_ready && event.loss)
        losses.push_back(*event.loss);
      return std::ssize(losses) == gradients;
    });
  return losses;
}

} // namespace

std::vector<race> find_races(recording_file& file, const run_plan& plan,
                             const race_window& window,
                             const run_settings& settings) {
  auto found = candidates(file, window);
  std::vector<race> result;
  if (found.empty())
    return result;
  auto inputs = load_rerun_inputs(file, plan);
  auto state = run_snapshot_before(file, found.front().first.sequence);
  auto replay
    = state ? std::make_unique<rerun>(plan, settings.threads, inputs, *state)
            : std::make_unique<rerun>(plan, settings.threads, inputs);
  // One rerun follows the recording. Before each race, it saves a snapshot from
  // which both orders start.
  for (auto& candidate : found) {
    replay->advance(file, candidate.first.sequence - 1, [&](const event_row&) {
      throw_if_interrupted(settings.interrupted);
    });
    auto before = replay->save();
    if (compare_orders(candidate, *before, plan, settings.threads, inputs))
      result.push_back(std::move(candidate));
  }
  return result;
}

race_outcome simulate_race(recording_file& file, const run_plan& plan,
                           const race& race, int64_t gradients,
                           const run_settings& settings) {
  race_outcome result;
  result.recorded
    = losses_after(file, plan, race, /*swapped=*/false, gradients, settings);
  result.swapped
    = losses_after(file, plan, race, /*swapped=*/true, gradients, settings);
  return result;
}

} // namespace caps
