// Tests a link between local processes, with both endpoints in one process.

#include "tests/support/catch.hpp"

#include "messages/actors.hpp"
#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/data_plane.hpp"
#include "runtime/os/fd_passing.hpp"
#include "tests/messages/support.hpp"
#include "tests/runtime/cluster/transport/link_end.hpp"
#include "tests/support/process.hpp"

#include <caf/blocking_actor.hpp>
#include <caf/scoped_actor.hpp>

#include <atomic>
#include <optional>
#include <thread>

#include <sys/socket.h>
#include <unistd.h>

namespace wire_link_test {

using namespace caps;
using namespace caps::test;
using namespace std::chrono_literals;

namespace {

std::unique_ptr<byte_stream> over(int socket) {
  return std::make_unique<plain_stream>(socket);
}

/// Returns parameters filled with the value `step`.
protocol_message parameters_of(int64_t step, size_t numel) {
  auto weights
    = make_payload<float>(element_type::float32, {static_cast<int64_t>(numel)},
                          std::vector<float>(numel, static_cast<float>(step)));
  return message_with({0, step, static_cast<uint64_t>(step), 7}, {weights});
}

bool holds(const protocol_message& msg, int64_t step, size_t numel) {
  return msg.stamp.step == step && msg.stamp.version == 7
         && tensor_in(msg) == tensor_in(parameters_of(step, numel));
}

constexpr size_t large = 100'000;

wire_limits limits_with(uint32_t slots) {
  return {large * sizeof(float),
          {large * sizeof(float), slots},
          8 * large * sizeof(float)};
}

/// Returns the settings for one of two processes; its peer may send only as
/// node 0.
data_plane::settings settings_of(size_t other,
                                 std::unique_ptr<byte_stream> stream,
                                 std::string& problems) {
  data_plane::settings options;
  options.streams.resize(2);
  options.streams[other] = std::move(stream);
  options.limits.assign(2, limits_with(4));
  options.authorize = [](size_t, node_id from, node_id, const caf::message&) {
    return std::string{from == 0 ? "" : "an unauthorized message"};
  };
  options.broken = [&](size_t, const std::string& text) { problems += text; };
  options.note = [&](const std::string& text) { problems += text; };
  return options;
}

} // namespace

TEST_CASE_METHOD(system_fixture, "messages arrive intact and in order",
                 "[wire_link]") {
  auto numel = GENERATE(size_t{0}, size_t{1}, size_t{500}, large);
  auto slots = GENERATE(0u, 1u, 3u, 64u);
  auto sockets = socket_pair();
  INFO(numel << " elements, " << slots << " slots");
  link_end a{system, over(sockets[0]), limits_with(slots)};
  link_end b{system, over(sockets[1]), limits_with(slots)};
  constexpr int64_t count = 40;
  for (int64_t i = 0; i < count; ++i) {
    // Send in both directions concurrently.
    a.send(caf::make_message(parameters_of(i, numel)));
    b.send(caf::make_message(parameters_of(-i, numel)), 1, 0);
    auto caught_up = [&](link_end& x) {
      return x.wait([&] { return x.arrived.size() + 3 > size_t(i); });
    };
    REQUIRE(caught_up(a));
    REQUIRE(caught_up(b));
  }
  REQUIRE(b.wait([&] { return b.arrived.size() == count; }));
  REQUIRE(a.wait([&] { return a.arrived.size() == count; }));
  for (int64_t i = 0; i < count; ++i) {
    CHECK(holds(b.arrived[size_t(i)].get_as<protocol_message>(0), i, numel));
    CHECK(holds(a.arrived[size_t(i)].get_as<protocol_message>(0), -i, numel));
  }
  CHECK(a.broken + b.broken == "");
}

TEST_CASE_METHOD(system_fixture, "messages of every kind arrive",
                 "[wire_link]") {
  auto sockets = socket_pair();
  link_end a{system, over(sockets[0]), limits_with(2)};
  link_end b{system, over(sockets[1]), limits_with(2)};
  auto big = tensor_in(parameters_of(1, large));
  auto small = tensor_in(parameters_of(2, 40));
  auto nested = message_with({3, 4, 5, 6}, {big, {}});
  nested.body.attachments = {caf::make_message(node_report{{}, 0, small})};
  a.send(caf::make_message(message_with({3, 4, 5, 6}, {big, small})));
  a.send(caf::make_message(message_with({1, 2, 3, 4}, {})));
  a.send(caf::make_message(nested));
  REQUIRE(b.wait([&] { return b.arrived.size() == 3; }));
  const auto& received = b.arrived[0].get_as<protocol_message>(0);
  CHECK(tensor_in(received, 0) == big);
  CHECK(tensor_in(received, 1) == small);
  CHECK(b.arrived[1].get_as<protocol_message>(0).stamp.sequence == 3);
  const auto& later_message = b.arrived[2].get_as<protocol_message>(0);
  CHECK(tensor_in(later_message, 0) == big);
  CHECK(tensor_in(later_message, 1).empty());
  CHECK(later_message.body.attachments.at(0).get_as<node_report>(0).weights
        == small);
}

TEST_CASE_METHOD(system_fixture, "types are checked, but not the text",
                 "[wire_link]") {
  auto sockets = socket_pair();
  link_end a{system, over(sockets[0]), limits_with(2)};
  link_end b{system, over(sockets[1]), limits_with(2)};
  auto arrives = [&](const caf::message& content) {
    a.send(content);
    REQUIRE(b.wait([&] { return !b.broken.empty() || !b.arrived.empty(); }));
    return b.broken.empty();
  };
  auto attach = [](caf::message value, int depth = 1) {
    for (int i = 0; i < depth; ++i)
      value
        = caf::make_message(protocol_message{.body = {.attachments = {value}}});
    return value;
  };
  SECTION("a log line that names types") {
    std::string text;
    for (int i = 0; i < 20; ++i)
      text += "@<>+@message in caps::protocol_message ";
    CHECK(arrives(caf::make_message(node_event{.stamp = {}, .text = text})));
  }
  SECTION("an attached number") {
    CHECK(arrives(attach(caf::make_message(int64_t{1}))));
  }
  SECTION("an attached exit message") {
    CHECK_FALSE(arrives(attach(caf::make_message(caf::exit_msg{}))));
  }
  SECTION("a list of messages, whose elements CAF would load unchecked") {
    auto list = caf::make_message(std::vector{caf::make_message(1)});
    CHECK_FALSE(arrives(attach(list, GENERATE(0, 1))));
  }
  SECTION("deep nesting") {
    CHECK_FALSE(arrives(attach(caf::make_message(stop_training{}), 9)));
  }
  SECTION("system messages") {
    CHECK_FALSE(
      arrives(GENERATE(caf::make_message(caf::exit_msg{}),
                       caf::make_message(caf::sys_atom_v, caf::get_atom_v,
                                         std::string{"info"}))));
  }
}

TEST_CASE_METHOD(system_fixture, "a message at the sender's limits arrives",
                 "[wire_link]") {
  auto sockets = socket_pair();
  auto limits = limits_with(2);
  link_end a{system, over(sockets[0]), limits};
  link_end b{system, over(sockets[1]), limits};
  auto small = make_payload<float>(
    element_type::float32, std::vector<int64_t>(payload_rank_max, 1), {7});
  auto sent = parameters_of(1, 3 * large); // it fits in no slot
  sent.body.compressed.assign(
    message_fields_max - 1,
    {std::string(field_name_bytes_max, 'x'), {0, 1, small, small, small}});
  check_message_limits(system, sent, limits.vector_bytes);
  a.send(caf::make_message(sent));
  REQUIRE(b.wait([&] { return b.closed || !b.arrived.empty(); }, 100s));
  REQUIRE(b.broken == "");
  CHECK((write(b.arrived[0].get_as<protocol_message>(0)) == write(sent)));
}

TEST_CASE_METHOD(system_fixture, "the sender names the limit that it exceeds",
                 "[wire_link]") {
  auto refusal_of = [&](const protocol_message& content) -> std::string {
    try {
      check_message_limits(system, content, large);
      return "";
    } catch (const error& e) {
      return e.what();
    }
  };
  auto content = parameters_of(1, size_t{1} << 18); // 1 MiB
  auto& body = content.body;
  auto field = body.tensors[0];
  SECTION("fields") {
    body.scalars.resize(message_fields_max);
    CHECK_THAT(refusal_of(content), contains("it has 16385 fields"));
  }
  SECTION("names") {
    body.tensors[0].name.resize(field_name_bytes_max + 1, 'x');
    CHECK_THAT(refusal_of(content), contains("has 257 bytes"));
  }
  SECTION("dimensions") {
    body.tensors[0].value = make_payload<float>(
      element_type::float32, std::vector<int64_t>(9, 1), {7});
    CHECK_THAT(refusal_of(content), contains("field '0' has 9 dimensions"));
  }
  SECTION("bytes, with those of attachments") {
    body.tensors.resize(256, field);
    CHECK(refusal_of(content) == "");
    body.attachments = {caf::make_message(node_report{{}, 0, field.value})};
    CHECK_THAT(refusal_of(content), contains("this model is 268435456"));
  }
  SECTION("the state for a joining node") {
    state_transfer state;
    state.rest.assign(257, field.value);
    CHECK_THROWS_WITH(check_message_limits(state, large),
                      contains("copied_on_join"));
  }
}

TEST_CASE_METHOD(system_fixture, "shared-memory slots are reused",
                 "[wire_link]") {
  auto sockets = socket_pair();
  link_end a{system, over(sockets[0]), limits_with(2)};
  link_end b{system, over(sockets[1]), limits_with(2)};
  std::set<const std::byte*> places;
  for (int64_t i = 0; i < 20; ++i) {
    a.send(caf::make_message(parameters_of(i, large)));
    REQUIRE(b.wait([&] { return b.arrived.size() == 1; }));
    const auto& received = b.arrived[0].get_as<protocol_message>(0);
    CHECK(holds(received, i, large));
    places.insert(tensor_in(received).storage()->host_data());
    b.drop();
  }
  CHECK(places.size() <= 2);
}

TEST_CASE_METHOD(system_fixture, "a full queue blocks the sender",
                 "[wire_link]") {
  constexpr int64_t steps = 60;
  auto sockets = socket_pair();
  auto limits = limits_with(0);
  std::atomic<int64_t> sent{0};
  link_end a{system, over(sockets[0]), limits};
  std::jthread sender{[&] {
    for (; sent < steps; ++sent)
      a.send(caf::make_message(parameters_of(sent, large)));
  }};
  std::this_thread::sleep_for(200ms);
  CHECK(sent <= 10);
  SECTION("until the receiver reads") {
    link_end b{system, over(sockets[1]), limits};
    REQUIRE(b.wait([&] { return b.arrived.size() == steps; }));
    for (int64_t i = 0; i < steps; ++i)
      CHECK(holds(b.arrived[static_cast<size_t>(i)].get_as<protocol_message>(0),
                  i, large));
    sender.join();
  }
  SECTION("until the receiver disconnects") {
    ::close(sockets[1]);
    sender.join();
    CHECK(sent == steps);
  }
}

TEST_CASE_METHOD(system_fixture, "a malformed frame fails the link",
                 "[wire_link]") {
  auto sockets = socket_pair();
  auto limits = limits_with(2);
  limits.message_bytes = limits.vector_bytes;
  limits.vector_bytes = 100;
  limits.nodes = 1;
  link_end b{system, over(sockets[1]), limits};
  slot_shape shape = limits.slots;
  wire_header head;
  wire_entry entry;
  std::string expected;
  auto bad
    = GENERATE("text", "magic", "payloads", "length", "memory", "slot",
               "payload", "type", "settings", "kept", "keep", "total", "cache");
  std::string text;
  std::string description = bad;
  if (description == "memory") {
    shape.count = 1;
    expected = "unsealed or has the wrong size";
  }
  link_end a{system, over(sockets[0]), {large * 4, shape, large}};
  if (description == "magic") {
    head.magic = 1;
    expected = "invalid frame header";
  } else if (description == "payloads") {
    head.payloads = message_payloads_max + 1;
    expected = "invalid frame header";
  } else if (description == "length") {
    head.message_bytes = 1u << 30;
    expected = "invalid frame header";
  } else if (description == "text") {
    text = "x";
    expected = "malformed message";
  } else if (description == "type") {
    // Each nesting level takes two bytes.
    text = std::string{"\0\0\x11@<>+@config_value", 20}
           + std::string(50'000, '\7');
    expected = "unexpected_message";
  } else if (description == "settings") {
    // A dictionary whose only key is empty, and has such a value.
    text
      = std::string{"\0\0\x0c@<>+settings\1\0", 17} + std::string(50'000, '\7');
    expected = "unexpected_message";
  } else if (description == "slot") {
    head.payloads = 1;
    entry = {.bytes = 16, .slot = 2};
    expected = "slot 2";
  } else if (description == "kept") {
    head.payloads = 1;
    entry.reuse = payload_reuse::kept;
    expected = "payload that is not cached";
  } else if (description == "keep") { // not a valid node
    head.payloads = 1;
    entry.reuse = payload_reuse::keep;
    expected = "invalid cache mode";
  } else if (description == "total") {
    head.payloads = 2;
    entry.bytes = 200'001;
    expected = "the limit is 400000 for the whole message";
  } else if (description == "cache") {
    head.from = 0;
    head.payloads = 2;
    entry = {.bytes = 4000, .reuse = payload_reuse::keep};
    expected = "does not fit in the cache";
  } else if (description == "payload") {
    head.payloads = 1;
    entry.bytes = uint64_t{1} << 30;
    expected = "1073741824 bytes, but the limit is 400000";
  }
  INFO(description);
  if (!text.empty())
    head.message_bytes = static_cast<uint32_t>(text.size());
  std::string bytes(reinterpret_cast<const char*>(&head), sizeof head);
  bytes += text;
  for (uint32_t i = 0; i < std::min(head.payloads, 2u); ++i)
    bytes.append(reinterpret_cast<const char*>(&entry), sizeof entry);
  // The peer may already have closed the socket.
  static_cast<void>(
    ::send(sockets[0], bytes.data(), bytes.size(), MSG_NOSIGNAL));
  REQUIRE(b.wait([&] { return !b.broken.empty() || !b.arrived.empty(); }));
  CHECK_THAT(b.broken, contains(expected));
  CHECK(b.arrived.empty());
}

TEST_CASE_METHOD(system_fixture, "proxies forward messages to remote nodes",
                 "[wire_link]") {
  auto sockets = socket_pair();
  caf::scoped_actor receiver{system};
  std::string problems;
  {
    data_plane first{system, settings_of(1, over(sockets[0]), problems)};
    data_plane second{system, settings_of(0, over(sockets[1]), problems)};
    first.start({});
    second.start({{1, caf::actor{receiver}}});
    auto way = first.make_proxy(0, 1, 1);
    for (int64_t i = 0; i < 10; ++i)
      caf::anon_send(way, parameters_of(i, large));
    for (int64_t i = 0; i < 10; ++i)
      receiver->receive(
        [&](const protocol_message& x) { CHECK(holds(x, i, large)); },
        caf::after(10s) >> [] { FAIL("timed out waiting for a message"); });
  }
  CHECK(problems == "");
}

TEST_CASE_METHOD(system_fixture,
                 "messages to different actors of a process stay in order",
                 "[wire_link]") {
  auto sockets = socket_pair();
  caf::scoped_actor receiver{system};
  std::string problems;
  {
    data_plane first{system, settings_of(1, over(sockets[0]), problems)};
    data_plane second{system, settings_of(0, over(sockets[1]), problems)};
    first.start({});
    second.start({{1, caf::actor{receiver}}, {2, caf::actor{receiver}}});
    std::array ways{first.make_proxy(0, 1, 1), first.make_proxy(0, 2, 1)};
    // For example, a node's final parameters and its completion notice.
    for (int64_t i = 0; i < 50; ++i) {
      caf::anon_send(ways[0], parameters_of(2 * i, large));
      caf::anon_send(ways[1], parameters_of(2 * i + 1, 1));
      for (auto step : {2 * i, 2 * i + 1})
        receiver->receive(
          [&](const protocol_message& x) { CHECK(x.stamp.step == step); },
          caf::after(10s) >> [] { FAIL("timed out waiting for a message"); });
    }
  }
  CHECK(problems == "");
}

TEST_CASE_METHOD(system_fixture,
                 "a restarted process is reached over a new stream",
                 "[wire_link]") {
  caf::scoped_actor receiver{system};
  auto expect = [&](int64_t step) {
    receiver->receive(
      [&](const protocol_message& x) { CHECK(holds(x, step, large)); },
      caf::after(10s) >> [] { FAIL("timed out waiting for a message"); });
  };
  auto sockets = socket_pair();
  std::string problems; // includes process exits
  std::atomic<int> closed{0};
  auto settings = settings_of(1, over(sockets[0]), problems);
  settings.closed = [&](size_t) { ++closed; };
  data_plane first{system, std::move(settings)};
  auto second = std::make_unique<data_plane>(
    system, settings_of(0, over(sockets[1]), problems));
  first.start({});
  second->start({{1, caf::actor{receiver}}});
  auto way = first.make_proxy(0, 1, 1);
  REQUIRE(wait_until([&] { return !first.is_opening(1); }));
  caf::anon_send(way, parameters_of(1, large));
  expect(1);
  second.reset();
  REQUIRE(wait_until([&] { return closed == 1; }));
  SECTION("replaced directly") {
    sockets = socket_pair();
    first.replace(1, over(sockets[0]));
  }
  SECTION("passed as a descriptor by another process") {
    int ends[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0);
    first.take_streams_from(ends[0]);
    sockets = socket_pair();
    REQUIRE(send_fd(ends[1], sockets[0], 7)); // unknown process
    REQUIRE(send_fd(ends[1], sockets[0], 1));
    ::close(sockets[0]);
    ::close(ends[1]);
  }
  REQUIRE(wait_until([&] { return first.is_opening(1); }));
  second = std::make_unique<data_plane>(
    system, settings_of(0, over(sockets[1]), problems));
  second->start({{1, caf::actor{receiver}}});
  REQUIRE(wait_until([&] { return !first.is_opening(1); }));
  caf::anon_send(way, parameters_of(3, large));
  expect(3);
  auto sent = first.traffic().sent;
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].messages == 2);
  first.end(1);
  CHECK(wait_until([&] { return closed == 2; }));
}

namespace {

struct route_config : message_config {
  route_config() {
    add_message_type<peer_started>("caps::peer_started");
    add_message_type<peer_evicted>("caps::peer_evicted");
    add_message_type<relayed_bytes>("caps::relayed_bytes");
    add_message_type<route_report>("caps::route_report");
  }
};

/// Two node processes, on hosts "a" and "b", that are connected only to the
/// head. Node process 1 does not read yet.
struct relay_fixture {
  static constexpr size_t head_index = 2;

  relay_fixture() {
    auto at_head = plane_settings();
    for (uint32_t i = 0; i < 2; ++i) {
      auto sockets = socket_pair();
      at_head.streams[i] = over(sockets[0]);
      auto own = plane_settings();
      own.streams[head_index] = over(sockets[1]);
      own.head = head_index;
      own.route = [this](const caf::message& msg) {
        ++route_messages;
        if (msg.match_elements<relayed_bytes>())
          caf::anon_send(caf::actor{receiver}, msg.get_as<relayed_bytes>(0));
      };
      planes[i].emplace(system, std::move(own));
      send(i, peer_started{i, 0, i == 0 ? "a" : "b", "", 1});
    }
    head.emplace(system, std::move(at_head));
    head->start({});
    planes[0]->start({});
    REQUIRE(wait_until([&] { return route_messages == 2; }));
  }

  data_plane::settings plane_settings() {
    data_plane::settings options;
    options.streams.resize(3);
    options.limits.assign(3, limits_with(0));
    options.authorize = [](size_t, node_id, node_id, const caf::message&) {
      return std::string{};
    };
    options.broken
      = [this](size_t process, const std::string&) { ++broken[process]; };
    options.note = [this](const std::string& text) {
      caf::anon_send(caf::actor{receiver}, text);
    };
    return options;
  }

  void send(size_t plane_index, auto message) {
    planes[plane_index]->route_sender(head_index)(caf::make_message(message));
  }

  /// Returns the next relayed message or note.
  template <class T>
  T next() {
    T result{};
    receiver->receive([&](const T& x) { result = x; },
                      caf::after(10s) >> [] {});
    return result;
  }

  route_config config;
  caf::actor_system system{config};
  caf::scoped_actor receiver{system};
  std::atomic<int> route_messages{0};
  std::array<std::atomic<int>, 3> broken{};
  std::array<std::optional<data_plane>, 2> planes;
  std::optional<data_plane> head;
};

} // namespace

TEST_CASE_METHOD(relay_fixture, "the head relays in order, with backpressure",
                 "[wire_link]") {
  constexpr int64_t count = 100;
  std::atomic<int64_t> sent{0};
  // Unlike `route_sender`, a proxy blocks while the queue is full.
  std::jthread sender{
    [&, proxy = planes[0]->make_proxy(no_node, no_node, head_index)] {
      for (; sent < count; ++sent)
        caf::anon_send(
          proxy, relayed_bytes{1, 0, tensor_in(parameters_of(sent, large))});
    }};
  // Each of the two queues holds 8 messages.
  CHECK(wait_until([&] { return sent >= 14; }));
  std::this_thread::sleep_for(300ms);
  CHECK(sent < 25);
  SECTION("until the receiver reads") {
    planes[1]->start({});
    for (int64_t i = 0; i < count; ++i) {
      auto message = next<relayed_bytes>();
      REQUIRE(message.peer == 0);
      REQUIRE(message.bytes == tensor_in(parameters_of(i, large)));
    }
  }
  SECTION("until the receiver is evicted, which the full queue cannot delay") {
    caf::anon_send(head->make_proxy(-2, 1, 1), parameters_of(0, large));
    head->end(1);
    head->announce({1, 0});
    CHECK(wait_until([&] { return route_messages == 3; }));
  }
  sender.join();
}

TEST_CASE_METHOD(relay_fixture, "the head rejects invalid route messages",
                 "[wire_link]") {
  SECTION("a message for a node") {
    caf::anon_send(planes[0]->make_proxy(0, 1, head_index),
                   parameters_of(0, 1));
  }
  SECTION("the announcement of another process") {
    send(0, peer_started{1, 1, "b", "", 1});
  }
  SECTION("an invalid peer") {
    auto peer = GENERATE(0u, 3u);
    GENERATE(false, true) ? send(0, relayed_bytes{peer})
                          : send(0, route_report{peer});
  }
  CHECK(wait_until([&] { return broken[0] == 1; }));
}

TEST_CASE_METHOD(relay_fixture, "the head reports each cut and its end once",
                 "[wire_link]") {
  for (auto is_cut : {false, true, true, false, false, true})
    send(1, route_report{0, is_cut});
  CHECK_THAT(next<std::string>(), contains("relaying between hosts a and b"));
  CHECK(next<std::string>() == "hosts a and b are connected directly again");
  CHECK_THAT(next<std::string>(), contains("relaying between hosts a and b"));
}

} // namespace wire_link_test
