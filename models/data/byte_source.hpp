#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Reads a built-in dataset's file (IDX or CIFAR) sequentially. A gzip file,
/// detected by its magic bytes, is decompressed transparently, and its
/// checksums are checked at the end.
///
/// Failures throw `data_error` with the file name and byte offset.
class byte_source {
public:
  /// Opens the file.
  explicit byte_source(std::string path);

  ~byte_source();

  byte_source(const byte_source&) = delete;
  byte_source& operator=(const byte_source&) = delete;

  const std::string& path() const noexcept { return path_; }

  /// Size of the file on disk, in bytes.
  int64_t file_size() const noexcept { return file_size_; }

  /// Decoded bytes read so far.
  int64_t position() const noexcept { return position_; }

  /// CRC-32 of the decoded bytes read so far.
  uint32_t checksum() const noexcept { return checksum_; }

  /// Throws if the file is too small for `count` more decoded bytes of
  /// `description`. Call this before allocating a size read from a header.
  /// Assumes the maximum compression ratio for gzip.
  void expect(int64_t count, std::string_view description) const;

  /// Fills `out`; throws if the data of `description` ends early.
  void read(std::span<uint8_t> out, std::string_view description);

  /// Throws if there is trailing data or the gzip checksum is wrong.
  void expect_end();

private:
  struct inflater;

  struct close_file {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  /// Decodes at least one byte into `out`; returns 0 at the end of the data.
  size_t read_some(std::span<uint8_t> out);
  size_t inflate_some(std::span<uint8_t> out);

  /// Refills `input_`; returns false at the end of the file.
  bool refill();

  std::string path_;
  std::unique_ptr<std::FILE, close_file> file_;
  std::unique_ptr<inflater> inflater_; // null for a plain file
  int64_t file_size_ = 0;
  int64_t file_offset_ = 0; // of the first byte not yet in `buffer_`
  std::vector<uint8_t> buffer_;
  std::span<const uint8_t> input_; // the unread part of `buffer_`
  int64_t position_ = 0;
  uint32_t checksum_ = 0;
};

} // namespace caps
