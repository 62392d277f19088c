// Reads IDX files, the format of MNIST.

#pragma once

#include "models/data/image_dataset.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// The contents of a uint8 IDX file (the MNIST format, LeCun 1998): the header
/// 00 00 08 <dimensions>, one big-endian 32-bit size per dimension, then the
/// values.
struct idx_content {
  std::vector<int64_t> extents;
  std::vector<uint8_t> bytes;
  /// CRC-32 of the whole decoded file, header included.
  uint32_t checksum = 0;
};

/// Reads a plain or gzipped IDX file.
/// @throws data_error for a wrong magic number or rank, an empty dimension,
///   trailing data, or a truncated or corrupt file
idx_content read_idx(const std::string& path, size_t dimensions);

/// Combines images [n, h, w] and labels [n] into a single-channel image set.
/// @throws data_error naming `labels_path` if the counts differ or a label is
///   not below `classes`
image_set join_idx(idx_content images, const idx_content& labels,
                   const std::string& labels_path, int64_t classes);

} // namespace caps
