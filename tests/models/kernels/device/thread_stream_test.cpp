#include "tests/support/catch.hpp"
#include "tests/support/emulated_device.hpp"
#include "tests/support/stream_order.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/device/thread_stream.hpp"

#include <ATen/ops/ones.h>

#include <thread>

namespace thread_stream_test {

using caps::test::emulated_device;

namespace {

at::Tensor device_ones() {
  return at::ones({100}, at::device(emulated_device).dtype(at::kFloat));
}

void run_in_thread(const std::function<void()>& work) {
  std::exception_ptr failure;
  std::thread{[&] {
    try {
      work();
    } catch (...) {
      failure = std::current_exception();
    }
  }}.join();
  if (failure)
    std::rethrow_exception(failure);
}

} // namespace

TEST_CASE("stream_order detects unsynchronized accesses", "[thread_stream]") {
  caps::test::stream_order order;
  order.write(1, 7);
  CHECK_THROWS_AS(order.read(2, 7), caps::error);
  // An event covers only the operations queued before it.
  auto point = order.point(1);
  order.write(1, 8);
  order.wait(2, point);
  order.read(2, 7);
  CHECK_THROWS_AS(order.read(2, 8), caps::error);
  // Concurrent reads are allowed, but a write must wait for all readers.
  order.wait(3, point);
  order.read(3, 7);
  order.finish(2);
  CHECK_THROWS_AS(order.write(1, 7), caps::error);
  order.finish(3);
  order.write(1, 7);
}

TEST_CASE("each thread uses its own device stream", "[thread_stream]") {
  auto x = device_ones();
  x.mul_(2);
  auto work = caps::on_thread_stream(emulated_device, [&] { x.mul_(3); });
  run_in_thread(work);
  // The thread's stream is synchronized on return.
  x.add_(1);
  CHECK(x.cpu()[0].item<float>() == 7);

  // Operations queued after the job was created race with it.
  auto y = device_ones();
  work = caps::on_thread_stream(emulated_device, [&] { y.mul_(3); });
  y.mul_(2);
  CHECK_THROWS(run_in_thread(work));
}

TEST_CASE("a failing job still synchronizes its stream", "[thread_stream]") {
  auto x = device_ones();
  auto work = caps::on_thread_stream(emulated_device, [&] {
    x.mul_(3);
    throw caps::error("enough");
  });
  CHECK_THROWS_AS(run_in_thread(work), caps::error);
  x.add_(1);
  CHECK(x.cpu()[0].item<float>() == 4);
}

} // namespace thread_stream_test
