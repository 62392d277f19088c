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
}

TEST_CASE_METHOD(system_fixture, "a closed peer is detected", "[tls_link]") {
  auto streams = connected_streams();
  link_end a{system, std::move(streams[0]), limits};
  { link_end b{system, std::move(streams[1]), limits}; }
  CHECK(a.wait([&] { return a.closed; }, 30s));
  CHECK(a.broken == "");
}

} // namespace tls_link_test
