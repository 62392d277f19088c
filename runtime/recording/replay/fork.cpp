#include "runtime/recording/replay/fork.hpp"

#include "models/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/event_check.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/replay_prefix.hpp"
#include "runtime/recording/store/rows.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace caps {

fork_driver::fork_driver(recording_file& file, run_plan& plan, int64_t after,
                         event_sink* next, const std::atomic<bool>* interrupted,
                         int64_t from)
  : file_(file), replays_prefix_(replay_prefix_end(file, after, from) > from),
    rows_(file, from + 1), plan_(plan), after_(after), next_(next),
    interrupted_(interrupted), begun_(from), passed_(after <= from) {}

run_end fork_driver::run(run_settings settings, run_observer& observer) {
  plan_.environment->events = this;
  settings.interrupted = &over_;
  run_end result;
  try {
    result = replays_prefix_ ? run_with_prefix(settings, observer)
                             : run_virtual(plan_, settings, observer);
  } catch (const input_error& e) {
    if (settings.from == nullptr)
      throw;
    throw input_error(
      fmt::format("{}: {}; use --from-start to ignore run snapshots",
                  file_.path().string(), e.what()));
  }
  if (!problem_.empty())
    throw error(fmt::format("{}: {}", file_.path().string(), problem_));
  return result;
}

run_end fork_driver::run_with_prefix(run_settings settings,
                                     run_observer& observer) {
  auto facts = load_rerun_inputs(file_, plan_);
  if (!is_lossy(plan_))
    facts.counts.reset(); // undelivered messages are still in flight
  replay_prefix prefix{file_, std::move(facts), begun_, after_, *this};
  plan_.environment->events = &prefix;
  settings.guide = &prefix;
  return run_virtual(plan_, settings, observer);
}

event_ticket fork_driver::begin(const event_begin& x) {
  if (next_ != nullptr)
    return next_->begin(x);
  return {++begun_, x.time - virtual_start.count()};
}

void fork_driver::end(const event_end& x) {
  if (next_ != nullptr)
    next_->end(x);
  if (interrupted_ != nullptr && *interrupted_)
    over_ = true;
  if (x.ticket.sequence <= after_ && !over_) {
    compare(x);
    passed_ = x.ticket.sequence == after_ && problem_.empty();
  }
  if (plan_.changes)
    plan_.changes->after(x.ticket.sequence, *plan_.environment);
}

void fork_driver::compare(const event_end& x) {
  event_row recorded;
  if (!rows_.next(recorded))
    return;
  auto found = differences(recorded, row_of(x, recorded.wall));
  if (found.empty())
    return;
  problem_ = fmt::format(
    "replay diverges from the recording at {}: {} (recorded, replayed)",
    event_text(recorded), fmt::join(found, "; "));
  over_ = true;
}

void fork_driver::note(node_id node, const event_ticket& event, bool failure,
                       const std::string& text) {
  if (next_ != nullptr)
    next_->note(node, event, failure, text);
}

std::optional<snapshot_frequency> fork_driver::snapshots() const {
  return next_ != nullptr ? next_->snapshots() : std::nullopt;
}

bool fork_driver::wants_run_snapshot() const {
  return next_ != nullptr && next_->wants_run_snapshot();
}

void fork_driver::keep(run_snapshot x) {
  next_->keep(std::move(x));
}

int64_t replay_prefix_end(recording_file& file, int64_t after, int64_t from) {
  if (file.meta("clock") == "real")
    return after;
  auto prefix = replay_prefix_length(file);
  return prefix > from ? after : prefix;
}

int64_t last_before_stop(recording_file& file) {
  query stop{file, "SELECT min(sequence) FROM event WHERE kind = 'stop' AND "
                   "sequence <= ?"};
  stop.bind(file.last());
  auto first = stop.next() ? stop.integer(0) : std::nullopt;
  return first ? *first - 1 : file.last();
}

void check_fork(recording_file& file, const run_plan& plan, int64_t after) {
  auto path = file.path().string();
  if (after < 1 || after > file.last())
    throw input_error(
      fmt::format("--at {}: {} has events 1 to {}", after, path, file.last()));
  if (file.meta("clock") != "real")
    return;
  if (plan.membership != nullptr)
    throw input_error(fmt::format(
      "{}: cannot fork a real-clock run that uses membership.elastic", path));
  if (auto last = last_before_stop(file); after > last)
    throw input_error(fmt::format(
      "--at {}: the run in {} was stopped at event {}; choose an earlier event",
      after, path, last + 1));
}

std::vector<scenario_change>
prepare_fork(recording_file& file, run_plan& plan, int64_t after,
             const std::vector<std::string>& settings,
             const components& known) {
  auto result = changes_of(file);
  std::erase_if(result,
                [&](const scenario_change& x) { return x.after > after; });
  if (!settings.empty())
    result.push_back({after, settings});
  plan.changes.reset();
  if (!result.empty())
    plan.changes
      = std::make_shared<change_schedule>(to_toml(plan.content), result, known);
  return result;
}

} // namespace caps
