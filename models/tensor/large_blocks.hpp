#pragma once

#include <c10/core/Allocator.h>

#include <cstddef>
#include <mutex>
#include <utility>
#include <vector>

namespace caps {

/// Memory of tensors that keeps large blocks when they are freed, for the next
/// ones: the C library gives them back to the system, which clears every page
/// again. Of batches of 1,024 samples and more that was more than half of the
/// time of training LeNet-5.
///
/// There is one at a time, as freed memory does not say where it is from. It
/// outlives its tensors, and can be used by many threads.
class large_blocks : public c10::Allocator {
public:
  /// Beyond this size, in bytes, blocks are kept; others come from elsewhere.
  static constexpr size_t smallest = size_t{32} << 20;

  /// @param others for smaller blocks, and if there is no memory left; outlives
  ///        this
  /// @param kept_max bytes that may lie unused
  large_blocks(c10::Allocator& others, size_t kept_max);
  large_blocks(const large_blocks&) = delete;
  large_blocks& operator=(const large_blocks&) = delete;
  ~large_blocks() override;

  // Which of the first two overrides that of LibTorch, and whether it has the
  // third one, depends on its version.
  // NOLINTBEGIN(modernize-use-override)
  c10::DataPtr allocate(size_t size) const;
  c10::DataPtr allocate(size_t size) {
    return std::as_const(*this).allocate(size);
  }
  void copy_data(void* to, const void* from, size_t size) const;
  // NOLINTEND(modernize-use-override)
  c10::DeleterFnPtr raw_deleter() const override;

  /// Bytes that lie unused.
  size_t kept() const;

private:
  struct block {
    void* data;
    size_t size;
  };

  static void free(void* data);

  void* take(size_t size) const;
  bool give_back(void* data) const;
  void free_until(size_t kept_max) const;

  c10::Allocator* others_;
  size_t kept_max_;
  mutable std::mutex mutex_;
  mutable std::vector<block> used_;
  /// The one that was freed last is at the end.
  mutable std::vector<block> unused_;
  mutable size_t kept_ = 0;
};

/// Has all tensors of this process take their memory from `large_blocks`, which
/// may keep an eighth of what the process can have. Does nothing under
/// AddressSanitizer, which would not see who uses freed memory.
void keep_large_blocks();

} // namespace caps
