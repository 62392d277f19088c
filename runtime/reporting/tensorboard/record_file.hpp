#pragma once

#include "runtime/reporting/outputs/append_only_file.hpp"

#include <cstdint>
#include <filesystem>
#include <string_view>
#include <utility>

namespace caps {

/// Returns TFRecord's checksum: CRC-32C (RFC 3720, appendix B.4), rotated and
/// offset so that it is safe for data that contains CRCs.
uint32_t masked_crc(std::string_view bytes);

/// Writes a TFRecord file. Each record has an 8-byte little-endian length, the
/// length's checksum, the data, and the data's checksum.
class record_file {
public:
  /// Creates the file; throws `error` naming it when that fails.
  explicit record_file(std::filesystem::path file) : out_(std::move(file)) {}

  /// Appends a record without buffering.
  /// @throws error if writing fails; no partial record remains
  void append(std::string_view record);

private:
  append_only_file out_;
};

} // namespace caps
