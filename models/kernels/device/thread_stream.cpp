// Gives each compute thread its own device stream, so that threads can use a
// GPU concurrently.

#include "models/kernels/device/thread_stream.hpp"

#include <c10/core/Event.h>
#include <c10/core/impl/VirtualGuardImpl.h>

#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// Returns this thread's stream, or `nullopt` if the device has no stream pool.
/// The stream is fixed because the allocator reuses memory per stream.
std::optional<c10::Stream> stream_of_thread(c10::Device device) {
  thread_local std::map<std::pair<c10::DeviceType, c10::DeviceIndex>,
                        std::optional<c10::Stream>>
    known;
  auto [place, is_new]
    = known.try_emplace({device.type(), device.index()}, std::nullopt);
  if (is_new) {
    try {
      c10::impl::VirtualGuardImpl guard{device.type()};
      place->second = guard.getStreamFromGlobalPool(device);
    } catch (const c10::Error&) {
      // The device has no stream pool.
    }
  }
  return place->second;
}

/// Sets the thread's current stream for the lifetime of the object.
class stream_switch {
public:
  explicit stream_switch(c10::Stream to)
    : guard_(to.device_type()), before_(guard_.exchangeStream(to)) {}

  ~stream_switch() { guard_.exchangeStream(before_); }

  stream_switch(const stream_switch&) = delete;
  stream_switch& operator=(const stream_switch&) = delete;

private:
  c10::impl::VirtualGuardImpl guard_;
  c10::Stream before_;
};

} // namespace

std::function<void()> on_thread_stream(c10::Device device,
                                       std::function<void()> work) {
  if (device.is_cpu() || !stream_of_thread(device))
    return work;
  // The inputs of `work` may still be pending on the caller's stream. Record an
  // event there, for the executing thread's stream to wait on.
  auto before = std::make_shared<c10::Event>(device.type());
  c10::impl::VirtualGuardImpl guard{device.type()};
  before->record(guard.getStream(device));
  return [device, before = std::move(before), work = std::move(work)] {
    auto stream = stream_of_thread(device).value();
    stream_switch on_stream{stream};
    before->block(stream);
    try {
      work();
    } catch (...) {
      // Queued kernels may still use tensors that are about to be freed.
      stream.synchronize();
      throw;
    }
    stream.synchronize();
  };
}

} // namespace caps
