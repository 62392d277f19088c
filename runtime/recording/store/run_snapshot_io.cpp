// Writes and reads the run snapshots of a recording, from which a run can
// resume. A run snapshot holds the state of the whole run after one event, its
// `position`. It is stored as several rows of the table `snapshot`: "run"
// (clock, links and messages in flight), "observed" (the metrics since the
// previous run snapshot), and one "node" row per node that has a state.

#include "runtime/recording/store/run_snapshot_io.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/store/latest_snapshot.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

std::optional<int64_t> last_stored_position(recording_file& file, int64_t event,
                                            int64_t after) {
  // A recording may end within a run snapshot, so look for its final row, which
  // belongs to the last node. In a damaged recording, `readable().snapshots` is
  // the id of the last intact row; otherwise it is INT64_MAX.
  query newest{file, "SELECT sequence FROM snapshot WHERE kind = ? AND node = "
                     "? AND sequence < ? AND sequence > ? AND id <= ? ORDER BY "
                     "sequence DESC LIMIT 1"};
  return newest.bind(run_state_kind::node)
    .bind(std::ssize(file.nodes()) - 1)
    .bind(event)
    .bind(after)
    .bind(file.readable().snapshots)
    .first_integer();
}

run_snapshot read_stored_states(recording_file& file, int64_t position) {
  run_snapshot result;
  result.position = position;
  // On the real clock, several snapshots may follow the same event. Take the
  // rows of the last one that is complete.
  query ids{file,
            "WITH last(id) AS (SELECT max(id) FROM snapshot WHERE sequence = "
            "?1 AND kind = 'node' AND node = ?2 AND id <= ?3) SELECT id FROM "
            "snapshot WHERE sequence = ?1 AND kind IN ('run', 'node') AND id "
            "BETWEEN (SELECT max(id) FROM snapshot WHERE sequence = ?1 AND "
            "kind = 'run' AND id < (SELECT id FROM last)) AND (SELECT id FROM "
            "last) ORDER BY id"};
  ids.bind(position)
    .bind(static_cast<int64_t>(file.nodes().size()) - 1)
    .bind(file.readable().snapshots);
  read_snapshot_rows(file, ids, result);
  return result;
}

} // namespace

void write_run_snapshot(recording_writer& to, const run_snapshot& snapshot,
                        int64_t left_out) {
  auto add = [&](int64_t position, size_t node, int64_t step, const char* kind,
                 std::string_view bytes) {
    to.add(recording_writer::snapshot_row{
      position, static_cast<node_id>(node), step, snapshot.number, kind,
      std::string{run_state_encoding}, std::as_bytes(std::span{bytes})});
  };
  constexpr auto none = static_cast<size_t>(no_node);
  // Only the head's own file in a multi-process run has snapshot numbers, from
  // 1, and "process" rows. Its `step` column holds the elapsed time. A merged
  // or single-process recording, on either clock, has the number 0. Its `step`
  // holds `left_out`: how many snapshots of single nodes were skipped so far,
  // to limit the file's size.
  add(snapshot.position, none,
      snapshot.number > 0 ? snapshot.elapsed : left_out, run_state_kind::run,
      snapshot.run);
  for (const auto& process : snapshot.processes)
    add(process.position, process.process, process.time,
        run_state_kind::process, process.run);
  for (const auto& bytes : snapshot.observed)
    add(snapshot.position, none, 0, run_state_kind::observed, bytes);
  for (size_t i = 0; i < snapshot.nodes.size(); ++i)
    if (!snapshot.nodes[i].empty())
      add(snapshot.position, i, 0, run_state_kind::node, snapshot.nodes[i]);
}

void read_snapshot_rows(recording_file& file, query& ids, run_snapshot& to) {
  auto state_of = [&](int64_t node) -> shared_bytes& {
    if (node < 0 || node >= std::ssize(file.nodes()))
      throw data_error(
        fmt::format("{}: corrupt: a run snapshot has the unknown node {}",
                    file.path().string(), node));
    to.nodes.resize(file.nodes().size());
    return to.nodes[static_cast<size_t>(node)];
  };
  while (ids.next()) {
    auto row = read_snapshot(file, ids.number(0));
    if (row.kind == run_state_kind::observed)
      to.observed.push_back(std::move(row.bytes));
    else if (row.kind == run_state_kind::run)
      to.run = std::move(row.bytes);
    else if (row.kind == run_state_kind::process)
      to.processes.push_back({static_cast<size_t>(row.node), row.sequence,
                              row.step, std::move(row.bytes)});
    else
      state_of(row.node) = std::move(row.bytes);
  }
}

std::optional<int64_t> last_run_snapshot_position(recording_file& file,
                                                  int64_t event) {
  query newest{file, "SELECT max(sequence) FROM snapshot WHERE kind IN (?, ?) "
                     "AND sequence < ?"};
  newest.bind(run_state_kind::run).bind(run_state_kind::reference).bind(event);
  return newest.first_integer();
}

std::optional<run_snapshot> run_states_before(recording_file& file,
                                              int64_t event, int64_t after) {
  // Beyond the recording's size budget, the latest run snapshot is kept in a
  // separate file. Use that unless it is older than the last stored one.
  auto stored = last_stored_position(file, event, after);
  auto result = read_latest_snapshot(file, event, stored ? *stored - 1 : after);
  if (!result && stored)
    result = read_stored_states(file, *stored);
  return result;
}

std::optional<run_snapshot> run_snapshot_before(recording_file& file,
                                                int64_t event, int64_t after) {
  auto result = run_states_before(file, event, after);
  if (!result)
    return std::nullopt;
  // The metrics history is spread over this and all earlier run snapshots.
  query observed{file, "SELECT id FROM snapshot WHERE kind = ? AND "
                       "sequence <= ? AND id <= ? ORDER BY id"};
  observed.bind(run_state_kind::observed)
    .bind(result->position)
    .bind(file.readable().snapshots);
  read_snapshot_rows(file, observed, *result);
  return result;
}

} // namespace caps
