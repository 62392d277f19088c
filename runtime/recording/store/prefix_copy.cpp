// Copies the beginning of a recording, with which a fork or a resumed run
// starts its own recording. `readable()` excludes the rows after the damage in
// a corrupt original. The copy calls `pause` now and then, so that the caller
// can commit.

#include "runtime/recording/store/prefix_copy.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/latest_snapshot.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

namespace caps {

namespace {

/// The amount of data, in bytes and in events, after which the copy lets the
/// caller commit.
constexpr size_t copied_bytes_per_commit = size_t{8} << 20;
constexpr int64_t copied_events_per_commit = 100'000;

std::span<const std::byte> bytes_of(const std::string& x) {
  return std::as_bytes(std::span{x});
}

void copy_metrics(recording_file& original, int64_t last,
                  recording_writer& copy) {
  query rows{original,
             "SELECT sequence, time, node, epoch, step, name, value "
             "FROM metric WHERE sequence <= ? AND id <= ? ORDER BY id"};
  rows.bind(last).bind(original.readable().metrics);
  while (rows.next())
    copy.add(metric_of(rows));
}

void copy_notes(recording_file& original, int64_t last,
                recording_writer& copy) {
  query rows{original, "SELECT sequence, time, node, kind, text FROM note "
                       "WHERE sequence <= ? AND id <= ? ORDER BY id"};
  rows.bind(last).bind(original.readable().notes);
  while (rows.next())
    copy.add(note_row{rows.number(0), rows.number(1), rows.node(2),
                      rows.text(3) == "failure", rows.text(4)});
}

} // namespace

copied_prefix copy_recording_prefix(recording_file& original, int64_t last,
                                    recording_writer& copy,
                                    const std::function<void()>& pause) {
  copied_prefix result;
  event_reader events{original};
  while (result.last.sequence < last && events.next(result.last)) {
    copy.add(result.last);
    result.message_bytes += static_cast<size_t>(result.last.bytes);
    if (result.last.sequence % copied_events_per_commit == 0)
      pause();
  }
  copy_metrics(original, last, copy);
  copy_notes(original, last, copy);
  // While copying the snapshots, recover the counters that the recorder needs
  // to continue with the same budget. Safetensors rows with the same event
  // number form one run snapshot, the state of the whole run; a reference row
  // stands for one that is in a separate file. The `step` column of its "run"
  // or reference row counts the skipped snapshots of single nodes.
  int64_t newest_state = 0;
  query snapshots{original,
                  "SELECT id FROM snapshot WHERE sequence <= ? AND id <= ? "
                  "ORDER BY id"};
  snapshots.bind(last).bind(original.readable().snapshots);
  while (snapshots.next()) {
    auto snapshot = read_snapshot(original, snapshots.number(0));
    auto node = static_cast<node_id>(snapshot.node);
    copy.add(recording_writer::snapshot_row{
      snapshot.sequence, node, snapshot.step, snapshot.position, snapshot.kind,
      snapshot.content, bytes_of(snapshot.bytes)});
    auto is_reference = snapshot.kind == run_state_kind::reference;
    result.has_reference |= is_reference;
    if (is_reference || snapshot.content == run_state_encoding) {
      auto size = is_reference ? referenced_bytes(snapshot.bytes)
                               : snapshot.bytes.size();
      result.state_bytes += size;
      if (newest_state != snapshot.sequence)
        result.last_state_bytes = 0;
      if (is_reference || snapshot.kind == run_state_kind::run)
        result.snapshots_left_out = snapshot.step;
      newest_state = snapshot.sequence;
      result.last_state_bytes += size;
    } else {
      result.last_steps[node] = snapshot.step;
    }
    if (copy.uncommitted_bytes() > copied_bytes_per_commit)
      pause();
  }
  query payloads{original, "SELECT sequence, node, bytes FROM payload WHERE "
                           "sequence <= ? ORDER BY sequence"};
  payloads.bind(last);
  while (payloads.next()) {
    auto bytes = payloads.text(2);
    copy.add_payload(payloads.number(0), payloads.node(1), bytes_of(bytes));
    if (copy.uncommitted_bytes() > copied_bytes_per_commit)
      pause();
  }
  pause();
  return result;
}

} // namespace caps
