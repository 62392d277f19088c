#pragma once

#include "messages/base/checksums.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>

namespace caps {

/// Computes the chained checksum of a recording row from its columns and the
/// previous row's checksum. The writer stores it with each row, so that readers
/// can detect rows that were changed, removed or reordered.
class row_digest {
public:
  explicit row_digest(uint64_t before) {
    bytes_.resize(sizeof before);
    put_words(bytes_.data(), before);
  }

  /// Appends columns: `int64_t` or `double` (either may be optional),
  /// `std::string_view`, or a byte span. Passing several columns per call is
  /// faster.
  template <class... Columns>
  [[gnu::flatten]] row_digest& add(const Columns&... columns) {
    auto used = bytes_.size();
    bytes_.resize(used + (size_max(columns) + ...));
    auto to = bytes_.data() + used;
    ((to = put(to, columns)), ...);
    bytes_.resize(static_cast<size_t>(to - bytes_.data()));
    return *this;
  }

  uint64_t result() const { return checksum({bytes_.data(), bytes_.size()}); }

private:
  template <class Column>
  static size_t size_max(const Column& column) {
    constexpr size_t tag_and_word = 1 + sizeof(uint64_t);
    if constexpr (requires { column.size(); })
      return tag_and_word + column.size();
    else {
      static_assert(!std::is_convertible_v<Column, std::string_view>);
      return tag_and_word;
    }
  }

  // Each of these functions returns the next write position. A column begins
  // with a type tag, and a blob also with its length, so that different rows
  // never produce the same bytes.

  template <class... Words>
  static std::byte* put_words(std::byte* to, Words... words) {
    ((std::memcpy(to, &words, sizeof words), to += sizeof words), ...);
    return to;
  }

  static std::byte* put(std::byte* to, int64_t value) {
    return put_words(to, 'i', value);
  }

  static std::byte* put(std::byte* to, double value) {
    // SQLite does not preserve -0.0.
    return put_words(to, 'r', value == 0 ? 0 : value);
  }

  static std::byte* put(std::byte* to, std::span<const std::byte> value) {
    return std::copy(value.begin(), value.end(),
                     put_words(to, 'b', static_cast<uint64_t>(value.size())));
  }

  static std::byte* put(std::byte* to, std::string_view value) {
    return put(to, std::as_bytes(std::span{value}));
  }

  static std::byte* put(std::byte* to, const std::optional<int64_t>& value) {
    return value ? put(to, *value) : put_words(to, 'n');
  }

  /// Recordings store NaN as NULL.
  static std::byte* put(std::byte* to, const std::optional<double>& value) {
    return value && !std::isnan(*value) ? put(to, *value) : put_words(to, 'n');
  }

  /// An event row fits without an allocation, and `resize` writes no zeros.
  fmt::basic_memory_buffer<std::byte, 256> bytes_;
};

} // namespace caps
