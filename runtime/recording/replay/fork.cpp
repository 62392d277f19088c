// Prepares a fork: a run that shares a recording's events up to some point, and
// then continues on its own. It chooses the fork point and the run snapshot to
// start from, and collects the changed settings.

#include "runtime/recording/replay/fork.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/rounding.hpp"
#include "runtime/recording/format/state_upgrade.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/replay_prefix.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Makes the paths of all traces within `value` absolute.
void resolve_traces(toml::node& value) {
  if (auto* entries = value.as_array())
    for (auto& entry : *entries)
      resolve_traces(entry);
  if (auto* table = value.as_table())
    for (auto&& [key, entry] : *table) {
      if (auto* path = entry.as_string();
          path != nullptr && key == "trace" && !path->get().empty())
        *path
          = std::filesystem::absolute(path->get()).lexically_normal().string();
      resolve_traces(entry);
    }
}

/// A stored setting is read again from other working directories.
std::string with_absolute_traces(const std::string& setting) {
  const auto given = parse_setting(setting);
  auto resolved = given;
  resolve_traces(resolved);
  return resolved == given ? setting : to_setting(std::move(resolved));
}

/// Adds the absolute path and the digest of each new data file, as a resolved
/// scenario has them.
std::vector<std::string> with_pinned_files(std::vector<std::string> settings) {
  std::ranges::transform(settings, settings.begin(), with_absolute_traces);
  auto assigned = assigned_values(settings);
  for (auto [table, key] : pinned_file_keys) {
    auto given = assigned.find(fmt::format("{}.{}", table, key));
    if (given == assigned.end() || assigned.contains(given->first + "_digest"))
      continue;
    auto file
      = parse_setting("file=" + given->second)["file"].value_or(std::string{});
    if (std::error_code unknown;
        std::filesystem::is_regular_file(file, unknown))
      settings.push_back(
        fmt::format("{0}={{{1}={2}, {1}_digest=\"{3}\"}}", table, key,
                    toml_string(std::filesystem::absolute(file).string()),
                    sha256_text(text_of_file(file))));
  }
  return settings;
}

/// Returns the first event after `after`, up to `until`, that belongs to a
/// change of membership. Recordings hold only the events of nodes, so the
/// membership actor cannot follow a replay past this event.
std::optional<int64_t> first_membership_change(recording_file& file,
                                               int64_t after, int64_t until) {
  // "proposal" and "view" are the two phases in which the nodes agree on new
  // members, and "down" is a temporary crash. Two other events also mark a
  // change: a gradient without a digest, which was rejected, and a start after
  // a run snapshot, which belongs to a restarted process.
  query first{file,
              "SELECT sequence FROM event WHERE sequence > ? AND sequence <= ? "
              "AND (kind IN ('proposal', 'view', 'down', 'crash') OR (kind = "
              "'gradient_ready' AND digest = 0) OR (kind = 'start' AND ? > "
              "0)) ORDER BY sequence LIMIT 1"};
  return first.bind(after).bind(until).bind(after).first_integer();
}

/// A node may apply an all-reduce in one event, and count the step in a later
/// one. Returns the event before the first such update by a node that has
/// counted `step` steps, or `at` if that is earlier.
int64_t before_update(recording_file& file, int64_t step, int64_t at) {
  query first{file, "SELECT min(sequence) FROM event WHERE node_step = ?1 AND "
                    "state IS NOT NULL AND kind != 'gradient_ready' AND "
                    "sequence NOT IN (SELECT min(sequence) FROM event WHERE "
                    "node_step = ?1 GROUP BY destination)"};
  return std::min(at, first.bind(step).first_integer().value_or(at + 1) - 1);
}

} // namespace

/// Events up to `compare_until` must match the recording. Those up to
/// `order_until` are delivered in the recorded order instead of by the virtual
/// clock. `prefix` is nonzero if the recording is itself a fork of a real-clock
/// run: that many of its events were delivered in such an order.
replay_spec fork_spec(recording_file& file, const run_plan& plan, int64_t after,
                      const run_snapshot* from) {
  auto prefix = replay_prefix_length(file);
  auto on_real_clock = file.meta("clock") == "real";
  // Events that this process cannot repeat bit for bit are computed anew.
  auto begin = from != nullptr ? from->position : 0;
  auto compared = describe_other_rounding(file, begin) ? begin : after;
  if (!has_todays_events(file.version()))
    return {.compare_until = begin,
            .order_until = on_real_clock ? begin : std::min(prefix, begin)};
  // The membership actor cannot follow events that are delivered in recorded
  // order, so let the virtual clock order as many as possible.
  if (!on_real_clock && plan.membership != nullptr && after > prefix)
    return {.compare_until = compared, .order_until = prefix};
  auto needs_recorded_order = on_real_clock || prefix > begin;
  return {.compare_until = compared,
          .order_until = needs_recorded_order ? after : prefix,
          .keep_undelivered = true};
}

int64_t last_before_stop(recording_file& file) {
  query stop{file, "SELECT min(sequence) FROM event WHERE kind = 'stop' AND "
                   "sequence <= ?"};
  auto first = stop.bind(file.last()).first_integer().value_or(file.last() + 1);
  // A stop request crashes the nodes that are offline, and may reach them
  // first. So also exclude the crashes at the time of the first stop.
  query crash{
    file,
    "SELECT min(sequence) FROM event WHERE kind = 'crash' AND "
    "sequence <= ?1 AND time = (SELECT time FROM event WHERE sequence = ?1)"};
  crash.bind(std::min(first, file.last()));
  return crash.first_integer().value_or(first) - 1;
}

/// Returns the event from which `resume` continues a run that has failed with
/// `error_text`.
int64_t last_before_failure(recording_file& file,
                            const std::string& error_text) {
  auto last = last_before_stop(file);
  query failure{file, "SELECT min(note.sequence) FROM note JOIN event ON "
                      "event.sequence = note.sequence AND destination = node "
                      "WHERE note.kind = 'failure' AND text = ?"};
  auto first = failure.bind(error_text).first_integer();
  return first ? std::min(last, *first - 1) : last;
}

std::optional<int64_t> last_gap(recording_file& file) {
  query rows{file, "SELECT max(sequence) FROM event WHERE kind = 'gap'"};
  return rows.first_integer();
}

void check_fork(recording_file& file, int64_t after) {
  auto path = file.path().string();
  if (after < 0 || after > file.last())
    throw input_error(
      fmt::format("--at {}: {} has events 1 to {}; 0 is its start", after, path,
                  file.last()));
  if (file.meta("clock") != "real")
    return;
  if (auto gap = last_gap(file); gap >= after)
    throw input_error(fmt::format(
      "--at {}: {} lacks the events of a recording part up to event {}; "
      "choose a later event",
      after, path, *gap));
  if (auto last = last_before_stop(file); after > last)
    throw input_error(fmt::format(
      "--at {}: the run in {} was stopped at event {}; choose an earlier event",
      after, path, last + 1));
}

fork_point find_fork_point(recording_file& file, const run_plan& plan,
                           int64_t at, bool from_start) {
  check_fork(file, at);
  // A membership change cannot be replayed in recorded order. Move the fork
  // before it, and check again: an earlier run snapshot may now apply.
  for (auto after = at;;) {
    auto from = from_start ? std::nullopt : run_snapshot_before(file, after);
    auto begin = from ? from->position : 0;
    if (auto gap = last_gap(file); gap > begin)
      throw input_error(
        fmt::format("--at {}: {} lacks the events of a recording part up to "
                    "event {}; choose an "
                    "event after a later run snapshot, without --from-start",
                    at, file.path().string(), *gap));
    auto end
      = fork_spec(file, plan, after, from ? &*from : nullptr).order_until;
    auto change = plan.membership != nullptr
                    ? first_membership_change(file, begin, end)
                    : std::nullopt;
    if (!change)
      return {after, std::move(from)};
    after = *change - 1;
  }
}

/// Returns the latest event up to `at` after which `settings` reach all nodes
/// of a ring in the same step. Otherwise their replicas of the model would
/// drift apart.
int64_t last_with_equal_replicas(recording_file& file, const run_plan& plan,
                                 int64_t at,
                                 const std::vector<std::string>& settings) {
  const auto& training = plan.training;
  if (!plan.facts.is_ring
      || !changes_tables(settings, {"optimizer", "lr_schedule", "protocol"}))
    return at;
  // Find the step of the latest all-reduce that any node has reached.
  query furthest{file, "SELECT max(node_step) FROM event WHERE sequence <= ?"};
  auto step = furthest.bind(at).first_integer().value_or(0);
  // A node may apply the last all-reduce long before it counts that step.
  auto last = training.steps_total() - 1;
  auto is_ending = step >= last;
  auto boundary
    = is_ending ? last : step - step % plan.facts.outline.local_steps;
  // No node may have applied the next all-reduce, even without counting it yet.
  at = before_update(file, boundary + plan.facts.outline.local_steps - 1, at);
  // If all nodes have reached that step, `at` is safe. Otherwise, go back to
  // just before the first node reached it.
  query reached{file, "SELECT min(first), max(first) FROM (SELECT "
                      "min(sequence) AS first FROM event WHERE node_step >= ? "
                      "GROUP BY destination)"};
  reached.bind(boundary);
  if (!reached.next() || (!is_ending && reached.integer(1) <= at))
    return at;
  at = std::min(at, reached.integer(0).value_or(at + 1) - 1);
  return std::max<int64_t>(1, before_update(file, boundary - 1, at));
}

std::vector<scenario_change>
fork_changes(recording_file& file, int64_t after,
             const std::vector<std::string>& settings) {
  auto result = changes_of(file);
  std::erase_if(result,
                [&](const scenario_change& x) { return x.after > after; });
  if (!settings.empty())
    result.push_back({after, with_pinned_files(settings)});
  return result;
}

run_plan with_changes(run_plan plan,
                      const std::vector<scenario_change>& changes,
                      const components& registry) {
  plan.changes.reset();
  if (!changes.empty())
    plan.changes = std::make_shared<change_schedule>(
      to_toml(plan.scenario), changes,
      with_sources_of(registry, plan.scenario));
  return plan;
}

} // namespace caps
