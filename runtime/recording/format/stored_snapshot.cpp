// Reads a row of the `snapshot` table: checks its checksum and decompresses it.
// Its `encoding` column is, for example, "float32" (uncompressed),
// "float32/zstd", or "float32/zstd/17" (a delta against the snapshot in row
// 17).

#include "runtime/recording/format/stored_snapshot.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/row_digest.hpp"
#include "runtime/recording/format/state_upgrade.hpp"

#include <ATen/ops/empty.h>
#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace caps {

namespace {

constexpr std::string_view zstd_encoding_suffix = "/zstd";

/// SQLite's maximum blob size.
constexpr size_t bytes_max = 1'000'000'000;

std::span<const std::byte> bytes_in(const std::string& x) {
  return std::as_bytes(std::span{x});
}

uint64_t checksum_of(recording_file& file, int64_t id,
                     const stored_snapshot& snapshot) {
  // A checksum is chained to that of the previous row. Trusting the stored
  // value lets this check one snapshot without reading all earlier ones.
  query before{file, "SELECT checksum FROM snapshot WHERE id = ?"};
  auto chain = before.bind(id - 1).first_integer().value_or(0);
  return row_digest{static_cast<uint64_t>(chain)}
    .add(snapshot.sequence, snapshot.node, snapshot.step, snapshot.position,
         snapshot.kind, snapshot.content, bytes_in(snapshot.bytes))
    .result();
}

/// Reads a snapshot and, recursively, its delta bases.
stored_snapshot read_at_depth(recording_file& file, int64_t id, int depth) {
  query row{file, "SELECT sequence, node, step, epoch, kind, encoding, bytes, "
                  "checksum FROM snapshot WHERE id = ?"};
  if (!row.bind(id).next())
    throw data_error(fmt::format("{}: corrupt: snapshot {} is missing",
                                 file.path().string(), id));
  stored_snapshot result{row.number(0), row.number(1), row.number(2),
                         row.number(3), row.text(4),   row.text(5),
                         row.text(6)};
  auto refuse = [&](const std::string& description) {
    return data_error(fmt::format(
      "{}: corrupt: snapshot {} (node {}, event {}) {}", file.path().string(),
      id, result.node, result.sequence, description));
  };
  if (checksum_of(file, id, result) != static_cast<uint64_t>(row.number(7)))
    throw refuse("does not match its checksum");
  try {
    auto encoding = parse_snapshot_encoding(result.content);
    std::string base;
    if (encoding.base != 0) {
      // A corrupt file must not cause a cycle or a deep recursion.
      if (encoding.base >= id)
        throw data_error(fmt::format("delta base {} is not an earlier snapshot",
                                     encoding.base));
      if (depth == snapshot_depth_max)
        throw data_error(
          fmt::format("the delta chain is longer than {}", snapshot_depth_max));
      base = read_at_depth(file, encoding.base, depth + 1).bytes;
    }
    if (encoding.packed)
      result.bytes = delta_decode(bytes_in(result.bytes), bytes_in(base),
                                  encoding.word(), bytes_max);
    result.content = encoding.content;
  } catch (const data_error& e) {
    throw refuse(fmt::format("cannot be read: {}", e.what()));
  }
  return result;
}

} // namespace

std::string snapshot_encoding::text() const {
  if (!packed)
    return content;
  auto result = content + std::string{zstd_encoding_suffix};
  return base == 0 ? result : fmt::format("{}/{}", result, base);
}

snapshot_encoding parse_snapshot_encoding(std::string_view text) {
  snapshot_encoding result;
  auto mark = text.find(zstd_encoding_suffix);
  result.content = text.substr(0, mark);
  if (mark == std::string_view::npos)
    return result;
  result.packed = true;
  auto rest = text.substr(mark + zstd_encoding_suffix.size());
  if (rest.empty())
    return result;
  result.base = parse_number<int64_t>(rest.substr(1)).value_or(0);
  if (rest.front() != '/' || result.base < 1)
    throw data_error(fmt::format("unknown encoding '{}'", text));
  return result;
}

stored_snapshot read_snapshot(recording_file& file, int64_t id) {
  auto result = read_at_depth(file, id, /*depth=*/0);
  if (result.content != "safetensors")
    return result;
  try {
    result.bytes
      = upgrade_state(std::move(result.bytes), result.kind, file.version());
  } catch (const error& e) {
    throw data_error(fmt::format("{}: snapshot {} cannot be upgraded: {}",
                                 file.path().string(), id, e.what()));
  }
  return result;
}

at::Tensor vector_of(const recording_file& file,
                     const stored_snapshot& snapshot) {
  auto type = snapshot.content == "float64" ? at::kDouble : at::kFloat;
  auto width = c10::elementSize(type);
  if ((snapshot.content != "float32" && snapshot.content != "float64")
      || snapshot.bytes.size() % width != 0)
    throw data_error(
      fmt::format("{}: corrupt: the snapshot of node {} at event "
                  "{} has {} bytes of '{}'",
                  file.path().string(), snapshot.node, snapshot.sequence,
                  snapshot.bytes.size(), snapshot.content));
  auto result = at::empty({static_cast<int64_t>(snapshot.bytes.size() / width)},
                          at::device(at::kCPU).dtype(type));
  std::ranges::copy(snapshot.bytes, static_cast<char*>(result.data_ptr()));
  return result;
}

} // namespace caps
