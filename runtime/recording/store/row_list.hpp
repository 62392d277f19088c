#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace caps {

/// An append-only list that allocates rows in blocks and never moves them when
/// it grows. The recorder queues rows in it for its writer thread.
template <class Row>
class row_list {
public:
  template <class... Args>
  void emplace_back(Args&&... args) {
    if (blocks_.empty() || blocks_.back().size() == rows_in_block)
      blocks_.emplace_back().reserve(rows_in_block);
    auto& block = blocks_.back();
    block.emplace_back(std::forward<Args>(args)...);
    if (block.size() + 1 < rows_in_block)
      fetch(block.data() + block.size() + 1);
  }

  bool empty() const noexcept { return blocks_.empty(); }

  void clear() noexcept { blocks_.clear(); }

  /// Calls `f` on each row in order and empties the list, freeing each block as
  /// it is finished.
  template <class F>
  void consume_all(F f) {
    for (auto& block : std::exchange(blocks_, {}))
      for (auto& row : std::exchange(block, {}))
        f(row);
  }

private:
  static constexpr size_t rows_in_block = 256;

  /// Prefetches an upcoming slot, which is not yet in this core's cache.
  static void fetch(const Row* place) noexcept {
    constexpr size_t line_bytes = 64;
    for (size_t i = 0; i < sizeof(Row); i += line_bytes)
      __builtin_prefetch(reinterpret_cast<const char*>(place) + i, 1);
  }

  std::vector<std::vector<Row>> blocks_;
};

} // namespace caps
