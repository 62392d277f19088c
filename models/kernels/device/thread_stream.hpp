#pragma once

#include <c10/core/Device.h>

#include <functional>

namespace caps {

/// Wraps `work` to run on the executing thread's own device stream,
/// concurrently with other threads. The wrapper waits for operations that the
/// caller has already queued, and synchronizes before it returns. Returns
/// `work` unchanged for the CPU and devices without streams.
std::function<void()> on_thread_stream(c10::Device device,
                                       std::function<void()> work);

} // namespace caps
