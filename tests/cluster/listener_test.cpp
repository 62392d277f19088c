// Tests that the TLS listener rejects unauthenticated and hostile peers.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/client_handshake.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/cluster/transport/listener.hpp"
#include "runtime/cluster/transport/listener_limits.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "tests/support/files.hpp"

#include <atomic>
#include <fstream>
#include <mutex>
#include <thread>

#include <csignal>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

// Null without a sanitizer. GCC does not ship the header that declares it.
extern "C" [[gnu::weak]] size_t __sanitizer_get_current_allocated_bytes();

namespace listener_test {

using namespace caps;
using namespace caps::test;
using namespace std::chrono_literals;

namespace {

using clock_type = std::chrono::steady_clock;

const endpoint here{"127.0.0.1", 0};

clock_type::time_point in(std::chrono::milliseconds x) {
  return clock_type::now() + x;
}

/// A cluster with a head, a host "b", and the head's listener.
class cluster_fixture {
public:
  cluster_fixture() {
    std::signal(SIGPIPE, SIG_IGN);
    make_cluster(folder / "head", "head");
    create_host_identity(folder / "head", "b", folder / "b");
    tls = std::make_shared<tls_context>(load_identity(folder / "head"));
    open();
  }

  /// Stops the listener first, because its thread writes to `log`.
  ~cluster_fixture() { server.reset(); }

  cluster_fixture(const cluster_fixture&) = delete;
  cluster_fixture& operator=(const cluster_fixture&) = delete;

  void open() {
    auto socket = listen_on(here);
    server = std::make_unique<tls_listener>(tls_listener::settings{
      socket, tls,
      [this](const connection_request& request) {
        ++requests_handled;
        if (!request.subject)
          return refused("no client certificate");
        return connection_decision{{{"hello", request.subject->name}},
                                   [this](std::unique_ptr<byte_stream> stream) {
                                     streams.push_back(std::move(stream));
                                     ++accepted;
                                   }};
      },
      [this](const std::string& line) {
        std::lock_guard lock{mutex};
        log.push_back(line);
      }});
    where = {"127.0.0.1", server->port()};
  }

  /// Waits until a log line contains `text`.
  bool logged(const std::string& text) {
    for (auto deadline = in(8s); clock_type::now() < deadline;
         std::this_thread::sleep_for(10ms)) {
      std::lock_guard lock{mutex};
      for (const auto& line : log)
        if (line.find(text) != line.npos)
          return true;
    }
    return false;
  }

  /// Checks that a member of the cluster can connect.
  void check_valid_host_is_accepted() {
    auto before = accepted.load();
    auto got = dial(where, tls_context{load_identity(folder / "b")},
                    {"head", cluster_role::head}, {{"ask", 1}}, in(10s));
    CHECK(got.reply["hello"] == "b");
    CHECK(got.subject.name == "head");
    for (auto deadline = in(5s);
         accepted == before && clock_type::now() < deadline;)
      std::this_thread::sleep_for(1ms);
    CHECK(accepted == before + 1);
  }

  int connect() const { return connect_to(where, in(5s)); }

  temporary_folder folder;
  std::shared_ptr<tls_context> tls;
  std::unique_ptr<tls_listener> server;
  endpoint where;
  std::atomic<int> requests_handled{0};
  std::atomic<int> accepted{0};
  /// Kept open, because a client redials if its connection is dropped.
  std::vector<std::unique_ptr<byte_stream>> streams;
  std::mutex mutex;
  std::vector<std::string> log;
};

void send_text(int socket, const std::string& text) {
  static_cast<void>(::send(socket, text.data(), text.size(), MSG_NOSIGNAL));
}

/// Returns whether the peer closes the connection within `time`.
bool closes(int socket, std::chrono::milliseconds time) {
  auto deadline = in(time);
  char bytes[4096];
  while (wait_for_socket(socket, false, deadline))
    if (::recv(socket, bytes, sizeof bytes, 0) <= 0)
      return true;
  return false;
}

size_t used_bytes() {
  // Resident memory would include a sanitizer's shadow memory and quarantine.
  if (__sanitizer_get_current_allocated_bytes != nullptr)
    return __sanitizer_get_current_allocated_bytes();
  std::ifstream in{"/proc/self/statm"};
  size_t total = 0;
  size_t resident = 0;
  in >> total >> resident;
  return resident * static_cast<size_t>(sysconf(_SC_PAGESIZE));
}

} // namespace

TEST_CASE_METHOD(cluster_fixture, "the listener accepts a cluster member",
                 "[listener]") {
  check_valid_host_is_accepted();
  CHECK(log.empty());
}

TEST_CASE_METHOD(cluster_fixture,
                 "the client verifies the server's name and role",
                 "[listener]") {
  tls_context b{load_identity(folder / "b")};
  CHECK_THROWS_WITH(
    dial(where, b, {"c", cluster_role::host}, {{"ask", 1}}, in(10s)),
    contains("is head head, expected host c"));
  CHECK(requests_handled == 0);
  // A host cannot impersonate a head either.
  tls = std::make_shared<tls_context>(load_identity(folder / "b"));
  server.reset();
  open();
  CHECK_THROWS_WITH(
    dial(where, b, {"", cluster_role::head}, {{"ask", 1}}, in(10s)),
    contains("is host b, expected head"));
}

TEST_CASE_METHOD(cluster_fixture, "invalid certificates are rejected",
                 "[listener]") {
  auto& identity_folder = folder;
  SECTION("none") {
    CHECK_THROWS_WITH(dial(where, tls_context{}, {"head", cluster_role::head},
                           {{"ask", 1}}, in(10s)),
                      contains("request refused: no client certificate"));
    CHECK(requests_handled == 1);
    CHECK(logged("no client certificate"));
  }
  SECTION("issued by another CA") {
    make_cluster(identity_folder / "other", "head");
    tls_context stranger{load_identity(identity_folder / "other")};
    // Neither side trusts the other.
    CHECK_THROWS_WITH(dial(where, stranger, {"head", cluster_role::head},
                           {{"ask", 1}}, in(10s)),
                      contains("invalid peer certificate"));
    CHECK(requests_handled == 0);
  }
  SECTION("expired or not yet valid") {
    auto offset = GENERATE(-3600L, 3600L);
    auto loaded = load_identity(identity_folder / "b");
    auto authority_key
      = key_from(read_text(identity_folder / "head" / "authority.key"), "key");
    if (offset < 0)
      X509_gmtime_adj(X509_getm_notAfter(loaded.certificate.get()), offset);
    else
      X509_gmtime_adj(X509_getm_notBefore(loaded.certificate.get()), offset);
    X509_sign(loaded.certificate.get(), authority_key.get(), EVP_sha256());
    CHECK_THROWS_AS(dial(where, tls_context{loaded},
                         {"head", cluster_role::head}, {{"ask", 1}}, in(10s)),
                    error);
    CHECK(requests_handled == 0);
    CHECK(logged(offset < 0 ? "certificate has expired" : "not yet valid"));
  }
  CHECK(accepted == 0);
  check_valid_host_is_accepted();
}

TEST_CASE_METHOD(cluster_fixture,
                 "a revoked host is rejected as client and as server",
                 "[listener]") {
  check_valid_host_is_accepted();
  revoke_host(folder / "head", "b");
  auto head = std::exchange(
    tls, std::make_shared<tls_context>(load_identity(folder / "b")));
  CHECK_THROWS_AS(dial(where, *tls, {"head"}, {}, in(10s)), revoked_error);
  open();
  CHECK_THROWS_WITH(dial(where, *head, {"b"}, {}, in(10s)),
                    contains("has been revoked"));
  CHECK(requests_handled == 1);
}

TEST_CASE_METHOD(cluster_fixture, "non-TLS traffic is rejected", "[listener]") {
  std::string random;
  for (uint32_t i = 0, x = 1; i < 100'000; ++i, x = x * 1664525 + 1013904223)
    random += static_cast<char>(x >> 24);
  auto text = GENERATE_COPY(std::string{"GET / HTTP/1.1\r\nHost: x\r\n\r\n"},
                            random, std::string(40, '\0'));
  auto socket = connect();
  send_text(socket, text);
  CHECK(closes(socket, 7s));
  ::close(socket);
  CHECK(requests_handled == 0);
  CHECK(logged("refused 127.0.0.1"));
  check_valid_host_is_accepted();
}

TEST_CASE_METHOD(cluster_fixture,
                 "a 1 GiB control message is rejected immediately",
                 "[listener]") {
  tls_context b{load_identity(folder / "b")};
  tls_stream stream{connect(), b, tls_role::client};
  while (stream.handshake() == handshake_status::pending)
    REQUIRE(wait_for_socket(stream.handle(), stream.unsent(), in(5s)));
  uint32_t length = 1u << 30;
  iovec part{&length, sizeof length};
  REQUIRE(stream.write({&part, 1}) == sizeof length);
  CHECK(closes(stream.handle(), 3s));
  CHECK(logged("announced 1073741824 bytes"));
  CHECK(requests_handled == 0);
}

TEST_CASE_METHOD(cluster_fixture, "a replayed handshake is rejected",
                 "[listener]") {
  // An eavesdropper relays the traffic between the host and the listener.
  auto listener = listen_on(here);
  endpoint between{"127.0.0.1", port_of(listener)};
  std::string seen;
  std::thread relay{[&] {
    pollfd waits{listener, POLLIN, 0};
    ::poll(&waits, 1, 5000);
    auto near = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK);
    auto far = connect();
    char bytes[4096];
    for (auto deadline = in(3s); clock_type::now() < deadline;) {
      pollfd both[] = {{near, POLLIN, 0}, {far, POLLIN, 0}};
      ::poll(both, 2, 100);
      auto count = ::recv(near, bytes, sizeof bytes, MSG_DONTWAIT);
      if (count == 0)
        break;
      if (count > 0) {
        seen.append(bytes, static_cast<size_t>(count));
        send_text(far, {bytes, static_cast<size_t>(count)});
      }
      count = ::recv(far, bytes, sizeof bytes, MSG_DONTWAIT);
      if (count > 0)
        send_text(near, {bytes, static_cast<size_t>(count)});
    }
    ::close(near);
    ::close(far);
  }};
  dial(between, tls_context{load_identity(folder / "b")},
       {"head", cluster_role::head}, {{"ask", 1}}, in(5s));
  relay.join();
  ::close(listener);
  REQUIRE(seen.size() > 500);
  auto before = requests_handled.load();
  auto socket = connect();
  send_text(socket, seen);
  CHECK(closes(socket, 7s));
  ::close(socket);
  CHECK(requests_handled == before);
}

TEST_CASE_METHOD(cluster_fixture,
                 "the listener withstands 1000 idle connections",
                 "[listener]") {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur
    = std::max<rlim_t>(files.rlim_cur, std::min<rlim_t>(files.rlim_max, 4096));
  setrlimit(RLIMIT_NOFILE, &files);
  check_valid_host_is_accepted();
  auto before = used_bytes();
  auto began = clock_type::now();
  std::vector<int> sockets;
  for (size_t i = 0; i < 1000; ++i)
    sockets.push_back(connect());
  check_valid_host_is_accepted();
  auto grown = used_bytes() - std::min(before, used_bytes());
  CHECK(grown < size_t{8} << 20);
  // Sending one byte per second does not keep a connection alive.
  for (size_t i = 0; i < 7; ++i) {
    for (auto x : sockets)
      send_text(x, "\x16");
    std::this_thread::sleep_for(1s);
  }
  for (auto connection : sockets) {
    CHECK(closes(connection, 0ms));
    ::close(connection);
  }
  CHECK(accepted == 2);
  check_valid_host_is_accepted();
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(
    clock_type::now() - began);
  std::lock_guard lock{mutex};
  CHECK(static_cast<int64_t>(log.size()) <= seconds.count() + 1);
  CHECK_FALSE(log.empty());
}

TEST_CASE_METHOD(cluster_fixture, "a flood does not lock out a slow member",
                 "[listener]") {
  // Nothing, or an incomplete TLS record.
  auto text = GENERATE(as<std::string>{}, "", "\x16", "\x16\x03\x01\x01\x01x");
  std::vector<unique_fd> sockets;
  auto flood = [&] {
    for (int i = 0; i < 400; ++i)
      send_text(sockets.emplace_back(connect()).get(), text);
    check_valid_host_is_accepted(); // the listener has seen the whole flood
  };
  tls_context b{load_identity(folder / "b")};
  // The member stalls before its ClientHello and before its request.
  client_handshake member{connect(), b, [&](SSL*) { flood(); }, {{"ask", 1}}};
  flood();
  std::optional<nlohmann::json> reply;
  while (!(reply = member.advance()))
    REQUIRE(wait_for_socket(member.handle(), member.wants_to_write(), in(10s)));
  CHECK(reply->at("hello") == "b");
}

TEST_CASE("a flood evicts its own connections", "[listener]") {
  using boost::asio::ip::make_address;
  auto [member, even, odd]
    = GENERATE(table<std::string, std::string, std::string>(
      {{"10.0.0.1", "10.0.0.2", "10.0.0.2"},
       {"::ffff:10.0.0.1", "::ffff:10.0.0.2", "::ffff:10.0.0.2"},
       {"fd00:1::1", "fd00:2::1", "fd00:2::2"}}));
  connection_quota quota{3};
  quota.add(0, make_address(member));
  for (uint64_t id = 1; id < 10; ++id) {
    auto evicted = quota.add(id, make_address(id % 2 == 0 ? even : odd));
    CHECK(evicted == (id < 3 ? std::nullopt : std::optional{id - 2}));
  }
  quota.remove(0);
  CHECK_FALSE(quota.add(10, make_address(member)));
}

} // namespace listener_test
