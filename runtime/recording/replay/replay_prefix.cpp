// Orders the first events of a `resimulation` as recorded, then hands over to
// the virtual clock. A fork of a real-clock run needs this, because a
// simulation would order these events differently. The driver holds back all
// deliveries until the prefix ends.

#include "runtime/recording/replay/replay_prefix.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "messages/base/errors.hpp"
#include "runtime/engine/snapshots/sim_snapshotter.hpp"
#include "runtime/recording/replay/divergence.hpp"

#include <caf/message.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace caps {

int64_t replay_prefix_length(recording_file& file) {
  return std::atoll(file.meta("prefix_length").value_or("0").c_str());
}

replay_prefix::replay_prefix(recording_file& file, replay_driver& driver,
                             rerun_inputs inputs, int64_t until)
  : file_(file), driver_(driver), position_(driver.position()),
    rows_(file, position_ + 1), until_(until) {
  driver_.hold(std::move(inputs));
}

bool replay_prefix::dispatch_next(const actor_handles& actors,
                                  virtual_clock& clock) {
  event_row event;
  if (position_ >= until_ || !rows_.next(event)) {
    schedule_pending(actors, clock);
    return false;
  }
  position_ = event.sequence;
  virtual_clock::time_point time{virtual_start
                                 + std::chrono::nanoseconds{event.time}};
  clock.now(std::max(clock.now(), time));
  // The `resimulation` compares the results of the event. But a mismatch
  // without a replayed event (`now`) means that the event could not be
  // delivered at all.
  if (auto found = driver_.execute(event, *actors.nodes); found && !found->now)
    throw error(fmt::format("{}: {}: {}", file_.path().string(),
                            event_text(event), found->differences.front()));
  return true;
}

/// Ends the prefix by scheduling all held deliveries on the virtual clock.
void replay_prefix::schedule_pending(const actor_handles& actors,
                                     virtual_clock& clock) {
  auto known = recorded_times();
  auto pending = driver_.release();
  // Use the next recorded arrival time if there is one. A duplicated message
  // has one time per copy.
  auto deliver = [&](const in_flight_key& key, int64_t default_time,
                     caf::message content) {
    auto& arrivals = known[key];
    auto time = arrivals.empty() ? default_time : arrivals.front();
    if (!arrivals.empty())
      arrivals.erase(arrivals.begin());
    schedule_on_clock(clock,
                      std::max(clock.now().time_since_epoch(),
                               virtual_start + std::chrono::nanoseconds{time}),
                      actors.nodes->find(std::get<0>(key)), std::move(content));
  };
  for (const auto& [key, message] : pending.messages)
    for (auto i = message.deliveries_left; i > 0; --i)
      deliver(key, message.msg.origin.sent + message.delay.count(),
              caf::make_message(message.msg));
  for (const auto& [id, due] : pending.computations)
    deliver({id, in_flight_kind::computation, id, 0}, due, computed_message());
}

std::map<in_flight_key, replay_prefix::times> replay_prefix::recorded_times() {
  std::map<in_flight_key, times> result;
  const auto& pending = driver_.held();
  // Create an entry for each pending delivery, so that only their times are
  // collected.
  for (const auto& [key, message] : pending.messages)
    result[key];
  for (const auto& [id, computation] : pending.computations)
    result[{id, in_flight_kind::computation, id, 0}];
  event_reader later{file_, until_ + 1};
  for (event_row event; later.next(event);) {
    auto key = key_of(event);
    // A node computes one gradient at a time.
    if (std::get<in_flight_kind>(key) == in_flight_kind::computation)
      std::get<int64_t>(key) = 0;
    if (auto found = result.find(key); found != result.end())
      found->second.push_back(event.time);
  }
  return result;
}

} // namespace caps
