// Reads a row of the `snapshot` table: checks its checksum and decompresses it.
// Its `encoding` column is, for example, "float32" (uncompressed),
// "float32/zstd", or "float32/zstd/17" (a delta against the snapshot in row
// 17).

#include "runtime/recording/format/stored_snapshot.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/row_digest.hpp"

#include <fmt/format.h>

#include <charconv>
#include <span>

namespace caps {

namespace {

constexpr std::string_view zstd_encoding_suffix = "/zstd";

/// SQLite's maximum blob size.
constexpr size_t bytes_max = 1'000'000'000;

std::span<const std::byte> bytes_in(const std::string& x) {
  return std::as_bytes(std::span{x});
}

/// Reads a snapshot and, recursively, its delta bases.
class snapshot_reader {
public:
  explicit snapshot_reader(recording_file& file) : file_(file) {}

  stored_snapshot read(int64_t id, int depth) {
    query row{file_, "SELECT sequence, node, step, epoch, kind, encoding, "
                     "bytes, checksum FROM snapshot WHERE id = ?"};
    row.bind(id);
    if (!row.next())
      throw data_error(fmt::format("{}: corrupt: snapshot {} is missing",
                                   file_.path().string(), id));
    auto number = [&](int column) { return row.number(column); };
    stored_snapshot result{number(0),   number(1),   number(2),  number(3),
                           row.text(4), row.text(5), row.text(6)};
    auto refuse = [&](const std::string& description) {
      return data_error(fmt::format(
        "{}: corrupt: snapshot {} (node {}, event {}) {}",
        file_.path().string(), id, result.node, result.sequence, description));
    };
    if (checksum_of(id, result) != static_cast<uint64_t>(number(7)))
      throw refuse("does not match its checksum");
    try {
      auto encoding = parse_snapshot_encoding(result.content);
      if (encoding.packed)
        unpack_row(id, encoding, depth, result);
      result.content = encoding.content;
    } catch (const data_error& e) {
      throw refuse(fmt::format("cannot be read: {}", e.what()));
    }
    return result;
  }

private:
  uint64_t checksum_of(int64_t id, const stored_snapshot& snapshot) {
    // A checksum is chained to that of the previous row. Trusting the stored
    // value lets this check one snapshot without reading all earlier ones.
    query before{file_, "SELECT checksum FROM snapshot WHERE id = ?"};
    before.bind(id - 1);
    auto chain = before.next() ? before.number(0) : 0;
    row_digest digest{static_cast<uint64_t>(chain)};
    digest.add(snapshot.sequence)
      .add(snapshot.node)
      .add(snapshot.step)
      .add(snapshot.position);
    digest.add(std::string_view{snapshot.kind})
      .add(std::string_view{snapshot.content});
    return digest.add(bytes_in(snapshot.bytes)).result();
  }

  void unpack_row(int64_t id, const snapshot_encoding& encoding, int depth,
                  stored_snapshot& snapshot) {
    std::string base;
    if (encoding.base != 0) {
      // A corrupt file must not cause a cycle or a deep recursion.
      if (encoding.base >= id)
        throw data_error(fmt::format("delta base {} is not an earlier snapshot",
                                     encoding.base));
      if (depth == snapshot_depth_max)
        throw data_error(
          fmt::format("the delta chain is longer than {}", snapshot_depth_max));
      base = read(encoding.base, depth + 1).bytes;
    }
    snapshot.bytes = delta_decode(bytes_in(snapshot.bytes), bytes_in(base),
                                  encoding.word(), bytes_max);
  }

  recording_file& file_;
};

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
  auto end = rest.data() + rest.size();
  auto [stop, problem] = std::from_chars(rest.data() + 1, end, result.base);
  if (rest.front() != '/' || problem != std::errc{} || stop != end
      || result.base < 1)
    throw data_error(fmt::format("unknown encoding '{}'", text));
  return result;
}

stored_snapshot read_snapshot(recording_file& file, int64_t id) {
  return snapshot_reader{file}.read(id, /*depth=*/0);
}

} // namespace caps
