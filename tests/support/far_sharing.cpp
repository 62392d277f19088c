#include "tests/support/far_sharing.hpp"

#include "tests/support/far_device.hpp"
#include "tests/support/far_memory.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/empty.h>

#include <fcntl.h>
#include <unistd.h>

#include <fmt/format.h>

#include <atomic>
#include <cstring>

namespace caps::test {

namespace {

std::atomic<int64_t> copies = 0;

/// Identifies device memory by pid, file descriptor and offset.
struct far_ipc_handle {
  int process = 0;
  int file = 0;
  size_t place = 0;
};

class far_ipc_memory final : public device_ipc_mapping {
public:
  explicit far_ipc_memory(const far_ipc_handle& where)
    : place_(where.place),
      file_(
        ::open(fmt::format("/proc/{}/fd/{}", where.process, where.file).c_str(),
               O_RDONLY | O_CLOEXEC)) {
    if (file_ < 0)
      throw error("cannot open the peer's device memory");
  }

  ~far_ipc_memory() override { ::close(file_); }

  far_ipc_memory(const far_ipc_memory&) = delete;
  far_ipc_memory& operator=(const far_ipc_memory&) = delete;

  void copy_to(const at::Tensor& to) const override {
    auto here = at::empty(to.sizes(), to.scalar_type());
    if (::pread(file_, here.data_ptr(), here.nbytes(),
                static_cast<off_t>(place_))
        != static_cast<ssize_t>(here.nbytes()))
      throw error("short read from the peer's device memory");
    to.copy_(here);
    ++copies;
  }

private:
  size_t place_;
  int file_;
};

class far_sharing final : public memory_sharing {
public:
  uint64_t identity(c10::Device) const override { return 1; }

  shared_memory make(c10::Device device, int64_t bytes) const override {
    shared_memory result{
      at::empty({bytes}, at::device(device).dtype(at::kByte))};
    const auto& memory = far_memory::instance();
    far_ipc_handle place{::getpid(), memory.file(),
                         memory.offset_of(result.memory.data_ptr())};
    static_assert(sizeof place <= sizeof result.name);
    std::memcpy(result.name.data(), &place, sizeof place);
    return result;
  }

  std::unique_ptr<device_ipc_mapping>
  open(c10::Device, const device_ipc_handle& name, int64_t) const override {
    far_ipc_handle place;
    std::memcpy(&place, name.data(), sizeof place);
    return std::make_unique<far_ipc_memory>(place);
  }
};

} // namespace

std::unique_ptr<memory_sharing> make_far_sharing() {
  return std::make_unique<far_sharing>();
}

int64_t far_memory_found() noexcept {
  return copies;
}

} // namespace caps::test
