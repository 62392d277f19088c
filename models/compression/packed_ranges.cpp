// A compact encoding of the ranges of elements that a message contains, for
// compressors that skip the rest of a vector (`compression_kind::parts`).

#include "models/compression/packed_ranges.hpp"

#include "messages/base/errors.hpp"
#include "models/compression/varint.hpp"

#include <ATen/ops/tensor.h>

#include <fmt/format.h>

namespace caps {

at::Tensor pack_ranges(std::span<const element_range> ranges) {
  std::vector<uint8_t> bytes;
  int64_t end = 0;
  for (size_t i = 0; i < ranges.size();) {
    auto first = ranges[i].offset;
    append_varint(bytes, first - end);
    end = first;
    for (; i < ranges.size() && ranges[i].offset == end; ++i)
      end += ranges[i].numel;
    append_varint(bytes, end - first);
  }
  return at::tensor(bytes, at::kByte);
}

std::vector<element_range> unpack_ranges(const at::Tensor& bytes,
                                         int64_t numel) {
  std::vector<element_range> result;
  int64_t end = 0;
  for (varint_reader reader{bytes, "ranges"}; !reader.at_end();) {
    auto gap = reader.next();
    auto length = reader.next();
    if (length == 0 || gap > numel - end || length > numel - end - gap)
      throw error(fmt::format("invalid packed range {}: gap {} after element "
                              "{}, length {}, in a vector of {} elements",
                              result.size(), gap, end, length, numel));
    result.push_back({end + gap, length});
    end += gap + length;
  }
  return result;
}

} // namespace caps
