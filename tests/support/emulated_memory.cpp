#include "tests/support/emulated_memory.hpp"

#include "messages/base/errors.hpp"

#include <c10/util/Exception.h>
#include <c10/util/ThreadLocalDebugInfo.h>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <string>

namespace caps::test {

namespace {

constexpr size_t mapping_bytes = size_t{32} << 30;

size_t limit() {
  const auto* text = std::getenv("CAPS_EMULATED_MEMORY");
  return text == nullptr ? mapping_bytes : std::stoull(text);
}

struct stream_info final : c10::DebugInfoBase {
  explicit stream_info(int64_t x) : number(x) {}

  int64_t number;
};

/// A function, because the value is not a constant expression in newer LibTorch
/// versions.
auto stream_kind() {
  return c10::DebugInfoKind::TEST_INFO;
}

} // namespace

emulated_memory& emulated_memory::instance() {
  static auto& result = *new emulated_memory;
  return result;
}

emulated_memory::emulated_memory() : limit_(limit()) {
  auto file = ::memfd_create("emulated device", MFD_CLOEXEC);
  if (file < 0 || ::ftruncate(file, mapping_bytes) != 0)
    throw error("cannot allocate memory for the emulated device");
  auto map = [&](int protection) {
    auto result = ::mmap(nullptr, mapping_bytes, protection,
                         MAP_SHARED | MAP_NORESERVE, file, 0);
    if (result == MAP_FAILED)
      throw error("cannot map the memory of the emulated device");
    return static_cast<std::byte*>(result);
  };
  host_base_ = map(PROT_READ | PROT_WRITE);
  device_base_ = map(PROT_NONE);
  ::close(file);
}

void* emulated_memory::allocate(size_t bytes) {
  auto size = std::bit_ceil(std::max(bytes, size_t{64}));
  std::pair kind{current_stream(), size};
  std::lock_guard guard{mutex_};
  auto& free = free_[kind];
  size_t place = next_;
  if (free.empty()) {
    next_ += size;
    TORCH_CHECK(next_ <= limit_, "out of memory: tried to allocate ", bytes,
                " bytes on the emulated device");
  } else {
    place = free.back();
    free.pop_back();
  }
  allocations_[place] = kind;
  return device_base_ + place;
}

void emulated_memory::release(void* address) {
  std::lock_guard guard{mutex_};
  auto place = offset_of(address);
  free_[allocations_.at(place)].push_back(place);
}

uint64_t emulated_memory::allocation_at(const void* address) {
  std::lock_guard guard{mutex_};
  return std::prev(allocations_.upper_bound(offset_of(address)))->first;
}

int64_t emulated_memory::current_stream() {
  const auto* x = c10::ThreadLocalDebugInfo::get(stream_kind());
  return x == nullptr ? 0 : static_cast<const stream_info*>(x)->number;
}

void emulated_memory::switch_stream(int64_t to) {
  if (current_stream() != 0)
    c10::ThreadLocalDebugInfo::_pop(stream_kind());
  if (to != 0)
    c10::ThreadLocalDebugInfo::_push(stream_kind(),
                                     std::make_shared<stream_info>(to));
}

} // namespace caps::test
