#pragma once

#include "runtime/recording/format/delta_codec.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace caps {

/// The parsed `encoding` column of a snapshot: its content type and
/// compression.
struct snapshot_encoding {
  /// The element type of a vector, or "safetensors".
  std::string content;
  /// Whether the bytes are compressed.
  bool packed = false;
  /// Row id of the delta base; 0 for none.
  int64_t base = 0;

  /// Returns the column value, e.g. "float32", "float32/zstd" or
  /// "float32/zstd/17".
  std::string text() const;

  /// Returns the word size for the delta codec.
  word_size word() const {
    return content == "float64" ? word_size::eight : word_size::four;
  }
};

/// Parses the `encoding` column.
/// @throws data_error if `text` is malformed
snapshot_encoding parse_snapshot_encoding(std::string_view text);

/// Maximum length of a delta chain, which bounds the decoding time. The
/// encoder does not use a snapshot at this depth as a base, and reading a
/// longer chain throws `data_error`.
inline constexpr int snapshot_depth_max = 4;

/// A decompressed row of the `snapshot` table.
struct stored_snapshot {
  int64_t sequence = 0;
  int64_t node = 0;
  int64_t step = 0;
  /// The `epoch` column: an epoch or global step.
  int64_t position = 0;
  /// "parameters" or "buffers" for one vector of a node. The other kinds are
  /// the parts of a run snapshot, in which `step` and `position` have other
  /// meanings; see schema.hpp.
  std::string kind;
  /// Format of `bytes`; see `snapshot_encoding::content`.
  std::string content;
  std::string bytes;
};

/// Reads and decompresses the snapshot with row id `id`, verifying its checksum
/// and those of its delta bases.
/// @throws data_error naming the corrupt snapshot
stored_snapshot read_snapshot(recording_file& file, int64_t id);

/// Returns a snapshot of parameters or buffers as a 1-D CPU tensor of the
/// recorded dtype.
/// @throws data_error unless it is a float32 or float64 vector
at::Tensor vector_of(const recording_file& file,
                     const stored_snapshot& snapshot);

} // namespace caps
