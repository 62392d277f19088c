// Implements `replay --verify`: re-executes a recording and compares the
// events. A run is simulated again if possible, or else its events are
// delivered in the recorded order. Each run snapshot (the state from which a
// run can resume) is then restored and checked too. A "divergence" is a
// mismatch with the recording, and a "gap" event stands for the lost events of
// a process.

#include "runtime/recording/replay/replay_check.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "messages/base/printable.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recorded_gpu.hpp"
#include "runtime/recording/format/rounding.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/resimulation.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/recording_part.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <ATen/ops/from_blob.h>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

namespace caps {

namespace {

/// Finds the tensor in which a node deviates most from the recording.
class tensor_search {
public:
  tensor_search(recording_file& file, const run_plan& plan)
    : file_(file), plan_(plan) {}

  /// Loads the node's first snapshot at or after the divergent event `event`.
  void begin(const event_row& event) {
    query rows{file_, "SELECT id FROM snapshot WHERE node = ? AND sequence >= "
                      "? AND kind = 'parameters' ORDER BY id LIMIT 1"};
    rows.bind(int64_t{event.destination}).bind(event.sequence);
    if (rows.next())
      recorded_ = read_snapshot(file_, rows.number(0));
  }

  /// Whether the snapshot to compare with was taken at this event.
  bool wants(int64_t sequence) const noexcept {
    return recorded_.sequence > 0 && sequence == recorded_.sequence;
  }

  /// Whether no snapshot remains to compare with after this event.
  bool over(int64_t sequence) const noexcept {
    return sequence >= recorded_.sequence;
  }

  tensor_difference compare(const at::Tensor& now) {
    tensor_difference result;
    result.sequence = recorded_.sequence;
    auto host = now.cpu().contiguous();
    auto type = to_element_type(host.scalar_type());
    if (recorded_.content != to_string(type)
        || recorded_.bytes.size() != host.nbytes())
      throw data_error(
        fmt::format("{}: the snapshot of node {} at event {} does not match "
                    "the size or dtype of the node's parameters",
                    file_.path().string(), recorded_.node, recorded_.sequence));
    auto recorded
      = at::from_blob(recorded_.bytes.data(), host.sizes(), host.options());
    auto abs_difference
      = recorded.to(at::kDouble).sub(host.to(at::kDouble)).abs();
    auto layout = layout_of(plan_, static_cast<node_id>(recorded_.node));
    for (const auto& entry : layout.entries()) {
      auto largest = abs_difference.narrow(0, entry.offset, entry.numel)
                       .max()
                       .item()
                       .toDouble();
      if (largest > result.largest) {
        result.largest = largest;
        result.tensor = entry.name;
      }
    }
    return result;
  }

private:
  recording_file& file_;
  const run_plan& plan_;
  stored_snapshot recorded_;
};

/// Simulates the run again from its scenario, and compares each event.
replay_report check_by_simulation(recording_file& file, const run_plan& plan,
                                  const run_settings& settings) {
  replay_report result;
  tensor_search search{file, plan};
  replay_spec spec{.compare_until = file.last(),
                   .order_until = replay_prefix_length(file)};
  resimulation replay{file, plan, settings, spec};
  replay.run_until([&](const event_end& event) {
    const auto& first = replay.first_divergence();
    if (!first)
      return replay.matched() == spec.compare_until;
    // Events hold only digests. To name the tensor that differs, continue past
    // the divergence to the node's next snapshot.
    if (event.ticket.sequence == first->now->sequence)
      search.begin(first->recorded);
    if (search.wants(event.ticket.sequence) && event.snapshot)
      result.differing_tensor
        = search.compare(to_tensor(event.snapshot->weights));
    return search.over(event.ticket.sequence);
  });
  result.events = replay.matched();
  result.first = replay.first_divergence();
  return result;
}

/// Returns the run snapshot from which checking resumes after the last gap in
/// the recording. The snapshot at the gap may be gone, because snapshots beyond
/// the budget replace each other; then returns the latest one. Returns
/// `nullopt` if there is no gap, or no event after it.
std::optional<run_snapshot> snapshot_at_last_gap(recording_file& file) {
  auto gap = last_gap(file);
  if (!gap || *gap >= file.last())
    return std::nullopt;
  auto result = run_snapshot_before(file, *gap + 1, *gap - 1);
  return result ? std::move(result)
                : run_snapshot_before(file, file.last() + 1, *gap);
}

/// Returns why a recording stops before the planned end of its run; empty if it
/// does not, or if the scenario or the user ended the run.
std::string early_end_of(recording_file& file) {
  auto end = file.ending();
  if (!end.is_object())
    return "the recording ends early: the run is in progress, was killed, or "
           "could not write it";
  if (end["status"] != "failed" || !end["text"].is_string())
    return {};
  auto text = end["text"].get<std::string>();
  return "the recording ends early, because the run failed: "
         + printable(text.substr(0, text.find('\n')));
}

/// Returns the events in which a node failed for a reason that need not recur
/// in a replay, such as a lost Python executor or a lack of memory.
std::set<int64_t> failed_events_of(recording_file& file) {
  std::set<int64_t> result;
  if (auto end = file.ending(); end.is_object() && end["status"] != "failed"
                                && end["status"] != "interrupted")
    return result;
  query rows{file, "SELECT sequence FROM note JOIN event USING (sequence, "
                   "time) WHERE destination = node AND note.kind = 'failure' "
                   "AND event.kind <> 'crash'"};
  while (rows.next())
    result.insert(rows.number(0));
  return result;
}

/// Tracks the nodes whose state depends on events that no part holds.
class undetermined_nodes {
public:
  explicit undetermined_nodes(recording_file& file)
    : last_gap_(last_gap(file).value_or(0)) {}

  /// Whether the state of the node that handles `event` is unknown.
  bool precludes(const event_row& event) {
    all_ |= event.kind == event_kind::gap;
    // A nonzero `message` marks the start of a restarted node or a late joiner.
    // Such a node may load a state that missing events have saved.
    if (event.kind == event_kind::start && event.message != 0
        && (event.sequence < last_gap_ || !nodes_.empty()))
      nodes_.insert(event.destination);
    return all_ || nodes_.contains(event.destination);
  }

  /// Whether the event of `divergence` could not be delivered because the event
  /// that sent its message is missing or was skipped. If so, its receiver is
  /// now undetermined too.
  bool explains(const divergence& divergence) {
    const auto& event = divergence.recorded;
    if (divergence.now || event.source == no_node
        || (event.cause && !nodes_.contains(event.source)))
      return false;
    nodes_.insert(event.destination);
    return true;
  }

  /// Call after restoring a run snapshot.
  void clear() {
    all_ = false;
    nodes_.clear();
  }

private:
  int64_t last_gap_;
  bool all_ = false;
  std::set<node_id> nodes_;
};

/// Delivers the events in their recorded order, and compares each result.
replay_report check_in_recorded_order(recording_file& file,
                                      const run_plan& plan,
                                      const run_settings& settings,
                                      std::optional<int64_t> resume_at) {
  replay_report result;
  tensor_search search{file, plan};
  auto failed = failed_events_of(file);
  auto after_gap = snapshot_at_last_gap(file);
  undetermined_nodes undetermined{file};
  std::optional<rerun> replay{std::in_place, plan, settings.threads,
                              load_rerun_inputs(file, plan)};
  event_reader rows{file};
  for (event_row event; rows.next(event);) {
    throw_if_interrupted(settings.interrupted);
    // After the last gap, a run snapshot makes all nodes known again.
    if (after_gap && event.sequence == after_gap->position + 1) {
      replay.emplace(plan, settings.threads, load_rerun_inputs(file, plan),
                     *after_gap);
      undetermined.clear();
    }
    // The outcome of an event that failed is not compared.
    if (failed.contains(event.sequence))
      event.wall = 0; // marks it as incomplete; see `is_incomplete`
    // An event that depends on missing events is skipped, and is no divergence.
    auto is_skipped = undetermined.precludes(event);
    auto found = is_skipped ? std::nullopt : replay->handle(event);
    if (is_skipped || (found && undetermined.explains(*found))) {
      if (result.first)
        break;
      if (result.skipped++ == 0) {
        result.first_skipped = event.sequence;
        result.remarks.push_back(
          fmt::format("the first skipped one is {}: a recording part is "
                      "missing or ends early, as "
                      "after a killed host, a full disk or an incomplete copy",
                      printable(event_text(event))));
      }
      continue;
    }
    // For --resume-at, snapshot the nodes and continue with restored copies.
    if (event.sequence == resume_at && !found) {
      if (!replay->is_settled())
        throw input_error("--resume-at: a view change is in progress at this "
                          "event; choose another one");
      auto state = replay->save();
      replay.emplace(plan, settings.threads, load_rerun_inputs(file, plan),
                     state);
    }
    if (!found && !result.first) {
      ++result.events;
      continue;
    }
    // After the first divergence, continue only to the node's next snapshot,
    // which shows the tensor that differs.
    if (!result.first) {
      result.first = std::move(found);
      search.begin(event);
    }
    if (replay->position() < event.sequence)
      break; // the event could not be delivered
    if (search.wants(event.sequence))
      result.differing_tensor = search.compare(
        replay->at(event.destination).training().vectors().weights().read());
    if (search.over(event.sequence))
      break;
  }
  return result;
}

/// Whether the user stopped the run, which the scenario alone cannot reproduce.
bool was_interrupted(recording_file& file, const time_plan& times) {
  query rows{file, "SELECT min(time) FROM event WHERE kind = 'stop'"};
  auto first = rows.first_integer();
  return first && !times.is_over(time_plan::nanoseconds{*first});
}

/// Whether the simulator can reproduce the run from its first event.
bool is_simulation(recording_file& file, const run_plan& plan) {
  // A fork of a real-clock run replays its first events in recorded order. The
  // nodes can follow that order, but the membership actor cannot.
  auto has_real_membership
    = plan.membership != nullptr && replay_prefix_length(file) > 0;
  // The simulator runs a little past the last event, so it would repeat the
  // crash of a plugin that ended the recording.
  return plan.scenario.clock == "virtual" && !ends_in_crash(file)
         && !has_real_membership && !was_interrupted(file, plan.training.times)
         && !last_gap(file) && failed_events_of(file).empty();
}

/// Checks that a run continues from its run snapshots as recorded. Comparing a
/// stored snapshot with a new one would not be enough: state that a protocol
/// fails to declare is missing from both.
class run_snapshot_check {
public:
  run_snapshot_check(recording_file& file, const run_plan& plan,
                     const run_settings& settings)
    : file_(file), plan_(plan), settings_(settings),
      is_simulated_(is_simulation(file, plan)),
      failed_(failed_events_of(file)) {}

  /// Checks the run snapshots, newest first, and adds the result to `report`.
  /// @param report the result of a replay from the start that has not diverged
  void add_to(replay_report& report) {
    auto until
      = report.first_skipped ? *report.first_skipped - 1 : file_.last();
    auto before = until;
    int64_t partial = 0;
    // Each snapshot has to reproduce only the events up to the next checked
    // one, so all snapshots together replay the run once.
    while (auto from = run_states_before(file_, before)) {
      before = from->position;
      if (std::ranges::contains(from->nodes, absent_node_state)) {
        ++partial;
        continue;
      }
      report.first = continue_from(*from, until);
      if (report.first) {
        report.faulty_snapshot = from->position;
        return;
      }
      ++report.snapshots;
      until = from->position;
    }
    if (partial > 0)
      report.remarks.push_back(fmt::format(
        "run snapshots not checked because a process was down: {}", partial));
  }

private:
  std::optional<divergence> continue_from(const run_snapshot& from,
                                          int64_t until) {
    try {
      return is_simulated_ && from.position > replay_prefix_length(file_)
               ? by_simulation(from, until)
               : in_recorded_order(from, until);
    } catch (const input_error& e) {
      throw error(
        fmt::format("{}: cannot restore the run snapshot after event {}: {}",
                    file_.path().string(), from.position, e.what()));
    }
  }

  /// Unlike `in_recorded_order`, this also checks the saved state of the clock,
  /// the network and the membership service.
  std::optional<divergence> by_simulation(const run_snapshot& from,
                                          int64_t until) {
    auto settings = settings_;
    settings.from = &from;
    resimulation replay{file_, plan_, settings, {.compare_until = until}};
    replay.run_until([&](const event_end&) {
      return replay.first_divergence() || replay.matched() == until;
    });
    return replay.first_divergence();
  }

  std::optional<divergence> in_recorded_order(const run_snapshot& from,
                                              int64_t until) {
    if (!inputs_)
      inputs_ = load_rerun_inputs(file_, plan_);
    rerun replay{plan_, settings_.threads, *inputs_, from};
    event_reader rows{file_, from.position + 1};
    for (event_row event; replay.position() < until && rows.next(event);) {
      throw_if_interrupted(settings_.interrupted);
      if (failed_.contains(event.sequence))
        event.wall = 0; // marks it as incomplete; see `is_incomplete`
      if (auto found = replay.handle(event))
        return found;
    }
    return std::nullopt;
  }

  recording_file& file_;
  const run_plan& plan_;
  const run_settings& settings_;
  bool is_simulated_;
  std::set<int64_t> failed_;
  std::optional<rerun_inputs> inputs_;
};

} // namespace

std::string replay_report::text() const {
  if (!first) {
    auto lines = fmt::format("{} events, all as recorded", events);
    if (skipped > 0)
      lines
        += fmt::format("; skipped {} that depend on missing events", skipped);
    for (const auto& remark : remarks)
      lines += "\n" + remark;
    return lines + "\n";
  }
  if (faulty_snapshot)
    return fmt::format(
      "{} events as recorded, but the run snapshot after event {} is "
      "incomplete: the restored run differs at {}\n"
      "if a protocol, optimizer or task keeps state of its own, declare it; "
      "'fork --from-start' needs no snapshot\n",
      events, *faulty_snapshot, first->text());
  auto result = fmt::format(
    "{} events as recorded, then {} at step {} differs (recorded, replayed):\n",
    events, event_text(first->recorded), first->recorded.node_step);
  for (const auto& difference : first->differences)
    result += fmt::format("  {}\n", difference);
  if (!has_model)
    result += "a launched program cannot be replayed if it uses the system's "
              "entropy, as secure aggregation does, or reads files that have "
              "changed; see the warnings in the run's summary.json\n";
  else if (!differing_tensor)
    result += "cannot identify the divergent tensor: the node has no later "
              "snapshot\n";
  else if (differing_tensor->tensor.empty())
    result += fmt::format(
      "the node matches the recording again in its snapshot at event {}\n",
      differing_tensor->sequence);
  else
    result += fmt::format(
      "in the node's snapshot at event {}, {} differs most, by up to {}\n",
      differing_tensor->sequence, differing_tensor->tensor,
      to_text(differing_tensor->largest));
  if (other_rounding)
    result += *other_rounding + "\n";
  return result;
}

replay_report check_replay(recording_file& file, const run_plan& plan,
                           const run_settings& settings,
                           std::optional<int64_t> resume_at) {
  if (resume_at && (*resume_at < 1 || *resume_at > file.last()))
    throw input_error(fmt::format("--resume-at {}: {} has events 1 to {}",
                                  *resume_at, file.path().string(),
                                  file.last()));
  if (file.meta("part"))
    throw input_error(
      fmt::format("{}: is one part of a recording; combine the parts with "
                  "'merge', and replay the result",
                  file.path().string()));
  if (auto reason = describe_nondeterminism(file))
    throw input_error(
      fmt::format("{}: cannot be verified: {}", file.path().string(), *reason));
  auto report = !resume_at && is_simulation(file, plan)
                  ? check_by_simulation(file, plan, settings)
                  : check_in_recorded_order(file, plan, settings, resume_at);
  report.has_model = plan.facts.has_model;
  if (!resume_at && !report.first)
    run_snapshot_check{file, plan, settings}.add_to(report);
  report.other_rounding = describe_other_rounding(file, 0);
  if (auto text = early_end_of(file); !text.empty())
    report.remarks.push_back(std::move(text));
  return report;
}

} // namespace caps
