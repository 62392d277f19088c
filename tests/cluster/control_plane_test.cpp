// The head's control plane against a real agent and against forged BASP frames.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/control/agent.hpp"
#include "runtime/cluster/control/host_monitor.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "tests/support/files.hpp"

#include <caf/binary_serializer.hpp>
#include <caf/io/basp/header.hpp>
#include <caf/send.hpp>

#include <future>
#include <set>

#include <sys/socket.h>

namespace control_plane_test {

using namespace caps;
using namespace std::chrono_literals;
using caf::io::basp::message_type;

namespace {

template <class T>
T await(std::promise<T>& x) {
  auto result = x.get_future();
  REQUIRE(result.wait_for(30s) == std::future_status::ready);
  return result.get();
}

std::shared_ptr<X509> any_certificate() {
  test::temporary_folder folder;
  make_cluster(folder.path() + "/cluster", "head");
  return load_identity(folder.path() + "/cluster").certificate;
}

/// A host monitor, and the host's end of its connection.
struct monitored_host {
  monitored_host(control_plane& head, const std::string& name,
                 const std::filesystem::path& part_file = {}) {
    int ends[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    stream.emplace(ends[0]);
    host_monitor_config config;
    config.session = {
      name, std::make_shared<plain_stream>(ends[1]), any_certificate(), {}, 1h};
    config.part_file = part_file;
    config.on_process_exited = [this](const auto& x) { exited.set_value(x); };
    config.on_closed
      = [x = closed](auto reason, auto) { x->set_value(reason); };
    monitor = spawn_host_monitor(head, std::move(config));
  }

  std::optional<plain_stream> stream;
  host_monitor_actor monitor;
  std::promise<process_exited> exited;
  std::shared_ptr<std::promise<std::string>> closed
    = std::make_shared<std::promise<std::string>>();
};

/// A host that writes BASP frames itself.
struct forging_host : monitored_host {
  forging_host(control_plane& plane, const std::string& name)
    : monitored_host(plane, name), system(plane.system()) {}

  template <class... Ts>
  std::vector<char> serialize(Ts... xs) {
    std::vector<char> result;
    REQUIRE(caf::binary_serializer{system, result}(xs...) == caf::none);
    return result;
  }

  void write(const std::vector<char>& bytes) {
    ::send(stream->handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }

  void send(message_type type, caf::actor_id to, std::vector<char> payload) {
    write(serialize(caf::io::basp::header{
      type, 0, static_cast<uint32_t>(payload.size()), 0,
      type == message_type::client_handshake ? 0 : agent_id, to}));
    write(payload);
  }

  void send(caf::actor_id to, caf::message content) {
    send(message_type::direct_message, to,
         serialize(std::vector<caf::strong_actor_ptr>{}, content));
  }

  void handshake(const caf::node_id& node) {
    write(serialize(caf::io::basp::header{
      message_type::server_handshake, 0,
      static_cast<uint32_t>(greeting(node).size()), 3, 0, 0}));
    write(greeting(node));
  }

  std::vector<char> greeting(const caf::node_id& node) {
    return serialize(node, std::vector<std::string>{"generic-caf-app"},
                     agent_id, std::set<std::string>{});
  }

  /// Waits for the first heartbeat, which shows that the handshake succeeded.
  void await_heartbeat() {
    std::string received;
    for (char x = 0; !received.ends_with("head/heartbeat"); received += x)
      if (::recv(stream->handle(), &x, 1, 0) != 1)
        FAIL("the head closed the connection");
  }

  static constexpr caf::actor_id agent_id = 7;
  caf::actor_system& system;
};

caf::node_id node_number(uint32_t pid) {
  return caf::make_node_id(pid, {{1, 2, 3}});
}

struct part_host final : agent_delegate {
  std::filesystem::path prepare(launch_request& x) override {
    throw error("no room for " + x.name);
  }
  std::filesystem::path find_part(const stop_request&) override {
    return part_file;
  }

  std::filesystem::path part_file;
};

} // namespace

TEST_CASE("an agent reports a failed launch and uploads its part",
          "[control_plane]") {
  test::temporary_folder folder;
  // More chunks than the window, a partial last one, and a log.
  std::string content(5'000'001, '\0');
  for (size_t i = 0; i < content.size(); ++i)
    content[i] = static_cast<char>(i % 251);
  part_host delegate;
  delegate.part_file = folder.write_text("there.caps", content);
  folder.write_text("there.caps-wal", "log");
  auto here = delegate.part_file.parent_path() / "here.caps";
  control_plane head{true};
  monitored_host b{head, "b", here};
  control_plane host{true};
  auto agent = spawn_agent(host.system(), {&delegate, 1min});
  host.publish_agent({*b.stream, "head",
                      caf::actor_cast<caf::strong_actor_ptr>(agent),
                      [](const std::string&) {}});
  launch_request request;
  request.spec = {1, placement::round_robin(2, 2), {}};
  request.name = "ring";
  caf::anon_send(b.monitor, request);
  auto exit = await(b.exited);
  CHECK(exit.process == 1);
  CHECK(exit.reason == "cannot start: no room for ring");
  caf::anon_send(b.monitor, stop_request{}, release_request{});
  CHECK(await(*b.closed).empty());
  caf::anon_send_exit(agent, caf::exit_reason::user_shutdown);
  CHECK((test::read_text(here) == content));
  CHECK(test::read_text(here.string() + "-wal") == "log");
}

TEST_CASE("a host cannot act beyond its role", "[control_plane]") {
  control_plane head{true};
  forging_host victim{head, "a"};
  victim.handshake(node_number(1));
  victim.await_heartbeat();
  forging_host b{head, "b"};
  auto is_closed_with = [&](const std::string& text) {
    CHECK_THAT(await(*b.closed), Catch::Contains(text));
  };
  SECTION("it cannot take the node ID of another host or of the head") {
    b.handshake(GENERATE(true, false) ? node_number(1) : head.system().node());
    is_closed_with("uses the CAF node ID of another host");
  }
  SECTION("after a valid handshake") {
    b.handshake(node_number(2));
    b.await_heartbeat();
    SECTION("it cannot claim a second node ID") {
      b.send(message_type::client_handshake, 0, b.serialize(node_number(3)));
      is_closed_with("uses the CAF node ID of another host");
    }
    SECTION("it cannot make the head allocate memory") {
      b.write(b.serialize(caf::io::basp::header{
        message_type::direct_message, 0, UINT32_MAX, 0, 7, b.monitor.id()}));
      is_closed_with("announced a control frame of 4294967295 bytes");
    }
    SECTION("it cannot address the monitor of another host") {
      b.send(victim.monitor.id(), caf::make_message(process_exited{}));
      is_closed_with("to an actor that it may not address");
    }
    SECTION("it cannot route a frame") {
      b.send(message_type::routed_message, b.monitor.id(),
             b.serialize(node_number(2), node_number(1)));
      is_closed_with("to an actor that it may not address");
    }
    SECTION("it cannot send the head's messages or CAF's") {
      b.send(b.monitor.id(),
             GENERATE(caf::make_message(stop_request{}, release_request{}),
                      caf::make_message(caf::exit_msg{}),
                      caf::make_message(part_chunk{}, std::vector<char>{})));
      is_closed_with("that its role may not send");
    }
    SECTION("it cannot declare another agent down") {
      b.send(message_type::down_message, 0,
             b.serialize(node_number(1), head.system().node(), caf::error{}));
      b.stream.reset();
      is_closed_with("closed the connection");
    }
  }
  // The victim is still connected.
  for (int i = 0; i < 3; ++i)
    victim.await_heartbeat();
}

} // namespace control_plane_test
