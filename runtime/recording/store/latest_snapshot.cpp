// Keeps a run resumable after its run snapshots have outgrown the recording's
// budget. A run snapshot holds all state needed to resume. Beyond the size
// budget, only the latest one is kept, in the file "run.caps-snapshot". The
// recording gets a reference row with its digest, and its metrics history
// (`observed`).

#include "runtime/recording/store/latest_snapshot.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"
#include "runtime/engine/snapshots/snapshot_storage.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/state_upgrade.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <span>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace caps {

namespace {

/// The metadata key under which the snapshot file stores its digest.
constexpr auto snapshot_digest_key = "caps.digest";
/// Only in a file whose states were upgraded after their reference row was
/// written: the digest that they have now.
constexpr auto upgraded_digest_key = "caps.upgraded_digest";

/// The content of a reference row.
struct snapshot_reference {
  std::string digest;
  /// Total size of the states.
  size_t bytes = 0;

  NLOHMANN_DEFINE_TYPE_INTRUSIVE(snapshot_reference, digest, bytes)
};

snapshot_reference reference_to(const run_snapshot& snapshot) {
  snapshot_reference result;
  std::vector<uint64_t> digests;
  auto add = [&](std::string_view state) {
    digests.push_back(checksum(std::as_bytes(std::span{state})));
    result.bytes += state.size();
  };
  add(snapshot.run);
  for (const auto& process : snapshot.processes)
    add(process.run);
  for (const auto& state : snapshot.nodes)
    add(state);
  result.digest = checksum_text(checksum(std::as_bytes(std::span{digests})));
  return result;
}

snapshot_reference parse_reference(const std::string& row) {
  try {
    return nlohmann::json::parse(row).get<snapshot_reference>();
  } catch (const nlohmann::json::exception& e) {
    throw data_error(
      fmt::format("malformed run snapshot reference: {}", e.what()));
  }
}

/// Returns the newest reference row with this digest between two events.
std::optional<stored_snapshot> find_reference(recording_file& file,
                                              const std::string& digest,
                                              int64_t event, int64_t after) {
  query rows{file, "SELECT id FROM snapshot WHERE kind = ? AND sequence < ? "
                   "AND sequence > ? AND id <= ? ORDER BY id DESC"};
  rows.bind(run_state_kind::reference)
    .bind(event)
    .bind(after)
    .bind(file.readable().snapshots);
  while (rows.next())
    if (auto row = read_snapshot(file, rows.number(0));
        parse_reference(row.bytes).digest == digest)
      return row;
  return std::nullopt;
}

/// Calls `read`, which returns a part of the snapshot file `path`. Warns and
/// returns `nullopt` if the file is corrupt.
template <class F>
auto unless_corrupt(const std::string& path, F read)
  -> std::optional<decltype(read())> {
  try {
    return read();
  } catch (const error&) {
    print_diagnostic("warning: {}: corrupt; using an earlier run snapshot\n",
                     path);
    return std::nullopt;
  }
}

/// Makes the committed rows survive a power failure. SQLite syncs its
/// write-ahead log only at checkpoints.
void sync_committed_rows(const std::filesystem::path& recording) {
  auto log = recording.string() + "-wal";
  unique_fd handle{::open(log.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  if (handle && ::fsync(handle.get()) != 0)
    throw error(fmt::format("cannot sync {}", log));
}

} // namespace

void add_snapshot_reference(recording_writer& to, const run_snapshot& snapshot,
                            int64_t left_out) {
  for (const auto& bytes : snapshot.observed)
    to.add(recording_writer::snapshot_row{
      snapshot.position, no_node, 0, snapshot.number, run_state_kind::observed,
      std::string{run_state_encoding}, std::as_bytes(std::span{bytes})});
  auto text = nlohmann::json(reference_to(snapshot)).dump();
  // The `step` column holds `left_out`, the number of single-node snapshots
  // skipped so far. In the head's file of a multi-process run, whose snapshots
  // are numbered, it holds the elapsed time instead.
  to.add(recording_writer::snapshot_row{
    snapshot.position, no_node,
    snapshot.number > 0 ? snapshot.elapsed : left_out, snapshot.number,
    run_state_kind::reference, "json", std::as_bytes(std::span{text})});
}

void save_latest_snapshot(const std::filesystem::path& recording,
                          const run_snapshot& snapshot) {
  auto contents = to_tensor_file(snapshot);
  contents.metadata[snapshot_digest_key] = reference_to(snapshot).digest;
  sync_committed_rows(recording);
  write_safetensors(recording.string() + latest_snapshot_suffix, contents);
}

void carry_over_latest_snapshot(recording_file& original,
                                const run_snapshot& snapshot,
                                const std::filesystem::path& recording) {
  query last{original, "SELECT max(id) FROM snapshot WHERE kind = ? AND "
                       "sequence = ? AND id <= ?"};
  last.bind(run_state_kind::reference)
    .bind(snapshot.position)
    .bind(original.readable().snapshots);
  auto id = last.first_integer();
  if (!id)
    return;
  auto contents = to_tensor_file(snapshot);
  auto digest = parse_reference(read_snapshot(original, *id).bytes).digest;
  contents.metadata[snapshot_digest_key] = digest;
  if (auto own = reference_to(snapshot).digest; own != digest)
    contents.metadata[upgraded_digest_key] = own;
  write_safetensors(recording.string() + latest_snapshot_suffix, contents);
}

std::optional<run_snapshot> read_latest_snapshot(recording_file& file,
                                                 int64_t event, int64_t after) {
  auto path = file.path().string() + latest_snapshot_suffix;
  if (!std::filesystem::is_regular_file(path))
    return std::nullopt;
  // The header alone tells whether this is the requested snapshot. Check that
  // before reading the states, which can be large.
  auto header = unless_corrupt(
    path, [&] { return read_safetensors_header(path, checksums::required); });
  if (!header)
    return std::nullopt;
  auto digest = header->metadata[snapshot_digest_key];
  auto row = find_reference(file, digest, event, after);
  if (!row)
    return std::nullopt;
  return unless_corrupt(path, [&] {
    auto result = to_run_snapshot(
      upgrade_snapshot_file(read_safetensors(path, allocate_snapshot_bytes),
                            file.version()),
      path);
    if (header->metadata.contains(upgraded_digest_key))
      digest = header->metadata[upgraded_digest_key];
    if (result.nodes.size() != file.nodes().size()
        || reference_to(result).digest != digest)
      throw data_error("the states do not match their reference");
    auto upgrade = [version = file.version()](auto& state, const char* kind) {
      if (version < recording_version) // avoids a copy
        state = upgrade_state(std::string{state}, kind, version);
    };
    upgrade(result.run, run_state_kind::run);
    for (auto& process : result.processes)
      upgrade(process.run, run_state_kind::process);
    for (auto& state : result.nodes)
      upgrade(state, run_state_kind::node);
    // The digest covers only the states, so take the rest from the recording,
    // whose rows have checksums.
    result.position = row->sequence;
    result.number = row->position;
    result.elapsed = result.number > 0 ? row->step : 0;
    return result;
  });
}

size_t referenced_bytes(const std::string& row) {
  return parse_reference(row).bytes;
}

} // namespace caps
