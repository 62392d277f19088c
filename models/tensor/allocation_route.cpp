// Replaces LibTorch's CPU allocator, so that large tensors can be placed in
// shared memory or in a spill file, whichever code creates them.

#include "models/tensor/allocation_route.hpp"

#include <c10/core/CPUAllocator.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include <unistd.h>

namespace caps {

namespace {

thread_local bool is_spill_guarded = false;

/// LibTorch's CPU allocator from the first `allocation_route` on. It passes the
/// tensors that no route takes to the standard allocator.
class tensor_router final : public c10::Allocator {
public:
  using source = allocation_route::source;

  /// Never destroyed, because tensors point to their allocator.
  static tensor_router& instance() {
    static auto* result = new tensor_router;
    return *result;
  }

  void add(const source& from) {
    std::lock_guard lock{mutex_};
    routes_.insert(routes_.begin(), {&from, ::getpid()});
    bytes_min_ = std::min(bytes_min_.load(), from.bytes_min);
  }

  void remove(const source& from) {
    std::lock_guard lock{mutex_};
    std::erase_if(routes_,
                  [&](const route& entry) { return entry.from == &from; });
    if (routes_.empty())
      bytes_min_ = SIZE_MAX;
  }

  bool spills() const {
    std::lock_guard lock{mutex_};
    return std::ranges::any_of(
      routes_, [](const route& entry) { return entry.from->is_spill; });
  }

  c10::DataPtr allocate(size_t bytes) override {
    if (bytes >= bytes_min_) {
      std::lock_guard lock{mutex_};
      for (const auto& [from, process] : routes_) {
        // A forked process would hand out the same blocks as its parent.
        if (bytes < from->bytes_min || (from->is_spill && is_spill_guarded)
            || process != ::getpid())
          continue;
        if (auto block = from->allocate(bytes)) {
          auto* address = block.get();
          blocks_[address] = std::move(block);
          return {address, address, &release, at::kCPU};
        }
      }
    }
    return standard_->allocate(bytes);
  }

  void copy_data(void* target, const void* origin,
                 size_t bytes) const override {
    std::memcpy(target, origin, bytes);
  }

  c10::DeleterFnPtr raw_deleter() const override { return &release; }

private:
  struct route {
    const source* from;
    pid_t process;
  };

  tensor_router() { c10::SetCPUAllocator(this); }

  /// Frees a block. Users of `raw_allocate` also pass memory that came from the
  /// standard allocator.
  static void release(void* address) {
    auto& self = instance();
    std::lock_guard lock{self.mutex_};
    if (self.blocks_.erase(address) == 0)
      self.standard_->raw_deallocate(address);
  }

  c10::Allocator* standard_ = c10::GetCPUAllocator();
  /// Lets small tensors pass without the lock.
  std::atomic<size_t> bytes_min_ = SIZE_MAX;
  mutable std::mutex mutex_;
  /// The newest route is the first.
  std::vector<route> routes_;
  std::map<void*, std::shared_ptr<void>> blocks_;
};

} // namespace

allocation_route::allocation_route(source from) : source_(std::move(from)) {
  tensor_router::instance().add(source_);
}

allocation_route::~allocation_route() {
  tensor_router::instance().remove(source_);
}

no_spill_guard::no_spill_guard() noexcept
  : was_guarded_(std::exchange(is_spill_guarded, true)) {}

no_spill_guard::~no_spill_guard() {
  is_spill_guarded = was_guarded_;
}

at::Tensor spillable(const at::Tensor& tensor) {
  return tensor.is_cpu() && tensor_router::instance().spills() ? tensor.clone()
                                                               : tensor;
}

} // namespace caps
