// Variable-length integers for the indices, ranges and shapes in compressed
// messages. The format is unsigned LEB128: seven bits per byte, least
// significant group first, with the high bit as continuation flag.

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace caps {

inline constexpr int varint_group_bits = 7;
inline constexpr uint64_t varint_continuation = 1U << varint_group_bits;

/// Encodes `value`, calling `put(byte)` for each byte.
template <class F>
void write_leb128(uint64_t value, F put) {
  for (; value >= varint_continuation; value >>= varint_group_bits)
    put(static_cast<uint8_t>(value | varint_continuation));
  put(static_cast<uint8_t>(value));
}

/// @pre `number` is not negative
inline void append_varint(std::vector<uint8_t>& bytes, int64_t number) {
  write_leb128(static_cast<uint64_t>(number),
               [&](uint8_t group) { bytes.push_back(group); });
}

/// Decodes a varint and advances `byte` past it. Returns `nullopt` if it is
/// truncated or longer than `groups_max` bytes.
/// @pre 7 * groups_max < 64
inline std::optional<uint64_t> read_leb128(const uint8_t*& byte,
                                           const uint8_t* end, int groups_max) {
  uint64_t result = 0;
  for (int group = 0;; ++group) {
    if (byte == end || group == groups_max)
      return std::nullopt;
    result |= (*byte & (varint_continuation - 1))
              << (group * varint_group_bits);
    if ((*byte++ & varint_continuation) == 0)
      return result;
  }
}

/// Reads consecutive varints from a Byte tensor, which must outlive the reader.
class varint_reader {
public:
  /// @param description name of the data in error messages, such as "ranges"
  varint_reader(const at::Tensor& bytes, std::string_view description);

  bool at_end() const noexcept { return byte_ == end_; }

  /// Returns the next value, which is non-negative.
  /// @throws error if it is truncated or exceeds 63 bits
  int64_t next();

private:
  const uint8_t* byte_;
  const uint8_t* end_;
  std::string_view subject_;
};

} // namespace caps
