// Merges the recording parts that a run's processes wrote into one recording.
// Each part numbers its events from 1 and uses its host's clock. The head,
// which coordinates the run, has the last part; it holds the metrics and the
// run snapshots, from which a run can resume.

#include "runtime/recording/merge/merge.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/merge/async_io.hpp"
#include "runtime/recording/merge/part_stream.hpp"
#include "runtime/recording/merge/snapshot_translation.hpp"
#include "runtime/recording/store/latest_snapshot.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// The size of the snapshots and payloads at which the merge commits a
/// transaction.
constexpr size_t merged_bytes_per_commit = size_t{8} << 20;

/// Implements `merge_recordings`. Events are merged first, because this assigns
/// the new event numbers to which all other tables refer. In the names below, a
/// "state" is a run snapshot, a "stream" reads the events of one part, and a
/// "cut" is the last event of one process that a run snapshot includes.
class merger {
public:
  merger(const std::vector<std::filesystem::path>& files,
         const std::filesystem::path& to)
    : streams_(open_part_streams(files, report_)),
      writer_(to, merged_metadata(streams_), recording_durability::disposable) {
    for (auto& input : streams_) {
      stream_by_process_[input.part->process] = &input;
      for (auto node : input.part->nodes)
        stream_by_node_[node] = &input;
    }
    if (streams_.back().part->is_head()) {
      head_ = &streams_.back();
      auto latest = read_latest_snapshot(head_->part->file);
      if (latest && latest->number == 0) // from before the run resumed
        latest_snapshot_ = std::exchange(latest, std::nullopt);
      states_ = find_head_snapshots(head_->part->file, std::move(latest));
    }
  }

  merge_report run() {
    report_missing_data();
    add_events();
    add_snapshots();
    add_states();
    add_payloads();
    add_notes();
    add_metrics();
    std::map<std::string, std::string> end;
    auto& head = *streams_.back().part;
    if (auto ended = head.file.meta("ended"); ended && head.is_head())
      end["ended"] = *ended;
    writer_.finish(end);
    return std::move(report_);
  }

  /// After `run`: the content of the merged recording's snapshot file.
  const std::optional<run_snapshot>& latest_snapshot() const noexcept {
    return latest_snapshot_;
  }

private:
  void report_missing_data() {
    std::set<size_t> present;
    for (const auto& stream : streams_) {
      auto& recording = *stream.part;
      present.insert(recording.process);
      report_.parts += recording.is_head() ? 0 : 1;
      if (auto count = recording.file.meta("snapshots_left_out"))
        report_.snapshots_left_out += std::strtoll(count->c_str(), nullptr, 10);
      if (!recording.ended)
        report_.remarks.push_back(
          fmt::format("{}: recording part is truncated after event {}",
                      recording.name(), recording.file.last()));
    }
    auto all = streams_.front().part->processes;
    for (size_t i = 0; i < all; ++i)
      if (!present.contains(i))
        report_.remarks.push_back(
          fmt::format("process {} of {}: recording part is missing", i, all));
    if (!present.contains(all))
      report_.remarks.emplace_back("the head process: recording part is "
                                   "missing, so the recording has no metrics");
  }

  // -- events -----------------------------------------------------------------

  /// Returns the stream under `key`, or null if there is none for the elapsed
  /// `time`. A process that lost its file along with its host starts a new
  /// file, which holds nothing from before the restart.
  template <class Key>
  part_stream* find_stream(const std::map<Key, part_stream*>& all, Key key,
                           int64_t time) const {
    auto found = all.find(key);
    if (found == all.end())
      return nullptr;
    auto late = late_starts_.find(found->second);
    return late != late_starts_.end() && time < late->second ? nullptr
                                                             : found->second;
  }

  /// Returns the part that holds an event of `node` before the elapsed `time`,
  /// or null if that part is missing. A negative event number refers to the
  /// time before the run resumed, whose events are in the head's part.
  part_stream* stream_of_event(node_id node, int64_t event, int64_t time) {
    return event < 0 ? head_ : find_stream(stream_by_node_, node, time);
  }

  /// Returns where a run snapshot cuts `stream`: the entry of its process, with
  /// the last event before the snapshot. Null if the process was down at that
  /// time, or was recording to another file.
  const run_snapshot::process_state*
  cut_of(const part_stream& stream, const run_snapshot& snapshot) const {
    auto process = stream.part->process;
    auto cut = std::ranges::lower_bound(snapshot.processes, process, {},
                                        &run_snapshot::process_state::process);
    auto has_cut
      = cut != snapshot.processes.end() && cut->process == process
        && find_stream(stream_by_process_, process, snapshot.elapsed);
    return has_cut ? &*cut : nullptr;
  }

  /// Returns the part that holds the cause of the next event of `stream`.
  part_stream* stream_of_cause(part_stream& stream) {
    const auto& event = *stream.next;
    if (&stream == head_)
      return head_;
    return stream_of_event(event.source == no_node ? event.destination
                                                   : event.source,
                           *event.cause, event.time - origin_);
  }

  /// Whether the cause of the next event of `stream` is already merged or is in
  /// no part.
  bool is_ready(part_stream& stream) {
    const auto& cause = stream.next->cause;
    if (!cause)
      return true;
    auto home = stream_of_cause(stream);
    auto is_recorded
      = home != nullptr && *cause >= 1 && *cause <= home->part->file.last();
    return !is_recorded || home->number_of(*cause);
  }

  /// Returns the run snapshot that the merge reaches next, or null.
  run_snapshot* next_state() {
    return states_passed_ < states_.size() ? &states_[states_passed_] : nullptr;
  }

  /// Whether the next event of `stream` precedes the next run snapshot. False
  /// for a process that is not part of that snapshot.
  bool precedes_state(const part_stream& stream) {
    auto state = next_state();
    if (!stream.next || state == nullptr)
      return stream.next.has_value();
    auto cut = cut_of(stream, *state);
    return cut != nullptr && stream.next->sequence <= cut->position;
  }

  bool has_events_before_state() {
    return std::ranges::any_of(
      streams_, [this](const part_stream& x) { return precedes_state(x); });
  }

  /// Returns the part with the next event to merge, or null if no event before
  /// the next run snapshot is ready. Run snapshots act as barriers: an event
  /// that follows a snapshot in its part also follows it in the output.
  part_stream* next_stream() {
    // The head has events only in a resumed run. They are the copy of the
    // earlier recording, so they come first.
    if (head_ != nullptr && head_->next)
      return head_;
    if (!has_events_before_state())
      return nullptr;
    part_stream* result = nullptr;
    for (auto& input : streams_) {
      // A process that was down during the next snapshot has no cut in it, so
      // only the times order its events relative to the snapshot.
      auto was_down = next_state() && cut_of(input, *next_state()) == nullptr;
      if (input.next && (was_down || precedes_state(input)) && is_ready(input)
          && (result == nullptr || input.next->time < result->next->time))
        result = &input;
    }
    return result;
  }

  /// Whether the parts hold all events before a run snapshot.
  bool has_events_of(const run_snapshot& snapshot) const {
    return streams_.size() == streams_.front().part->processes + 1
           && std::ranges::all_of(snapshot.processes, [&](const auto& cut) {
                auto home = find_stream(stream_by_process_, cut.process,
                                        snapshot.elapsed);
                return home != nullptr
                       && home->part->file.last() >= cut.position;
              });
  }

  /// Gives the next run snapshot its position in the merged recording. If an
  /// event before the snapshot depends on a later event, the snapshot is not a
  /// consistent cut. Its position then stays 0, and `add_states` skips it.
  void pass_state(async_writer& output) {
    auto& state = *next_state();
    if (!has_events_before_state()) {
      // Mark lost events, so that a replay knows that it cannot compute this
      // snapshot from the events before it.
      if (std::exchange(has_lost_part_, false) || !has_events_of(state)) {
        event_row gap;
        gap.time
          = std::max(state.elapsed, latest_.empty() ? 0 : latest_.back());
        gap.kind = event_kind::gap;
        gap.source = no_node;
        gap.destination = 0;
        append(std::move(gap), output);
      }
      if (std::ssize(times_) > last_state_position_)
        state.position = last_state_position_ = std::ssize(times_);
    }
    ++states_passed_;
  }

  /// Returns the time of the earliest event on the reference host's clock.
  int64_t origin() const {
    std::optional<int64_t> result;
    for (const auto& stream : streams_)
      if (stream.next)
        result
          = std::min(result.value_or(stream.next->time), stream.next->time);
    return result.value_or(0);
  }

  int64_t time_of(int64_t number) const {
    return times_[static_cast<size_t>(number - 1)];
  }

  /// Numbers and writes an event.
  int64_t append(event_row event, async_writer& output) {
    event.sequence = std::ssize(times_) + 1;
    latest_.push_back(
      std::max(event.time, times_.empty() ? 0 : latest_.back()));
    times_.push_back(event.time);
    if (event.kind == event_kind::start)
      starts_.try_emplace(event.destination, event.time);
    output.add(std::move(event));
    return std::ssize(times_);
  }

  void add_next_event(part_stream& from, async_writer& output) {
    auto event = *from.next;
    // Node behavior depends on event times, so out-of-order times are
    // preserved.
    event.time -= origin_;
    if (&from == head_)
      earlier_wall_ = std::max(earlier_wall_, event.wall);
    else if (!is_incomplete(event))
      event.wall += earlier_wall_ + from.created() - *wall_origin_;
    // The cause is a number in the sender's file, and must be translated.
    if (event.cause) {
      auto home = stream_of_cause(from);
      has_lost_part_ |= home == nullptr;
      event.cause = home != nullptr ? home->number_of(std::abs(*event.cause))
                                    : std::nullopt;
      event.sent.reset();
      if (event.cause)
        event.sent = time_of(*event.cause);
      else
        ++lost_causes_;
    }
    from.merged.push_back(append(std::move(event), output));
    from.advance();
  }

  /// Whether the cause of the next event of `stream` was lost in the crash of a
  /// plugin. No replay could pass that event, so the recording ends before it.
  bool depends_on_crash(part_stream& stream) {
    auto home = stream.next->cause ? stream_of_cause(stream) : nullptr;
    return home != nullptr && home->has_crashed
           && *stream.next->cause > home->part->file.last();
  }

  void skip_remaining_events() {
    for (auto& input : streams_)
      while (input.next)
        input.advance();
    states_passed_ = states_.size();
  }

  void add_events() {
    auto is_resumed = streams_.front().part->file.meta("resumed").has_value();
    for (auto& input : streams_) {
      input.start();
      if (input.next && !wall_origin_)
        wall_origin_ = input.created();
    }
    // The parts of a resumed run already hold elapsed times.
    origin_ = is_resumed ? 0 : origin();
    for (const auto& stream : streams_)
      if (stream.part->file.meta("late"))
        late_starts_[&stream]
          = stream.next ? stream.next->time - origin_ : INT64_MAX;
    async_writer output{writer_};
    // A k-way merge by time. Clock alignment is inexact, so an event also waits
    // until its cause has been merged.
    for (;;) {
      auto from = next_stream();
      if (from != nullptr && depends_on_crash(*from))
        skip_remaining_events();
      else if (from != nullptr)
        add_next_event(*from, output);
      else if (next_state() != nullptr)
        pass_state(output);
      else
        break;
    }
    if (has_events_before_state())
      throw data_error(
        "inconsistent parts: their events have a cyclic dependency");
    output.finish();
    report_.events = std::ssize(times_);
    if (lost_causes_ > 0)
      report_.remarks.push_back(fmt::format(
        "{} messages were sent by events that are missing from the parts; "
        "if you copied a part, include its -wal, -last0 and -last1 files",
        lost_causes_));
  }

  // -- snapshots and payloads -------------------------------------------------

  /// Returns the selected rows of all parts as (merged event number, file, row
  /// id), sorted by event.
  std::vector<std::tuple<int64_t, recording_file*, int64_t>>
  rows_by_event(const char* select) {
    std::vector<std::tuple<int64_t, recording_file*, int64_t>> result;
    for (auto& input : streams_) {
      auto& file = input.part->file;
      query rows{file, select};
      while (rows.next())
        if (auto number = input.number_of(rows.number(1)))
          result.emplace_back(*number, &file, rows.number(0));
    }
    std::ranges::stable_sort(result, {},
                             [](const auto& x) { return std::get<0>(x); });
    return result;
  }

  void commit_if_large() {
    if (writer_.uncommitted_bytes() > merged_bytes_per_commit)
      writer_.commit();
  }

  void add_snapshots() {
    // In the rows of a run snapshot, `epoch` holds the head's number for it.
    // Those from before the run resumed have 0. They need no translation, so
    // they are copied along with the node snapshots.
    auto rows
      = rows_by_event("SELECT id, sequence FROM snapshot WHERE kind IN "
                      "('parameters', 'buffers') OR epoch = 0 ORDER BY id");
    for (auto [number, file, id] : rows) {
      auto snapshot = read_snapshot(*file, id);
      writer_.add(recording_writer::snapshot_row{
        number, static_cast<node_id>(snapshot.node), snapshot.step,
        snapshot.position, snapshot.kind, snapshot.content,
        std::as_bytes(std::span{snapshot.bytes})});
      commit_if_large();
    }
  }

  /// Returns the mapping for a process's share of a run snapshot at time `now`.
  part_mapping mapping_of(const run_snapshot& snapshot,
                          const run_snapshot::process_state& cut, int64_t now) {
    auto find = [this, &snapshot](node_id node, int64_t event) {
      auto home = stream_of_event(node, event, snapshot.elapsed);
      auto number
        = home != nullptr ? home->number_of(std::abs(event)) : std::nullopt;
      return number ? part_mapping::place{*number, time_of(*number)}
                    : part_mapping::place{};
    };
    auto home = find_stream(stream_by_process_, cut.process, snapshot.elapsed);
    // If the process has no events, take its time in the snapshot to be `now`.
    if (home == nullptr || home->merged.empty())
      return {[shift = now - cut.time](int64_t time) { return time + shift; },
              find};
    return {[this, &clock = home->clock](int64_t time) {
              return clock.corrected(time) - origin_;
            },
            find};
  }

  void add_states() {
    int64_t before = 0;
    for (const auto& snapshot : states_) {
      if (snapshot.position == 0)
        continue;
      auto now = latest_.begin()[snapshot.position - 1];
      std::map<size_t, part_mapping> mappings;
      for (const auto& cut : snapshot.processes)
        mappings[cut.process] = mapping_of(snapshot, cut, now);
      run_snapshot state;
      try {
        state = translate_snapshot(snapshot, head_->part->file, mappings, now,
                                   before);
      } catch (const std::exception& e) {
        report_.remarks.push_back(fmt::format("skipped run snapshot {}: {}",
                                              snapshot.number, e.what()));
        continue;
      }
      before = snapshot.number;
      if (!snapshot.run.empty()) { // from the snapshot file
        add_snapshot_reference(writer_, state, report_.snapshots_left_out);
        latest_snapshot_ = std::move(state);
      } else {
        write_run_snapshot(writer_, state, report_.snapshots_left_out);
      }
      writer_.commit();
    }
  }

  void add_payloads() {
    auto rows = rows_by_event("SELECT sequence, sequence FROM payload");
    for (auto [number, file, sequence] : rows) {
      query row{*file, "SELECT node, bytes FROM payload WHERE sequence = ?"};
      if (!row.bind(sequence).next())
        continue;
      auto bytes = row.text(1);
      writer_.add_payload(number, row.node(0), std::as_bytes(std::span{bytes}));
      commit_if_large();
    }
  }

  // -- notes and metrics ------------------------------------------------------

  /// Returns the number of events up to `time`, measured from the first event
  /// of `node`.
  int64_t events_until(node_id node, int64_t time) const {
    auto start = starts_.find(node);
    auto run_time = time + (start != starts_.end() ? start->second : 0);
    return std::ranges::upper_bound(latest_, run_time) - latest_.begin();
  }

  void add_notes() {
    std::vector<note_row> result;
    std::set<std::pair<node_id, std::string>> seen_notes;
    for (auto& input : streams_) { // the head comes last
      query rows{input.part->file,
                 "SELECT sequence, time, node, kind, text FROM note "
                 "ORDER BY id"};
      while (rows.next()) {
        note_row note{0, rows.number(1), rows.node(2),
                      rows.text(3) == "failure", rows.text(4)};
        // The head's part duplicates most notes.
        if (!seen_notes.insert({note.node, note.text}).second
            && input.part->is_head())
          continue;
        if (auto number = input.number_of(rows.number(0))) {
          note.sequence = *number;
          note.time = time_of(*number);
        } else {
          note.sequence = events_until(note.node, note.time);
        }
        result.push_back(std::move(note));
      }
    }
    std::ranges::stable_sort(result, {}, &note_row::sequence);
    for (const auto& row : result)
      writer_.add(row);
    writer_.commit();
  }

  /// Returns, for each evaluation (by position, such as its epoch), the event
  /// at which the last peer finished it. All metrics of the evaluation are
  /// attached to that event. Empty unless all nodes are peers.
  std::map<int64_t, int64_t> last_events_by_position() {
    std::map<int64_t, int64_t> result;
    auto& head = streams_.back().part->file;
    if (std::ranges::any_of(head.nodes(), [](const recorded_node& member) {
          return member.role != "peer";
        }))
      return result;
    query rows{head,
               "SELECT epoch, node, max(time) FROM metric WHERE epoch > 0 "
               "AND step IS NOT NULL AND node >= 0 GROUP BY epoch, node"};
    while (rows.next()) {
      auto node = rows.node(1);
      auto& last = result[rows.number(0)];
      last = std::max(last, events_until(node, rows.number(2)));
    }
    return result;
  }

  void add_metrics() {
    std::vector<recorded_metric> result;
    auto ends = last_events_by_position();
    for (auto& input : streams_) {
      query rows{input.part->file, "SELECT sequence, time, node, epoch, step, "
                                   "name, value FROM metric ORDER BY id"};
      while (rows.next()) {
        auto metric = metric_of(rows);
        auto end = ends.find(metric.position.value_or(0));
        metric.sequence
          = end != ends.end()
              ? end->second
              : events_until(static_cast<node_id>(metric.node), metric.time);
        result.push_back(std::move(metric));
      }
    }
    std::ranges::stable_sort(result, {}, &recorded_metric::sequence);
    for (const auto& row : result)
      writer_.add(row);
    writer_.commit();
  }

  merge_report report_;
  part_stream_list streams_;
  recording_writer writer_;
  /// The part that holds each node's events.
  std::map<node_id, part_stream*> stream_by_node_;
  /// The elapsed time at the first event of each part that a later incarnation
  /// of its process has created.
  std::map<const part_stream*, int64_t> late_starts_;
  std::map<size_t, part_stream*> stream_by_process_;
  /// Null if the head's part is missing.
  part_stream* head_ = nullptr;
  std::vector<run_snapshot> states_;
  std::optional<run_snapshot> latest_snapshot_;
  int64_t last_state_position_ = 0;
  int64_t lost_causes_ = 0;
  /// Whether an event since the last run snapshot has its cause in no part.
  bool has_lost_part_ = false;
  /// Wall time of the last event from before the run resumed.
  int64_t earlier_wall_ = 0;
  /// The origin of `wall` in the first part with events.
  std::optional<int64_t> wall_origin_;
  /// Number of run snapshots that the merge has passed.
  size_t states_passed_ = 0;
  /// The value of `origin()` before merging began.
  int64_t origin_ = 0;
  /// The times of the merged events and their running maximum, indexed by
  /// sequence number - 1.
  std::vector<int64_t> times_, latest_;
  /// Time of each node's first event.
  std::map<node_id, int64_t> starts_;
};

} // namespace

merge_report merge_recordings(const std::vector<std::filesystem::path>& parts,
                              const std::filesystem::path& to) {
  for (const auto& part : parts) {
    std::error_code unknown;
    if (std::filesystem::equivalent(part, to, unknown))
      throw input_error(fmt::format("{}: the output would overwrite an input "
                                    "part; choose another output file",
                                    to.string()));
  }
  // Write to a temporary file, so that a failed merge leaves `to` unchanged.
  auto temporary_path = to;
  temporary_path += ".unfinished";
  std::error_code unknown;
  merge_report result;
  try {
    merger merge{parts, temporary_path};
    result = merge.run();
    if (const auto& latest = merge.latest_snapshot())
      save_latest_snapshot(to, *latest);
    pinned_directory folder{to.parent_path()};
    auto target = folder / to.filename();
    // SQLite must not apply the side files of a replaced recording to the new
    // one.
    for (auto ending : {"-wal", "-shm", "-journal"})
      std::filesystem::remove(target.string() + ending, unknown);
    std::filesystem::rename(folder / temporary_path.filename(), target);
  } catch (...) {
    pinned_directory folder{to.parent_path()};
    std::filesystem::remove(folder / temporary_path.filename(), unknown);
    throw;
  }
  result.bytes = std::filesystem::file_size(to, unknown);
  return result;
}

} // namespace caps
