// Tests sessions over a simulated connection and through a faulty TCP proxy.

#include "tests/support/catch.hpp"

#include "runtime/cluster/transport/dial.hpp"
#include "runtime/cluster/transport/listener.hpp"
#include "runtime/cluster/transport/route_selector.hpp"
#include "runtime/cluster/transport/session_protocol.hpp"
#include "runtime/cluster/transport/session_table.hpp"
#include "tests/cluster/support/tcp_proxy.hpp"
#include "tests/support/files.hpp"
#include "tests/support/process.hpp"

#include <algorithm>
#include <array>
#include <future>
#include <random>

#include <sys/socket.h>

namespace session_test {

using namespace caps;
using namespace caps::test;
using namespace std::chrono_literals;

namespace {

using fault = tcp_proxy::fault;

std::string random_bytes(size_t count, unsigned seed) {
  std::minstd_rand random{seed};
  std::string result(count, '\0');
  for (auto& x : result)
    x = static_cast<char>(random() >> 8);
  return result;
}

/// Transfers up to `limit` bytes per call.
struct memory_stream final : byte_stream {
  int handle() const noexcept override { return -1; }

  std::optional<size_t> write(std::span<const iovec> parts) override {
    size_t total = 0;
    for (const auto& part : parts) {
      auto count = std::min(part.iov_len, limit - total);
      output.append(static_cast<const char*>(part.iov_base), count);
      total += count;
    }
    return total;
  }

  std::optional<size_t> read(std::span<const iovec> parts) override {
    size_t total = 0;
    for (const auto& part : parts)
      total += input.copy(static_cast<char*>(part.iov_base),
                          std::min(part.iov_len, limit - total), total);
    input.erase(0, total);
    return total;
  }

  std::string input;
  std::string output;
  size_t limit = SIZE_MAX;
};

struct simulated_end {
  void step(simulated_end& peer) {
    protocol.collect(application);
    protocol.transmit(connection);
    peer.connection.input += std::exchange(connection.output, {});
    protocol.receive(connection);
    protocol.transmit(relay, session_route::relay);
    peer.relay.input += std::exchange(relay.output, {});
    protocol.receive(relay, session_route::relay);
    protocol.deliver(application);
  }

  session_protocol protocol;
  memory_stream application;
  memory_stream connection;
  memory_stream relay;
};

auto deadline() {
  return std::chrono::steady_clock::now() + default_timeout;
}

void write_all(byte_stream& to, std::string data) {
  for (size_t sent = 0; sent < data.size();) {
    iovec rest{data.data() + sent, data.size() - sent};
    REQUIRE(wait_for_socket(to.handle(), true, deadline()));
    sent += to.write({&rest, 1}).value();
  }
}

/// Returns fewer bytes if the stream ends.
std::string read_all(byte_stream& from, size_t bytes) {
  std::string result(bytes, '\0');
  for (size_t received = 0; received < bytes;) {
    iovec rest{result.data() + received, bytes - received};
    REQUIRE(wait_for_socket(from.handle(), false, deadline()));
    auto count = from.read({&rest, 1});
    if (!count)
      return result.substr(0, received);
    received += *count;
  }
  return result;
}

/// Host "b" dials the head through a proxy.
struct proxied_session {
  proxied_session() {
    make_cluster(folder / "head", "head");
    create_host_identity(folder / "head", "b", folder / "b");
    listen_as("head");
  }

  void listen_as(const std::string& name) {
    auto admit = [this](const connection_request&) {
      ++admissions;
      return connection_decision{
        {}, [this](auto stream) { accepted.set_value(std::move(stream)); }};
    };
    listener.emplace(tls_listener::settings{
      listen_on({"127.0.0.1", 0}),
      std::make_shared<tls_context>(load_identity(folder / name)), admit,
      [](const std::string&) {}});
    proxy->target = listener->port();
  }

  void connect(session_expiry expiry = session_expiry::never) {
    client = dial(proxy->address(), tls_context{load_identity(folder / "b")},
                  {"head"}, {}, deadline(), expiry)
               .stream;
    server = accepted.get_future().get();
    check_transfer(1);
  }

  void check_transfer(size_t bytes) {
    auto there = random_bytes(bytes, ++seed);
    auto back = random_bytes(bytes, ++seed);
    write_all(*client, there);
    write_all(*server, back);
    REQUIRE((read_all(*server, bytes) == there));
    REQUIRE((read_all(*client, bytes) == back));
  }

  void wait_for_redials(int count) {
    auto goal = proxy->connections + count;
    REQUIRE(wait_until([&] { return proxy->connections >= goal; }));
  }

  temporary_folder folder;
  unsigned seed = 0;
  std::atomic<int> admissions{0};
  std::promise<std::unique_ptr<byte_stream>> accepted;
  std::optional<tls_listener> listener;
  std::optional<tcp_proxy> proxy{std::in_place, uint16_t{0}};
  std::unique_ptr<byte_stream> client;
  std::unique_ptr<byte_stream> server;
};

} // namespace

TEST_CASE(
  "bytes arrive exactly once wherever a connection breaks or the route changes",
  "[session]") {
  auto seed = GENERATE_MATRIX(5, range(1u, 21u));
  auto changes_routes = GENERATE(false, true);
  std::minstd_rand random{seed};
  std::array<simulated_end, 2> ends;
  std::array data{random_bytes(5000, seed), random_bytes(5000, seed + 100)};
  for (size_t i = 0; i < 2; ++i)
    ends[i].application.input = data[i];
  for (int step = 0; step < 10'000; ++step) {
    auto i = random() % 2;
    ends[i].application.limit = random() % 50;
    ends[i].connection.limit = random() % 50;
    ends[i].relay.limit = random() % 50;
    if (changes_routes && random() % 10 == 0) {
      ends[i].protocol.select(static_cast<session_route>(random() % 2));
      ends[i].protocol.keep_alive(static_cast<session_route>(random() % 2));
    }
    ends[i].step(ends[1 - i]);
    if (random() % 20 == 0)
      for (auto& side : ends) {
        side.connection.input.clear();
        side.protocol.rewind();
      }
  }
  CHECK((ends[1].application.output == data[0]));
  CHECK((ends[0].application.output == data[1]));
}

TEST_CASE("a flapping route is held down for longer each time", "[session]") {
  route_selector routes;
  route_selector::clock::time_point now{};
  auto tick = [&](bool direct_fails, bool peer_probes) {
    routes.update(now += 1s, direct_fails, peer_probes);
  };
  auto seconds_held_down = [&] {
    tick(true, true);
    tick(true, true);
    CHECK(routes.is_cut());
    int seconds = 0;
    for (; routes.uses_relay() && seconds < 1000; ++seconds)
      tick(false, true);
    CHECK_FALSE(routes.is_cut());
    return seconds;
  };
  routes.connected();
  for (auto expected : {4, 8, 16, 32, 64, 64})
    CHECK(seconds_held_down() == expected);
  now += 65s;
  CHECK(seconds_held_down() == 4);
  // A peer that is silent on both routes is not cut off, but down.
  tick(true, false);
  tick(true, false);
  CHECK_FALSE(routes.uses_relay());
  CHECK_FALSE(routes.is_cut());
}

TEST_CASE("the window bounds the data held for a stalled reader", "[session]") {
  constexpr size_t chunk = 100'000;
  simulated_end writer, reader;
  size_t accepted = 0;
  auto offer_30_megabytes = [&] {
    for (int i = 0; i < 300; ++i) {
      writer.application.input.resize(chunk);
      writer.step(reader);
      reader.step(writer);
      accepted += chunk - writer.application.input.size();
    }
  };
  reader.application.limit = 0;
  offer_30_megabytes();
  CHECK(accepted <= session_protocol::window_bytes);
  reader.application.limit = SIZE_MAX;
  offer_30_megabytes();
  CHECK(accepted > 2 * session_protocol::window_bytes);
}

TEST_CASE("invalid segments are rejected", "[session]") {
  simulated_end end;
  auto receive = [&](segment_header header) {
    end.connection.input.assign(reinterpret_cast<char*>(&header),
                                sizeof header);
    end.connection.input.append(100'000, 'x');
    end.protocol.rewind();
    end.protocol.receive(end.connection);
  };
  CHECK_THROWS_WITH(receive({.data_bytes = 1u << 30}), contains("oversized"));
  CHECK_THROWS_WITH(receive({.sequence = 1}), contains("out of sequence"));
  CHECK_THROWS_WITH(receive({.acknowledged = 1}), contains("unsent data"));
  auto flood = [&] {
    for (uint64_t i = 0; i < 200; ++i)
      receive({.sequence = i, .data_bytes = 100'000});
  };
  CHECK_THROWS_WITH(flood(), contains("window"));
}

TEST_CASE_METHOD(proxied_session, "a session survives broken connections",
                 "[session]") {
  auto [kind, count] = GENERATE(table<fault, int>(
    {{fault::reset, 10}, {fault::close, 3}, {fault::black_hole, 1}}));
  connect();
  for (int i = 1; i <= count; ++i) {
    proxy->inject(kind, i * 55'555);
    check_transfer(300'000);
  }
  CHECK(proxy->connections > count);
  CHECK(admissions == 1);
}

TEST_CASE_METHOD(proxied_session,
                 "a reset during the handshake admits the client once",
                 "[session]") {
  // The stride is shorter than the reply, the last message of the handshake.
  auto bytes = GENERATE(1, 500, 1500, range(2500, 3300, 35));
  proxy->inject(fault::reset, bytes);
  connect();
  check_transfer(1000);
  CHECK(proxy->connections > 1);
  CHECK(admissions == 1);
}

TEST_CASE_METHOD(proxied_session, "closing a session delivers its last bytes",
                 "[session]") {
  connect();
  if (GENERATE(false, true))
    std::swap(client, server);
  proxy->inject(fault::reset);
  write_all(*client, "last");
  client.reset();
  CHECK(read_all(*server, 100) == "last");
}

TEST_CASE_METHOD(proxied_session, "a session ends when its peer is gone",
                 "[session]") {
  connect(session_expiry::timeout);
  proxy->inject(GENERATE(fault::close, fault::reset), 1'000'000);
  proxy.reset();
  CHECK(read_all(*client, 1).empty());
  CHECK(read_all(*server, 1).empty());
}

TEST_CASE_METHOD(proxied_session, "a restarted peer cannot resume a session",
                 "[session]") {
  connect();
  listen_as("head");
  proxy->inject(fault::reset);
  CHECK(read_all(*client, 1).empty());
  CHECK(admissions == 1);
}

TEST_CASE_METHOD(proxied_session,
                 "a listener with another certificate cannot end a session",
                 "[session]") {
  connect();
  create_host_identity(folder / "head", "head", folder / "impostor");
  tls_listener impostor{
    {listen_on({"127.0.0.1", 0}),
     std::make_shared<tls_context>(load_identity(folder / "impostor")),
     [](const connection_request&) { return refused("no"); },
     [](const std::string&) {}}};
  proxy->target = impostor.port();
  proxy->inject(fault::reset);
  wait_for_redials(3);
  proxy->target = listener->port();
  check_transfer(1000);
}

TEST_CASE_METHOD(proxied_session,
                 "only the certificate that opened a session resumes it",
                 "[session]") {
  create_host_identity(folder / "head", "b", folder / "impostor");
  session_table sessions{[this](const connection_request&) {
    return connection_decision{{}, [this](auto x) { server = std::move(x); }};
  }};
  auto is_admitted = [&](const char* name, const nlohmann::json& request) {
    auto own = load_identity(folder / name);
    return !sessions
              .respond({own.subject, "", request, std::move(own.certificate)})
              .session.ended();
  };
  REQUIRE(is_admitted("b", {{"session", "1"}, {"expires", false}}));
  CHECK_FALSE(is_admitted("impostor", {{"session", "1"}, {"resume", true}}));
  CHECK_FALSE(is_admitted("b", {{"session", "2"}, {"resume", true}}));
  CHECK(is_admitted("b", {{"session", "1"}, {"resume", true}}));
}

} // namespace session_test
