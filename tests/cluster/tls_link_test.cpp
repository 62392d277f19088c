// Tests a TLS link between hosts, with both endpoints in one process.

#include "tests/support/catch.hpp"

#include "messages/actors.hpp"
#include "messages/base/errors.hpp"
#include "tests/cluster/support/tls_pair.hpp"
#include "tests/messages/support.hpp"
#include "tests/runtime/cluster/transport/link_end.hpp"

#include <array>
#include <thread>

namespace tls_link_test {

using namespace caps;
using namespace caps::test;
using namespace std::chrono_literals;

namespace {

protocol_message parameters_of(int64_t step, size_t numel) {
  std::vector<float> values(numel, static_cast<float>(step));
  for (size_t i = 0; i < numel; i += 97)
    values[i] += static_cast<float>(i);
  auto weights = make_payload<float>(element_type::float32,
                                     {static_cast<int64_t>(numel)}, values);
  return message_with({0, step, static_cast<uint64_t>(step), 7}, {weights});
}

void send(link_end& from, const protocol_message& x) {
  from.send(caf::make_message(x));
}

const protocol_message& at(const link_end& end, size_t i) {
  return end.arrived[i].get_as<protocol_message>(0);
}

constexpr size_t large = 300'000;

/// Shared memory is disabled.
const wire_limits limits{large * sizeof(float), {}, 64 * large * sizeof(float)};

} // namespace

TEST_CASE_METHOD(system_fixture, "messages arrive intact and in order over TLS",
                 "[tls_link]") {
  auto numel = GENERATE(size_t{0}, size_t{500}, size_t{4096}, large);
  auto streams = connected_streams();
  link_end a{system, std::move(streams[0]), limits};
  link_end b{system, std::move(streams[1]), limits};
  constexpr int64_t count = 40;
  // Send in both directions concurrently.
  std::thread other{[&] {
    for (int64_t i = 0; i < count; ++i)
      send(b, parameters_of(-i, numel));
  }};
  for (int64_t i = 0; i < count; ++i)
    send(a, parameters_of(i, numel));
  other.join();
  REQUIRE(b.wait([&] { return b.arrived.size() == count; }, 30s));
  REQUIRE(a.wait([&] { return a.arrived.size() == count; }, 30s));
  for (int64_t i = 0; i < count; ++i) {
    CHECK(at(b, size_t(i)).stamp.step == i);
    CHECK(tensor_in(at(b, size_t(i))) == tensor_in(parameters_of(i, numel)));
    CHECK(tensor_in(at(a, size_t(i))) == tensor_in(parameters_of(-i, numel)));
  }
  CHECK(a.broken + b.broken == "");
  CHECK(a.replaced.empty());
}

TEST_CASE_METHOD(system_fixture,
                 "a partially sent message is completed when superseded",
                 "[tls_link]") {
  auto streams = connected_streams();
  auto small = limits;
  small.waiting_bytes = 3 * large * sizeof(float);
  small.drop_superseded = true;
  link_end a{system, std::move(streams[0]), small};
  // The receiver is not reading yet; the send queue must stay bounded.
  std::weak_ptr<const payload_storage> kept[50];
  for (int64_t i = 0; i < 50; ++i) {
    auto outgoing = parameters_of(i, large);
    kept[i] = tensor_in(outgoing).storage();
    send(a, outgoing);
  }
  auto alive
    = std::ranges::count_if(kept, [](const auto& x) { return !x.expired(); });
  CHECK(alive <= 5);
  CHECK_FALSE(a.replaced.empty());
  link_end late{system, std::move(streams[1]), limits};
  REQUIRE(late.wait(
    [&] {
      return !late.arrived.empty()
             && at(late, late.arrived.size() - 1).stamp.step == 49;
    },
    30s));
  for (size_t i = 0; i < late.arrived.size(); ++i) {
    const auto& x = at(late, i);
    CHECK(tensor_in(x) == tensor_in(parameters_of(x.stamp.step, large)));
  }
  CHECK(late.arrived.size() < 10);
  CHECK(late.broken == "");
}

TEST_CASE_METHOD(system_fixture, "a closed peer is detected", "[tls_link]") {
  auto streams = connected_streams();
  link_end a{system, std::move(streams[0]), limits};
  { link_end b{system, std::move(streams[1]), limits}; }
  CHECK(a.wait([&] { return a.closed; }, 30s));
  CHECK(a.broken == "");
}

} // namespace tls_link_test
