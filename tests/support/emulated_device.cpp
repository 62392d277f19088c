#include "tests/support/emulated_device.hpp"

#include "tests/support/emulated_memory.hpp"

#include "messages/base/errors.hpp"

#include <ATen/EmptyTensor.h>
#include <ATen/detail/PrivateUse1HooksInterface.h>
#include <ATen/native/CPUFallback.h>
#include <ATen/ops/_reshape_alias_native.h>
#include <ATen/ops/as_strided_native.h>
#include <ATen/ops/convolution.h>
#include <ATen/ops/convolution_backward.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/native_batch_norm.h>
#include <ATen/ops/set_native.h>
#include <ATen/ops/view_native.h>
#include <c10/core/Allocator.h>
#include <c10/core/DeviceGuard.h>
#include <c10/core/impl/DeviceGuardImplInterface.h>
#include <torch/library.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace caps::test {

namespace {

/// Marks the scope of a device operation. Copies between host and device
/// synchronize the stream only outside such a scope.
class operation {
public:
  operation() { ++depth_; }
  ~operation() { --depth_; }

  operation(const operation&) = delete;
  operation& operator=(const operation&) = delete;

  static bool is_active() noexcept { return depth_ > 0; }

private:
  static thread_local int depth_;
};

thread_local int operation::depth_ = 0;

thread_local c10::Device current_device = emulated_device;

void log_action(c10::Device device, const char* action, size_t bytes) {
  static const auto* path = std::getenv("CAPS_EMULATED_LOG");
  if (path == nullptr)
    return;
  static auto file
    = ::open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  ::dprintf(file, "%d %d %s %zu\n", ::getpid(), device.index(), action, bytes);
}

void release(void* x) {
  emulated_memory::instance().release(x);
}

class emulated_allocator final : public c10::Allocator {
public:
  // Whether `allocate` is const depends on the LibTorch version.
  c10::DataPtr allocate(size_t size) const {
    log_action(current_device, "allocate", size);
    auto data
      = size == 0 ? nullptr : emulated_memory::instance().allocate(size);
    return {data, data,
            data == nullptr ? &c10::detail::deleteNothing : &release,
            current_device};
  }
  c10::DataPtr allocate(size_t size) {
    return std::as_const(*this).allocate(size);
  }
  void copy_data(void*, const void*, size_t) const {
    throw error("the emulated device does not support copy_data");
  }
  c10::DeleterFnPtr raw_deleter() const override { return &release; }
};

emulated_allocator allocator;

stream_order& order() {
  return emulated_memory::instance().order();
}

c10::Stream stream_of(c10::Device device, int64_t number) {
  return c10::Stream{c10::Stream::UNSAFE, device, number};
}

struct emulated_guard final : c10::impl::DeviceGuardImplInterface {
  c10::DeviceType type() const override { return emulated_device.type(); }
  c10::Device exchangeDevice(c10::Device device) const override {
    return std::exchange(current_device, device);
  }
  c10::Device getDevice() const override { return current_device; }
  void setDevice(c10::Device device) const override { current_device = device; }
  void uncheckedSetDevice(c10::Device device) const noexcept override {
    current_device = device;
  }
  c10::Stream getStream(c10::Device device) const noexcept override {
    return stream_of(device, emulated_memory::current_stream());
  }
  c10::Stream getDefaultStream(c10::Device device) const override {
    return stream_of(device, 0);
  }
  c10::Stream getStreamFromGlobalPool(c10::Device device, bool) const override {
    static std::atomic<int64_t> last = 0;
    return stream_of(device, ++last);
  }
  c10::Stream exchangeStream(c10::Stream stream) const noexcept override {
    auto before = getStream(stream.device());
    emulated_memory::switch_stream(stream.id());
    return before;
  }
  c10::DeviceIndex deviceCount() const noexcept override {
    const auto* count = std::getenv("CAPS_EMULATED_DEVICES");
    return static_cast<c10::DeviceIndex>(count == nullptr ? 1
                                                          : std::atoi(count));
  }
  void record(void** event, const c10::Stream& stream, const c10::DeviceIndex,
              const c10::EventFlag) const override {
    destroyEvent(*event, 0);
    *event = new stream_order::progress{order().point(stream.id())};
  }
  void block(void* event, const c10::Stream& stream) const override {
    order().wait(stream.id(), *static_cast<stream_order::progress*>(event));
  }
  bool queryEvent(void*) const override { return true; }
  void destroyEvent(void* event,
                    const c10::DeviceIndex) const noexcept override {
    delete static_cast<stream_order::progress*>(event);
  }
  void synchronizeStream(const c10::Stream& stream) const override {
    log_action(stream.device(), "synchronize", 0);
    order().finish(stream.id());
  }
};

C10_REGISTER_GUARD_IMPL(PrivateUse1, emulated_guard);

/// The hooks that LibTorch requires of a backend.
struct emulated_hooks final : at::PrivateUse1HooksInterface {
  bool hasPrimaryContext(c10::DeviceIndex) const override { return true; }
  bool isBuilt() const override { return true; }
  bool isAvailable() const override { return true; }
};

/// Synchronizes the host with the current stream.
void finish() {
  order().finish(emulated_memory::current_stream());
}

/// Returns a CPU tensor that aliases `tensor`, or `tensor` itself if it is on
/// the CPU.
at::Tensor host_alias(const at::Tensor& tensor) {
  if (tensor.is_cpu())
    return tensor;
  auto data = static_cast<std::byte*>(tensor.data_ptr())
              + emulated_memory::instance().distance();
  return at::from_blob(data, tensor.sizes(), tensor.strides(),
                       tensor.options().device(at::kCPU).requires_grad(false));
}

/// Like `host_alias`, but records the access for race detection.
at::Tensor host_read(const at::Tensor& tensor) {
  if (!tensor.is_cpu() && tensor.numel() > 0)
    emulated_memory::instance().read(tensor.data_ptr());
  return host_alias(tensor);
}
at::Tensor host_write(const at::Tensor& tensor) {
  if (!tensor.is_cpu() && tensor.numel() > 0)
    emulated_memory::instance().write(tensor.data_ptr());
  return host_alias(tensor);
}

at::Tensor copy_from(const at::Tensor& from, const at::Tensor& to, bool) {
  if (from.numel() > 0)
    host_write(to).copy_(host_read(from));
  if (from.device() != to.device() && !operation::is_active()) {
    log_action((to.is_cpu() ? from : to).device(), to.is_cpu() ? "down" : "up",
               to.nbytes());
    finish();
  }
  return to;
}

at::Tensor copy_from_and_resize(const at::Tensor& from, const at::Tensor& to) {
  if (to.sizes() != from.sizes()) {
    TORCH_CHECK(to.numel() == 0,
                "the emulated device can resize only empty tensors");
    auto fresh = at::empty_like(from, from.options().device(to.device()));
    to.unsafeGetTensorImpl()->set_storage_keep_dtype(fresh.storage());
    to.unsafeGetTensorImpl()->set_sizes_contiguous(from.sizes());
  }
  return copy_from(from, to, false);
}

constexpr c10::DispatchKeySet keys{c10::DispatchKey::PrivateUse1};

at::Tensor empty(at::IntArrayRef size, c10::optional<at::ScalarType> type,
                 c10::optional<at::Layout>, c10::optional<at::Device> device,
                 c10::optional<bool>, c10::optional<at::MemoryFormat> format) {
  c10::OptionalDeviceGuard guard{device};
  return at::detail::empty_generic(size, &allocator, keys,
                                   type.value_or(at::kFloat), format);
}

at::Tensor empty_strided(at::IntArrayRef size, at::IntArrayRef stride,
                         c10::optional<at::ScalarType> type,
                         c10::optional<at::Layout>,
                         c10::optional<at::Device> device,
                         c10::optional<bool>) {
  c10::OptionalDeviceGuard guard{device};
  return at::detail::empty_strided_generic(size, stride, &allocator, keys,
                                           type.value_or(at::kFloat));
}

at::Tensor convolution(const at::Tensor& input, const at::Tensor& weight,
                       const c10::optional<at::Tensor>& bias,
                       at::IntArrayRef stride, at::IntArrayRef padding,
                       at::IntArrayRef dilation, bool transposed,
                       at::IntArrayRef output_padding, int64_t groups) {
  operation device_operation;
  c10::optional<at::Tensor> here;
  if (bias && bias->defined())
    here = host_read(*bias);
  return at::convolution(host_read(input), host_read(weight), here, stride,
                         padding, dilation, transposed, output_padding, groups)
    .to(input.device());
}

std::tuple<at::Tensor, at::Tensor, at::Tensor>
convolution_backward(const at::Tensor& gradient, const at::Tensor& input,
                     const at::Tensor& weight, at::IntArrayRef stride,
                     at::IntArrayRef padding, at::IntArrayRef dilation,
                     bool transposed, at::IntArrayRef output_padding,
                     int64_t groups, std::array<bool, 3> wanted) {
  operation device_operation;
  std::array biases{weight.size(transposed ? 1 : 0)
                    * (transposed ? groups : 1)};
  auto [x, y, z] = at::convolution_backward(
    host_read(gradient), host_read(input), host_read(weight),
    at::IntArrayRef{biases}, stride, padding, dilation, transposed,
    output_padding, groups, wanted);
  auto there = [&](const at::Tensor& t) {
    return t.defined() ? t.to(input.device()) : t;
  };
  return {there(x), there(y), there(z)};
}

/// Needs its own implementation, because the operator schema does not declare
/// that it writes the running statistics.
std::tuple<at::Tensor, at::Tensor, at::Tensor>
batch_norm(const at::Tensor& input, const c10::optional<at::Tensor>& weight,
           const c10::optional<at::Tensor>& bias,
           const c10::optional<at::Tensor>& mean,
           const c10::optional<at::Tensor>& variance, bool training,
           double momentum, double eps) {
  operation device_operation;
  auto here = [](const c10::optional<at::Tensor>& x) {
    return x && x->defined() ? c10::make_optional(host_read(*x)) : c10::nullopt;
  };
  auto kept = [&](const c10::optional<at::Tensor>& tensor) {
    return tensor && tensor->defined() && training
             ? c10::make_optional(host_write(*tensor))
             : here(tensor);
  };
  auto [x, y, z] = at::native_batch_norm(host_read(input), here(weight),
                                         here(bias), kept(mean), kept(variance),
                                         training, momentum, eps);
  return {x.to(input.device()), y.to(input.device()), z.to(input.device())};
}

/// Avoids the generic fallback, which would copy the whole source tensor.
at::Tensor index_select(const at::Tensor& from, int64_t dim,
                        const at::Tensor& index) {
  operation device_operation;
  return host_read(from).index_select(dim, host_read(index)).to(from.device());
}

void run_on_cpu(const c10::OperatorHandle& what, torch::jit::Stack* stack) {
  // These operators synchronize, because the host needs the result's value or
  // size.
  const auto& name = what.schema().name();
  auto waits = name == "aten::_local_scalar_dense" || name == "aten::nonzero"
               || name == "aten::equal";
  auto first = torch::jit::peek(*stack, 0, what.schema().arguments().size());
  if (waits)
    log_action(first.toTensor().device(), "read", 0);
  {
    operation device_operation;
    at::native::cpu_fallback(what, stack);
  }
  if (waits)
    finish();
}

TORCH_LIBRARY_IMPL(_, PrivateUse1, m) {
  m.fallback(torch::CppFunction::makeFromBoxedFunction<&run_on_cpu>());
}

TORCH_LIBRARY_IMPL(aten, PrivateUse1, m) {
  m.impl("empty.memory_format", empty);
  m.impl("empty_strided", empty_strided);
  m.impl("_copy_from", copy_from);
  m.impl("_copy_from_and_resize", copy_from_and_resize);
  m.impl("view", at::native::view);
  m.impl("as_strided", at::native::as_strided_tensorimpl);
  m.impl("_reshape_alias", at::native::_reshape_alias);
  m.impl(
    "set_.source_Storage",
    static_cast<at::Tensor& (*)(at::Tensor&, at::Storage)>(at::native::set_));
  m.impl("set_.source_Storage_storage_offset", at::native::set_storage_cpu_);
  m.impl("index_select", index_select);
  m.impl("native_batch_norm", batch_norm);
  m.impl("convolution_overrideable", convolution);
  m.impl("convolution_backward_overrideable", convolution_backward);
}

const auto registered = [] {
  c10::SetAllocator(emulated_device.type(), &allocator);
  at::RegisterPrivateUse1HooksInterface(new emulated_hooks);
  // Autograd ignores a backend until its name is registered.
  c10::register_privateuse1_backend("privateuseone");
  return true;
}();

} // namespace

c10::Device device_to_test() {
  const auto* name = std::getenv("CAPS_TEST_DEVICE");
  if (name == nullptr)
    return emulated_device;
  c10::Device result{name};
  return {result.type(), std::max<c10::DeviceIndex>(result.index(), 0)};
}

} // namespace caps::test
