// Computes the chained checksum of a recording row from its columns and the
// previous row's checksum.

#include "runtime/recording/format/row_digest.hpp"

#include "messages/base/checksums.hpp"

#include <algorithm>

namespace caps {

uint64_t row_digest::result() const {
  return checksum({begin_, end_});
}

void row_digest::grow(size_t bytes) {
  auto size = static_cast<size_t>(end_ - begin_);
  auto new_capacity = std::max(2 * size, size + bytes);
  auto larger = std::make_unique_for_overwrite<std::byte[]>(new_capacity);
  std::copy(begin_, end_, larger.get());
  heap_buffer_ = std::move(larger);
  begin_ = heap_buffer_.get();
  end_ = begin_ + size;
  limit_ = begin_ + new_capacity;
}

} // namespace caps
