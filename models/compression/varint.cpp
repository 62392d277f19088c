// Reads the variable-length integers (LEB128) in which compressed messages
// store ranges and shapes.

#include "models/compression/varint.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Nine groups hold 63 bits.
constexpr int groups_max = 9;

} // namespace

varint_reader::varint_reader(const at::Tensor& bytes,
                             std::string_view description)
  : byte_(bytes.data_ptr<uint8_t>()), end_(byte_ + bytes.numel()),
    subject_(description) {}

int64_t varint_reader::next() {
  auto result = read_leb128(byte_, end_, groups_max);
  if (!result)
    throw error(
      fmt::format("truncated or overlong varint in the packed {}", subject_));
  return static_cast<int64_t>(*result);
}

} // namespace caps
