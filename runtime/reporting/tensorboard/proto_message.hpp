#pragma once

#include <bit>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace caps {

/// Writes the fields of a Protobuf message, by their numbers.
///
/// We do not link Protobuf's library, because a LibTorch from conda loads its
/// own release of it, and two cannot share a process.
class proto_message {
public:
  proto_message& integer(int field, int64_t value) {
    put_varint(field << 3 | varint_type);
    put_varint(value);
    return *this;
  }

  proto_message& float32(int field, float value) {
    put_varint(field << 3 | fixed32_type);
    bytes_ += raw(std::span<const float>{&value, 1});
    return *this;
  }

  proto_message& float64(int field, double value) {
    put_varint(field << 3 | fixed64_type);
    bytes_ += raw(std::span<const double>{&value, 1});
    return *this;
  }

  proto_message& text(int field, std::string_view value) {
    put_varint(field << 3 | sized_type);
    put_varint(std::ssize(value));
    bytes_ += value;
    return *this;
  }

  proto_message& packed(int field, std::span<const double> values) {
    return text(field, raw(values));
  }

  proto_message& nested(int field, const proto_message& value) {
    return text(field, value.bytes_);
  }

  const std::string& bytes() const noexcept { return bytes_; }

private:
  static constexpr int varint_type = 0, fixed64_type = 1, sized_type = 2,
                       fixed32_type = 5;

  template <class T>
  static std::string_view raw(std::span<const T> values) {
    static_assert(std::endian::native == std::endian::little);
    return {reinterpret_cast<const char*>(values.data()), values.size_bytes()};
  }

  void put_varint(int64_t value) {
    auto rest = static_cast<uint64_t>(value);
    for (; rest > 0x7F; rest >>= 7)
      bytes_ += static_cast<char>((rest & 0x7F) | 0x80);
    bytes_ += static_cast<char>(rest);
  }

  std::string bytes_;
};

} // namespace caps
