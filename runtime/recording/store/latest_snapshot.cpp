#include "runtime/recording/store/latest_snapshot.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <fstream>
#include <numeric>
#include <span>
#include <tuple>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace caps {

namespace {

/// The content of a reference row.
struct snapshot_reference {
  std::string digest;
  /// In the order of `states_in_file_order`.
  std::vector<size_t> sizes;
  /// Index, position and time of each `run_snapshot::process_state`.
  std::vector<std::tuple<size_t, int64_t, int64_t>> processes;

  NLOHMANN_DEFINE_TYPE_INTRUSIVE(snapshot_reference, digest, sizes, processes)
};

template <class Snapshot>
auto states_in_file_order(Snapshot& x) {
  std::vector result{&x.run};
  for (auto& process : x.processes)
    result.push_back(&process.run);
  for (auto& state : x.nodes)
    result.push_back(&state);
  return result;
}

std::string digest_of_states(const run_snapshot& x) {
  std::vector<uint64_t> all;
  for (const auto* state : states_in_file_order(x))
    all.push_back(checksum(std::as_bytes(std::span{*state})));
  return checksum_text(checksum(std::as_bytes(std::span{all})));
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
    if (auto row = read_snapshot(file, rows.integer(0).value_or(0));
        parse_reference(row.bytes).digest == digest)
      return row;
  return std::nullopt;
}

/// Reads the states that `row` describes. Returns `nullopt` if they differ.
/// @param size of the file, which bounds allocations
std::optional<run_snapshot> read_referenced_states(std::istream& in,
                                                   size_t size,
                                                   const stored_snapshot& row,
                                                   size_t nodes) {
  auto reference = parse_reference(row.bytes);
  run_snapshot result;
  result.position = row.sequence;
  result.number = row.position;
  result.elapsed = result.number > 0 ? row.step : 0;
  for (auto [process, position, time] : reference.processes)
    result.processes.push_back({process, position, time, {}});
  result.nodes.resize(nodes);
  auto states = states_in_file_order(result);
  if (states.size() != reference.sizes.size())
    return std::nullopt;
  for (size_t i = 0; i < states.size(); ++i) {
    if (reference.sizes[i] > size)
      return std::nullopt;
    size -= reference.sizes[i];
    states[i]->resize(reference.sizes[i]);
    in.read(states[i]->data(), std::ssize(*states[i]));
  }
  if (digest_of_states(result) != reference.digest)
    return std::nullopt;
  return result;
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

void add_snapshot_reference(recording_writer& to, const run_snapshot& x,
                            int64_t left_out) {
  snapshot_reference reference{digest_of_states(x), {}, {}};
  for (const auto* state : states_in_file_order(x))
    reference.sizes.push_back(state->size());
  for (const auto& y : x.processes)
    reference.processes.emplace_back(y.process, y.position, y.time);
  for (const auto& bytes : x.observed)
    to.add(recording_writer::snapshot_row{
      x.position, no_node, 0, x.number, run_state_kind::observed,
      std::string{run_state_encoding}, std::as_bytes(std::span{bytes})});
  auto text = nlohmann::json(reference).dump();
  to.add(recording_writer::snapshot_row{
    x.position, no_node, x.number > 0 ? x.elapsed : left_out, x.number,
    run_state_kind::reference, "json", std::as_bytes(std::span{text})});
}

void save_latest_snapshot(const std::filesystem::path& recording,
                          const run_snapshot& x) {
  atomic_file out{recording.string() + latest_snapshot_suffix};
  auto digest = digest_of_states(x);
  out.write(std::as_bytes(std::span{digest}));
  for (const auto* state : states_in_file_order(x))
    out.write(std::as_bytes(std::span{*state}));
  sync_committed_rows(recording);
  out.commit();
}

void carry_over_latest_snapshot(recording_file& original, const run_snapshot& x,
                                const std::filesystem::path& recording) {
  if (find_reference(original, digest_of_states(x), x.position + 1,
                     x.position - 1))
    save_latest_snapshot(recording, x);
}

std::optional<run_snapshot> read_latest_snapshot(recording_file& file,
                                                 int64_t event, int64_t after) {
  auto path = file.path().string() + latest_snapshot_suffix;
  if (!std::filesystem::is_regular_file(path))
    return std::nullopt;
  std::ifstream in{path, std::ios::binary | std::ios::ate};
  auto size = static_cast<size_t>(in.tellg());
  std::string digest(checksum_digits, '\0');
  in.seekg(0).read(digest.data(), std::ssize(digest));
  auto row = find_reference(file, digest, event, after);
  if (!row)
    return std::nullopt;
  auto result = read_referenced_states(in, size, *row, file.nodes().size());
  if (!result)
    print_diagnostic("warning: {}: corrupt; using an earlier run snapshot\n",
                     path);
  return result;
}

size_t referenced_bytes(const std::string& row) {
  auto sizes = parse_reference(row).sizes;
  return std::reduce(sizes.begin(), sizes.end());
}

} // namespace caps
