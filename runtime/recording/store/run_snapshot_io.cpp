#include "runtime/recording/store/run_snapshot_io.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"

namespace caps {

void write_run_snapshot(recording_writer& to, const run_snapshot& x,
                        int64_t left_out) {
  auto add = [&](int64_t position, size_t node, int64_t step, const char* kind,
                 const std::string& bytes) {
    to.add(recording_writer::snapshot_row{
      position, static_cast<node_id>(node), step, x.number, kind,
      std::string{run_state_encoding}, std::as_bytes(std::span{bytes})});
  };
  constexpr auto none = static_cast<size_t>(no_node);
  add(x.position, none, x.number > 0 ? x.elapsed : left_out,
      run_state_kind::run, x.run);
  for (const auto& y : x.processes)
    add(y.position, y.process, y.time, run_state_kind::process, y.run);
  for (const auto& bytes : x.observed)
    add(x.position, none, 0, run_state_kind::observed, bytes);
  for (size_t i = 0; i < x.nodes.size(); ++i)
    add(x.position, i, 0, run_state_kind::node, x.nodes[i]);
}

std::optional<run_snapshot> run_snapshot_before(recording_file& file,
                                                int64_t event, int64_t after) {
  if (file.meta("state_format") != run_state_format)
    return std::nullopt;
  // A recording may end within a run snapshot, so look for its final row, which
  // belongs to the last node.
  query newest{file, "SELECT sequence FROM snapshot WHERE kind = ? AND node = "
                     "? AND sequence < ? AND sequence > ? AND id <= ? ORDER BY "
                     "sequence DESC LIMIT 1"};
  newest.bind(run_state_kind::node)
    .bind(static_cast<int64_t>(file.nodes().size()) - 1)
    .bind(event)
    .bind(after)
    .bind(file.readable().snapshots);
  if (!newest.next())
    return std::nullopt;
  run_snapshot result;
  result.position = newest.integer(0).value_or(0);
  auto bytes = [&](query& row) {
    return read_snapshot(file, row.integer(0).value_or(0)).bytes;
  };
  query parts{file, "SELECT id, kind FROM snapshot WHERE sequence = ? AND "
                    "kind IN ('run', 'node') ORDER BY id"};
  parts.bind(result.position);
  while (parts.next())
    if (parts.text(1) == run_state_kind::run)
      result.run = bytes(parts);
    else
      result.nodes.push_back(bytes(parts));
  query observed{file, "SELECT id FROM snapshot WHERE kind = ? AND "
                       "sequence <= ? ORDER BY id"};
  observed.bind(run_state_kind::observed).bind(result.position);
  while (observed.next())
    result.observed.push_back(bytes(observed));
  return result;
}

} // namespace caps
