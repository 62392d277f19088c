#pragma once

#include "models/data/sample_source.hpp"
#include "models/io/image_cache.hpp"
#include "models/io/image_file.hpp"

#include <string>
#include <vector>

namespace caps {

/// Image files as uint8 samples of one size. The first load decodes and hashes
/// every file. Later loads use the cache, until the name, size, modification
/// time or status change time of any file differs.
class image_samples final : public sample_source {
public:
  /// @param root the folder that contains `files`
  /// @throws data_error for the first file that cannot be decoded
  image_samples(const std::string& root, std::vector<std::string> files,
                const image_size& size);

  const std::byte* read(int64_t sample,
                        std::vector<std::byte>& buffer) const override;

  bool is_decoded() const override { return false; }

  int64_t statistics_samples_max() const override;

  uint64_t digest() const override;

  /// Appends a warning for each flag of `decoded_image` that any file has.
  void report(std::vector<std::string>& warnings) const;

private:
  /// Cached as raw bytes, so it has no padding.
  struct file_record {
    uint64_t checksum = 0;
    uint32_t quantized = 0;
    uint32_t irregular = 0;
  };

  void decode_all();
  file_record decode_into_cache(size_t sample) const;

  std::vector<std::string> files_;
  image_size size_;
  image_cache cache_;
  std::vector<file_record> records_;
};

} // namespace caps
