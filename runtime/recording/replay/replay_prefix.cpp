#include "runtime/recording/replay/replay_prefix.hpp"

#include "actors/node/node.hpp"
#include "models/base/errors.hpp"
#include "runtime/engine/run.hpp"
#include "runtime/engine/sim_snapshotter.hpp"
#include "runtime/recording/replay/divergence.hpp"

#include <caf/message.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace caps {

int64_t replay_prefix_length(recording_file& file) {
  return std::atoll(file.meta("told").value_or("0").c_str());
}

replay_prefix::replay_prefix(recording_file& file, rerun_inputs inputs,
                             int64_t from, int64_t until,
                             std::vector<event_row> then)
  : file_(file), rows_(file, from + 1), until_(until),
    extra_events_(std::move(then)), deliveries_(std::move(inputs)) {}

bool replay_prefix::take_over(const due_delivery& x) {
  if (x.what == due_delivery::kind::crash)
    return false;
  if (x.what == due_delivery::kind::computation) {
    computed_at_[x.to] = (x.time - virtual_start).count();
    deliveries_.hold(x.to, nullptr);
    return true;
  }
  auto sent = std::chrono::nanoseconds{x.msg.origin.sent};
  deliveries_.restore(x.to, x.msg, x.time - virtual_start - sent);
  return true;
}

std::optional<event_row> replay_prefix::next_prefix_event() {
  event_row result;
  if ((current_event_ ? current_event_->sequence : 0) < until_
      && rows_.next(result))
    return result;
  if (next_extra_ < extra_events_.size())
    return extra_events_[next_extra_++];
  return std::nullopt;
}

bool replay_prefix::dispatch_next(const cluster& actors, virtual_clock& clock) {
  auto cannot = [&](const std::string& why) {
    return error(fmt::format("{}: {}: {}", file_.path().string(),
                             event_text(*current_event_), why));
  };
  if (current_event_ && !has_begun_)
    throw cannot("the node no longer accepts this message");
  current_event_ = next_prefix_event();
  has_begun_ = false;
  if (!current_event_) {
    schedule_pending(actors, clock);
    return false;
  }
  virtual_clock::time_point time{
    virtual_start + std::chrono::nanoseconds{current_event_->time}};
  clock.now(std::max(clock.now(), time));
  if (auto problem = deliveries_.deliver(*current_event_, actors.nodes);
      !problem.empty())
    throw cannot(problem);
  return true;
}

void replay_prefix::schedule_pending(const cluster& actors,
                                     virtual_clock& clock) {
  finished_ = true;
  auto known = recorded_times();
  auto deliver = [&](const in_flight_key& key, int64_t otherwise,
                     caf::message content) {
    auto& all = known[key];
    auto time = all.empty() ? otherwise : all.front();
    if (!all.empty())
      all.erase(all.begin());
    schedule_on_clock(clock,
                      std::max(clock.now().time_since_epoch(),
                               virtual_start + std::chrono::nanoseconds{time}),
                      actors.nodes[static_cast<size_t>(std::get<0>(key))],
                      std::move(content));
  };
  for (const auto& [key, x] : deliveries_.messages)
    for (auto i = x.copies; i > 0; --i)
      deliver(key, x.msg.origin.sent + x.delay.count(),
              caf::make_message(x.msg));
  for (const auto& [id, ticket] : deliveries_.computations)
    deliver({id, in_flight_kind::computation, id, 0}, computed_at_[id],
            computed_message());
  deliveries_.messages.clear();
  deliveries_.computations.clear();
}

std::map<in_flight_key, replay_prefix::times> replay_prefix::recorded_times() {
  std::map<in_flight_key, times> result;
  for (const auto& [key, x] : deliveries_.messages)
    result[key];
  for (const auto& [id, ticket] : deliveries_.computations)
    result[{id, in_flight_kind::computation, id, 0}];
  event_reader later{file_, until_ + 1};
  for (event_row x; later.next(x);) {
    auto key = key_of(x);
    // A node computes one gradient at a time.
    if (std::get<in_flight_kind>(key) == in_flight_kind::computation)
      std::get<int64_t>(key) = 0;
    if (auto i = result.find(key); i != result.end())
      i->second.push_back(x.time);
  }
  return result;
}

event_begin replay_prefix::begin(event_begin x) {
  if (current_event_ && !std::exchange(has_begun_, true))
    x.time = virtual_start.count() + current_event_->time;
  return x;
}

bool replay_prefix::take(node_id to, const observed_message& x,
                         std::chrono::nanoseconds delay) {
  if (finished_)
    return false;
  deliveries_.take(to, x, delay);
  return true;
}

compute_pool::ticket replay_prefix::compute(caf::event_based_actor* self,
                                            compute_work work,
                                            const cost& price) {
  if (finished_)
    return clock_->compute(self, std::move(work), price);
  auto id = dynamic_cast<node&>(*self).id();
  computed_at_[id]
    = current_event_->time + (price.step_time + price.delay).count();
  auto result = pool().submit(std::move(work));
  deliveries_.hold(id, result);
  return result;
}

} // namespace caps
