#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The corpus of a `token_dataset`: an immutable sequence of token ids. Copies
/// and slices share the storage.
class token_sequence {
public:
  /// Memory-maps a file of "bytes", or of little-endian "uint16" or "uint32"
  /// ids, or reads a 1-D integer "npy" array.
  /// @throws data_error if the file is unreadable or not in that format
  static token_sequence read(const std::string& path, std::string_view format);

  token_sequence(std::vector<uint32_t> ids, std::string origin);

  int64_t size() const noexcept {
    return static_cast<int64_t>(bytes_.size() / id_bytes_);
  }

  /// @pre 0 <= position < size()
  int64_t operator[](int64_t position) const {
    return decode_(bytes_.data(), position);
  }

  /// The tokens [first, last).
  token_sequence slice(int64_t first, int64_t last) const;

  std::span<const std::byte> bytes() const noexcept { return bytes_; }

  /// The file's path, for error messages.
  const std::string& origin() const noexcept { return origin_; }

private:
  token_sequence() = default;

  template <class Id>
  void assign(std::span<const std::byte> content,
              std::shared_ptr<const void> owner);

  std::string origin_;
  std::span<const std::byte> bytes_;
  std::shared_ptr<const void> owner_;
  size_t id_bytes_ = 1;
  int64_t (*decode_)(const std::byte*, int64_t) = nullptr;
};

} // namespace caps
