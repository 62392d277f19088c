// Tests payload transfer between processes that share a device. Both ends of
// the link run in this process.

#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/actors.hpp"
#include "tests/messages/support.hpp"
#include "tests/runtime/cluster/transport/link_end.hpp"
#include "tests/support/far_device.hpp"
#include "tests/support/far_sharing.hpp"

#include <ATen/ops/arange.h>
#include <ATen/ops/equal.h>

using namespace caps;
using namespace caps::test;

namespace {

constexpr int64_t large = 100'000;

parameters parameters_of(const at::Tensor& x) {
  parameters result;
  result.stamp = {0, 1, 2, 7};
  result.weights = to_payload(x);
  return result;
}

class link_pair : public system_fixture {
public:
  link_end end(size_t which, std::vector<c10::Device> devices) {
    constexpr size_t bytes = large * sizeof(double);
    return {system, std::make_unique<plain_stream>(sockets_.at(which)),
            wire_limits{bytes, {bytes, 4}, 8 * bytes, std::move(devices)}};
  }

private:
  std::array<int, 2> sockets_ = socket_pair();
};

} // namespace

TEST_CASE_METHOD(link_pair, "payloads stay on their device",
                 "[device_payloads]") {
  auto a = end(0, {far_device});
  auto b = end(1, {far_device});
  // The first message may be sent before the peer's devices are known.
  a.send(caf::make_message(parameters_of(at::arange(10))));
  b.send(caf::make_message(parameters_of(at::arange(10))), 1, 0);
  REQUIRE(b.wait([&] { return b.arrived.size() == 1; }));
  REQUIRE(a.wait([&] { return a.arrived.size() == 1; }));
  b.drop();
  auto type = GENERATE(at::kFloat, at::kDouble);
  for (int i = 0; i < 20; ++i) {
    auto x = at::arange(large, type).add_(i).to(far_device);
    auto before = far_memory_found();
    a.send(caf::make_message(parameters_of(x)));
    REQUIRE(b.wait([&] { return b.arrived.size() == 1; }));
    CHECK(far_memory_found() == before + 1);
    auto y = to_tensor(b.arrived[0].get_as<parameters>(0).weights);
    CHECK(y.device() == far_device);
    CHECK(at::equal(y.cpu(), x.cpu()));
    // Changing the source must not affect the received copy.
    x.zero_();
    CHECK(y.cpu()[1].item<double>() == i + 1);
    b.drop();
  }
  CHECK(a.broken + b.broken == "");
}

TEST_CASE_METHOD(link_pair, "a process without the device gets payloads too",
                 "[device_payloads]") {
  auto a = end(0, {far_device});
  auto b = end(1, {});
  for (int64_t n : {10L, large}) {
    auto x = at::arange(n, at::kFloat);
    a.send(caf::make_message(parameters_of(x.to(far_device))));
    REQUIRE(b.wait([&] { return b.arrived.size() == 1; }));
    auto y = to_tensor(b.arrived[0].get_as<parameters>(0).weights);
    CHECK(at::equal(y, x));
    b.drop();
  }
  CHECK(a.broken + b.broken == "");
}
