#include "runtime/recording/merge/merge.hpp"

#include "models/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/merge/async_io.hpp"
#include "runtime/recording/merge/shard_stream.hpp"
#include "runtime/recording/merge/sharded_snapshot.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// Commit interval.
constexpr size_t merged_bytes_per_commit = size_t{8} << 20;

/// Performs a single merge.
class merger {
public:
  merger(const std::vector<std::filesystem::path>& files,
         const std::filesystem::path& to)
    : shards_(open_shard_streams(files, report_.clocks)),
      writer_(to, merged_metadata(shards_), recording_durability::disposable) {
    std::vector<recording_shard*> all;
    for (auto& x : shards_) {
      all.push_back(x.part.get());
      for (auto node : x.part->nodes)
        shard_by_node_[node] = &x;
    }
    states_ = find_sharded_snapshots(all);
  }

  merge_report run() {
    report_missing_data();
    add_events();
    add_snapshots();
    add_states();
    add_payloads();
    add_notes();
    add_metrics();
    std::map<std::string, std::string> end{
      {"events", std::to_string(writer_.events())},
      {"chain", std::to_string(signed_bits(writer_.last_chain()))}};
    auto& head = *shards_.back().part;
    if (auto ended = head.file.meta("ended"); ended && head.is_head())
      end["ended"] = *ended;
    writer_.finish(end);
    return std::move(report_);
  }

private:
  void report_missing_data() {
    std::set<size_t> there;
    for (const auto& stream : shards_) {
      auto& x = *stream.part;
      there.insert(x.process);
      report_.parts += x.is_head() ? 0 : 1;
      if (auto count = x.file.meta("snapshots_left_out"))
        report_.snapshots_left_out += std::strtoll(count->c_str(), nullptr, 10);
      if (!x.ended)
        report_.remarks.push_back(fmt::format(
          "{}: shard is truncated after event {}", x.name(), x.file.last()));
    }
    auto all = shards_.front().part->processes;
    for (size_t i = 0; i < all; ++i)
      if (!there.contains(i))
        report_.remarks.push_back(
          fmt::format("process {} of {}: shard is missing", i, all));
    if (!there.contains(all))
      report_.remarks.emplace_back(
        "the head process: shard is missing, so the recording has no metrics");
  }

  // -- events -----------------------------------------------------------------

  /// Returns the shard that holds the cause of the next event of `own`, or null
  /// if that shard is missing.
  shard_stream* shard_of_cause(shard_stream& own) {
    const auto& x = *own.next;
    if (x.source == no_node || x.source == x.destination)
      return &own;
    auto home = shard_by_node_.find(x.source);
    return home != shard_by_node_.end() ? home->second : nullptr;
  }

  /// Whether the cause of the next event of `own` is already merged or is in no
  /// shard.
  bool is_ready(shard_stream& own) {
    const auto& cause = own.next->cause;
    if (!cause)
      return true;
    auto home = shard_of_cause(own);
    auto comes
      = home != nullptr && *cause >= 1 && *cause <= home->part->file.last();
    return !comes || home->number_of(*cause);
  }

  /// Returns the shard with the next event to merge, or null at the end. Run
  /// snapshots act as barriers: an event that follows a snapshot in its shard
  /// also follows it in the output.
  shard_stream* next_shard() {
    for (;;) {
      shard_stream* result = nullptr;
      bool some_wait = false;
      bool at_state = false;
      size_t place = 0;
      for (auto& x : shards_) {
        auto last = states_passed_ < states_.size()
                      ? states_[states_passed_].last[place]
                      : std::numeric_limits<int64_t>::max();
        ++place;
        if (!x.next)
          continue;
        if (x.next->sequence > last)
          at_state = true;
        else if (!is_ready(x))
          some_wait = true;
        else if (result == nullptr || x.next->time < result->next->time)
          result = &x;
      }
      if (result != nullptr || (!at_state && !some_wait))
        return result;
      if (!at_state)
        throw data_error(
          "inconsistent shards: their events have a cyclic dependency");
      // Drop a snapshot that is not a consistent cut.
      if (!some_wait)
        states_[states_passed_].position = std::ssize(times_);
      ++states_passed_;
    }
  }

  /// Returns the time of the earliest event on the reference host's clock.
  int64_t origin() const {
    std::optional<int64_t> result;
    for (const auto& x : shards_)
      if (x.next)
        result = std::min(result.value_or(x.next->time), x.next->time);
    return result.value_or(0);
  }

  int64_t time_of(int64_t number) const {
    return times_[static_cast<size_t>(number - 1)];
  }

  void add_events() {
    for (auto& x : shards_)
      x.begin();
    origin_ = origin();
    auto created = shards_.front().created();
    int64_t lost_causes = 0;
    async_writer whole{writer_};
    while (auto from = next_shard()) {
      auto x = *from->next;
      // Node behavior depends on event times, so out-of-order times are
      // preserved.
      x.time -= origin_;
      if (!is_incomplete(x))
        x.wall += from->created() - created;
      if (x.cause) {
        auto home = shard_of_cause(*from);
        x.cause = home != nullptr ? home->number_of(*x.cause) : std::nullopt;
        x.sent.reset();
        if (x.cause)
          x.sent = time_of(*x.cause);
        else
          ++lost_causes;
      }
      x.sequence = std::ssize(times_) + 1;
      latest_.push_back(std::max(x.time, times_.empty() ? 0 : latest_.back()));
      times_.push_back(x.time);
      from->merged.push_back(x.sequence);
      starts_.try_emplace(x.destination, x.time);
      whole.add(std::move(x));
      from->advance();
    }
    whole.finish();
    report_.events = std::ssize(times_);
    if (lost_causes > 0)
      report_.remarks.push_back(fmt::format(
        "{} messages were sent by events that are missing from the shards",
        lost_causes));
  }

  // -- snapshots and payloads -------------------------------------------------

  /// Returns the selected rows of all shards as (merged event number, file, row
  /// id), sorted by event.
  std::vector<std::tuple<int64_t, recording_file*, int64_t>>
  rows_by_event(const char* select) {
    std::vector<std::tuple<int64_t, recording_file*, int64_t>> result;
    for (auto& x : shards_) {
      auto& file = x.part->file;
      query rows{file, select};
      while (rows.next())
        if (auto number = x.number_of(rows.integer(1).value_or(0)))
          result.emplace_back(*number, &file, rows.integer(0).value_or(0));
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
    auto rows = rows_by_event("SELECT id, sequence FROM snapshot WHERE kind IN "
                              "('parameters', 'buffers') ORDER BY id");
    for (auto [number, file, id] : rows) {
      auto x = read_snapshot(*file, id);
      writer_.add(recording_writer::snapshot_row{
        number, static_cast<node_id>(x.node), x.step, x.position, x.kind,
        x.content, std::as_bytes(std::span{x.bytes})});
      commit_if_large();
    }
  }

  void add_states() {
    std::vector<recording_shard*> all;
    std::vector<shard_mapping> counts;
    for (auto& x : shards_) {
      all.push_back(x.part.get());
      counts.push_back(
        {[&](int64_t time) { return x.clock.corrected(time) - origin_; },
         [this](node_id node, int64_t event) {
           auto home = shard_by_node_.find(node);
           auto number = home != shard_by_node_.end()
                           ? home->second->number_of(event)
                           : std::nullopt;
           return number ? shard_mapping::place{*number, time_of(*number)}
                         : shard_mapping::place{};
         }});
    }
    int64_t before = 0;
    for (const auto& x : states_) {
      if (x.position == 0)
        continue;
      auto state = assemble_snapshot(x, all, counts,
                                     latest_.begin()[x.position - 1], before);
      before = x.number;
      write_run_snapshot(writer_, state, report_.snapshots_left_out);
      writer_.commit();
    }
  }

  void add_payloads() {
    auto rows = rows_by_event("SELECT sequence, sequence FROM payload");
    for (auto [number, file, sequence] : rows) {
      query row{*file, "SELECT node, bytes FROM payload WHERE sequence = "
                       "?"};
      row.bind(sequence);
      if (!row.next())
        continue;
      auto bytes = row.bytes(1);
      writer_.add_payload(
        number, static_cast<node_id>(row.integer(0).value_or(no_node)),
        std::as_bytes(std::span{bytes}));
      commit_if_large();
    }
  }

  // -- notes and metrics ------------------------------------------------------

  /// Returns the number of events up to `time`, measured from the first event
  /// of `node`.
  int64_t events_until(node_id node, int64_t time) const {
    auto start = starts_.find(node);
    auto all = time + (start != starts_.end() ? start->second : 0);
    return std::ranges::upper_bound(latest_, all) - latest_.begin();
  }

  void add_notes() {
    std::vector<note_row> result;
    std::set<std::pair<node_id, std::string>> seen_notes;
    for (auto& x : shards_) { // the head comes last
      query rows{x.part->file,
                 "SELECT sequence, time, node, kind, text FROM note "
                 "ORDER BY id"};
      while (rows.next()) {
        note_row y{0, rows.integer(1).value_or(0),
                   static_cast<node_id>(rows.integer(2).value_or(no_node)),
                   rows.text(3) == "failure", rows.text(4)};
        // The head's shard duplicates most notes.
        if (!seen_notes.insert({y.node, y.text}).second && x.part->is_head())
          continue;
        if (auto number = x.number_of(rows.integer(0).value_or(0))) {
          y.sequence = *number;
          y.time = time_of(*number);
        } else {
          y.sequence = events_until(y.node, y.time);
        }
        result.push_back(std::move(y));
      }
    }
    std::ranges::stable_sort(result, {}, &note_row::sequence);
    for (const auto& x : result)
      writer_.add(x);
    writer_.commit();
  }

  /// Returns, for each evaluation, the event at which the last peer finished
  /// it. The position's metrics are not reported earlier.
  std::map<int64_t, int64_t> last_events_by_position() {
    std::map<int64_t, int64_t> result;
    auto& head = shards_.back().part->file;
    if (std::ranges::any_of(head.nodes(), [](const recorded_node& x) {
          return x.role != "peer";
        }))
      return result;
    query rows{head,
               "SELECT epoch, node, max(time) FROM metric WHERE epoch > 0 "
               "AND step IS NOT NULL AND node >= 0 GROUP BY epoch, node"};
    while (rows.next()) {
      auto node = static_cast<node_id>(rows.integer(1).value_or(no_node));
      auto& last = result[rows.integer(0).value_or(0)];
      last = std::max(last, events_until(node, rows.integer(2).value_or(0)));
    }
    return result;
  }

  void add_metrics() {
    std::vector<metric_row> result;
    auto ends = last_events_by_position();
    for (auto& x : shards_) {
      query rows{x.part->file,
                 "SELECT time, node, epoch, step, name, value FROM "
                 "metric ORDER BY id"};
      while (rows.next()) {
        metric_row y{0,
                     rows.integer(0).value_or(0),
                     static_cast<node_id>(rows.integer(1).value_or(no_node)),
                     rows.integer(2),
                     rows.integer(3),
                     rows.text(4),
                     rows.real(5)};
        auto end = ends.find(y.position.value_or(0));
        y.sequence
          = end != ends.end() ? end->second : events_until(y.node, y.time);
        result.push_back(std::move(y));
      }
    }
    std::ranges::stable_sort(result, {}, &metric_row::sequence);
    for (const auto& x : result)
      writer_.add(x);
    writer_.commit();
  }

  merge_report report_;
  shard_stream_list shards_;
  recording_writer writer_;
  /// The shard that holds each node's events.
  std::map<node_id, shard_stream*> shard_by_node_;
  std::vector<sharded_snapshot> states_;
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
  for (const auto& x : parts) {
    std::error_code unknown;
    if (std::filesystem::equivalent(x, to, unknown))
      throw input_error(fmt::format("{}: the output would overwrite an input "
                                    "shard; choose another output file",
                                    to.string()));
  }
  auto temporary_path = to;
  temporary_path += ".unfinished";
  std::error_code unknown;
  merge_report result;
  try {
    result = merger{parts, temporary_path}.run();
    for (auto ending : {"-wal", "-shm"})
      std::filesystem::remove(to.string() + ending, unknown);
    std::filesystem::rename(temporary_path, to);
  } catch (...) {
    std::filesystem::remove(temporary_path, unknown);
    throw;
  }
  result.bytes = std::filesystem::file_size(to, unknown);
  return result;
}

} // namespace caps
