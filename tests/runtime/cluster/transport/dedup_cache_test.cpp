// Tests deduplication of payloads sent to several nodes over one link.

#include "tests/support/catch.hpp"

#include "messages/actors.hpp"
#include "tests/messages/support.hpp"
#include "tests/runtime/cluster/transport/link_end.hpp"

namespace dedup_cache_test {

using namespace caps;
using namespace caps::test;

namespace {

constexpr int64_t numel = 100'000;
constexpr size_t bytes = numel * sizeof(float);

tensor_payload full_of(int64_t value) {
  return make_payload<float>(
    element_type::float32, {numel},
    std::vector<float>(numel, static_cast<float>(value)));
}

struct two_hosts : system_fixture {
  std::unique_ptr<link_end> end(size_t i) {
    return std::make_unique<link_end>(
      system, std::make_unique<plain_stream>(sockets[i]), limits);
  }

  std::array<int, 2> sockets = socket_pair();
  wire_limits limits{
    .vector_bytes = bytes, .slots = {}, .waiting_bytes = 6 * bytes, .nodes = 8};
};

size_t payloads_sent_by(const link_end& x) {
  size_t result = 0;
  for (const auto& edge : x.traffic().sent)
    result += edge.bytes;
  return result / bytes;
}

} // namespace

TEST_CASE_METHOD(two_hosts, "a payload for several nodes crosses the link once",
                 "[dedup_cache]") {
  auto a = end(0), b = end(1);
  std::vector<protocol_message> sent;
  // Two senders alternate, each with one shared and one per-receiver payload.
  for (int64_t step = 1; step <= 5; ++step) {
    std::array weights{full_of(step), full_of(-step)};
    for (node_id to = 4; to < 8; ++to)
      for (node_id from : {0, 1}) {
        sent.push_back(
          message_with({}, {full_of(std::ssize(sent)), weights[size_t(from)]}));
        a->send(caf::make_message(sent.back()), from, to);
      }
  }
  REQUIRE(b->wait([&] { return b->arrived.size() == sent.size(); }));
  auto received = [&](size_t message, size_t field) {
    return tensor_in(b->arrived[message].get_as<protocol_message>(0), field);
  };
  for (size_t i = 0; i < sent.size(); ++i) {
    CHECK(received(i, 0) == tensor_in(sent[i], 0));
    CHECK(received(i, 1) == tensor_in(sent[i], 1));
  }
  // A sender's first repetition is not cached yet.
  CHECK(payloads_sent_by(*a) == sent.size() + 2 * (5 + 1));
  // Only the repeated payload of the last message stays cached.
  std::weak_ptr own = received(sent.size() - 1, 0).storage();
  std::weak_ptr old = received(8, 1).storage();
  b->drop();
  CHECK(own.expired());
  CHECK(old.expired());
}

TEST_CASE_METHOD(two_hosts, "payloads that the cache cannot hold are repeated",
                 "[dedup_cache]") {
  limits.vector_bytes = bytes / 25; // the cache holds two payloads
  auto a = end(0), b = end(1);
  auto sent = message_with({}, {full_of(1), full_of(2), full_of(3)});
  for (node_id to = 4; to < 8; ++to)
    a->send(caf::make_message(sent), 0, to);
  REQUIRE(b->wait([&] { return b->arrived.size() == 4; }));
  CHECK((write(b->arrived[3].get_as<protocol_message>(0)) == write(sent)));
  CHECK(payloads_sent_by(*a) == 3 + 3 + 1 + 1);
}

} // namespace dedup_cache_test
