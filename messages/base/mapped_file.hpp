#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// A read-only memory map of a file. The file must not be truncated while it is
/// mapped. Small files are copied instead, because Linux allows a process only
/// about 65,000 mappings.
class mapped_file {
public:
  /// Throws `data_error` for a file that cannot be read.
  explicit mapped_file(const std::string& path);

  ~mapped_file();

  mapped_file(const mapped_file&) = delete;
  mapped_file& operator=(const mapped_file&) = delete;

  std::span<const std::byte> bytes() const noexcept { return bytes_; }

private:
  std::span<const std::byte> bytes_;
  /// Empty if the file is mapped.
  std::vector<std::byte> copy_;
};

} // namespace caps
