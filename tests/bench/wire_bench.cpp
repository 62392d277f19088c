// Benchmarks the transport. Local transfers are compared with memcpy, a plain
// socket and Gloo (if installed); TLS over loopback is compared with plain TCP.
// Both endpoints run in this process, each with its own thread, socket and
// memory mapping.

#include "runtime/os/scratch_directory.hpp"
#include "tests/bench/benchmarks.hpp"
#include "tests/bench/gloo_ping_pong.hpp"
#include "tests/bench/plain_ping_pong.hpp"

#include "messages/actors.hpp"
#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/session.hpp"
#include "runtime/cluster/transport/tls_context.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"
#include "runtime/cluster/transport/wire_link.hpp"

#include <boost/asio/executor_work_guard.hpp>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <array>
#include <chrono>
#include <cstring>
#include <memory>
#include <semaphore>
#include <thread>
#include <vector>

namespace caps::bench {

namespace {

/// Size of the ResNet-18 parameters in bytes.
constexpr size_t large = 46'000'000;

using stream_pair = std::array<std::unique_ptr<byte_stream>, 2>;

std::unique_ptr<byte_stream> session_over(std::unique_ptr<byte_stream> x) {
  auto result = std::make_unique<session_stream>(session_settings{"head"});
  result->session().attach(std::move(x));
  return result;
}

stream_pair streams_between(between what) {
  if (what == between::processes) {
    auto sockets = socket_pair();
    return {std::make_unique<plain_stream>(sockets[0]),
            std::make_unique<plain_stream>(sockets[1])};
  }
  scratch_directory folder;
  auto cluster = folder.path() / "cluster";
  make_cluster(cluster, "head");
  tls_context tls{load_identity(cluster)};
  auto sockets = tcp_pair();
  auto client = std::make_unique<tls_stream>(sockets[0], tls, tls_role::client);
  auto server = std::make_unique<tls_stream>(sockets[1], tls, tls_role::server);
  while (server->handshake() == handshake_status::pending)
    client->handshake();
  return {session_over(std::move(client)), session_over(std::move(server))};
}

/// Sends a message over a link. The receiver echoes it if `answers` is set.
class ping_pong {
public:
  ping_pong(between what, size_t payload_bytes, bool answers)
    : storage_(payload_bytes), bytes_(static_cast<int64_t>(payload_bytes)) {
    add_messages(config_);
    system_ = std::make_unique<caf::actor_system>(config_);
    auto streams = streams_between(what);
    auto slots = what == between::processes ? 4u : 0u;
    wire_limits limits{
      payload_bytes, {payload_bytes, slots}, 4 * payload_bytes};
    auto done = [this](node_id, node_id, const caf::message&) {
      done_.release();
      return std::string{};
    };
    near_ = std::make_shared<wire_link>(io_[0], std::move(streams[0]), *system_,
                                        limits, wire_events{done, {}, {}});
    auto answer = [this](node_id, node_id, const caf::message& x) {
      far_->send(1, 0, x);
      return std::string{};
    };
    far_ = std::make_shared<wire_link>(
      io_[1], std::move(streams[1]), *system_, limits,
      answers ? wire_events{answer, {}, {}} : wire_events{done, {}, {}});
    near_->start();
    far_->start();
    for (size_t i = 0; i < 2; ++i)
      threads_[i] = std::thread{[this, i] { io_[i].run(); }};
    std::memset(storage_.data(), 1, payload_bytes);
  }

  ~ping_pong() {
    for (auto& x : io_)
      x.stop();
    for (auto& x : threads_)
      x.join();
    near_->stop();
    far_->stop();
  }

  void operator()() {
    // A link would not copy the same payload object again.
    tensor_payload weights{
      element_type::uint8, bytes_,
      std::shared_ptr<const payload_storage>{&storage_, [](auto*) {}}};
    protocol_message content{.kind = "parameters"};
    content.body.tensors.push_back({"weights", std::move(weights)});
    near_->send(0, 1, caf::make_message(std::move(content)));
    done_.acquire();
  }

private:
  using guard
    = boost::asio::executor_work_guard<boost::asio::io_context::executor_type>;

  host_storage storage_;
  int64_t bytes_;
  caf::actor_system_config config_;
  std::unique_ptr<caf::actor_system> system_;
  boost::asio::io_context io_[2];
  guard work_[2] = {guard{io_[0].get_executor()}, guard{io_[1].get_executor()}};
  std::shared_ptr<wire_link> near_;
  std::shared_ptr<wire_link> far_;
  std::thread threads_[2];
  std::binary_semaphore done_{0};
};

template <class Subject, class Baseline>
std::function<workload_pair()> contest_of(Subject subject, Baseline baseline) {
  return [=] {
    auto a = subject();
    auto b = baseline();
    return workload_pair{[a] { (*a)(); }, [b] { (*b)(); }};
  };
}

/// Defines the speedup over `baseline` for a transfer of `bytes` bytes.
template <class Subject, class Baseline>
ratio against(std::string baseline, std::string name, size_t bytes,
              Subject subject, Baseline other) {
  return {.name = std::move(name),
          .baseline = std::move(baseline),
          .how = ratio_kind::speedup,
          .subject_bytes = static_cast<double>(bytes),
          .baseline_bytes = static_cast<double>(bytes),
          .prepare = contest_of(subject, other)};
}

auto wire(between what, size_t bytes, bool answers) {
  return [=] { return std::make_shared<ping_pong>(what, bytes, answers); };
}

ratio against_socket(const std::string& name, between what, size_t bytes,
                     bool answers) {
  return against(
    what == between::processes ? "plain socket" : "plain TCP", name, bytes,
    wire(what, bytes, answers),
    [=] { return std::make_shared<plain_ping_pong>(what, bytes, answers); });
}

#ifdef CAPS_BENCH_GLOO
/// Compares local transfers with Gloo.
void add_gloo(std::vector<ratio>& result) {
  auto add = [&](const char* name, size_t bytes, bool answers) {
    result.push_back(against(
      "gloo", name, bytes, wire(between::processes, bytes, answers),
      [=] { return std::make_shared<gloo_ping_pong>(bytes, answers); }));
  };
  add("wire: 46 MB to another process", large, false);
  add("wire: 250 KB to another process and back", 250'000, true);
  add("wire: 8 bytes to another process and back", 8, true);
}
#endif

} // namespace

std::vector<ratio> wire_ratios() {
  std::vector<ratio> result;
  result.push_back(
    against("memcpy", "wire: 46 MB to another process", large,
            wire(between::processes, large, false), [] {
              auto from = std::make_shared<std::vector<std::byte>>(large);
              auto to = std::make_shared<std::vector<std::byte>>(large);
              return std::make_shared<std::function<void()>>(
                [=] { std::memcpy(to->data(), from->data(), large); });
            }));
#ifdef CAPS_BENCH_GLOO
  add_gloo(result);
#endif
  for (auto what : {between::processes, between::hosts}) {
    std::string location
      = what == between::processes ? "another process" : "another host";
    result.push_back(
      against_socket("wire: 46 MB to " + location, what, large, false));
    result.push_back(against_socket("wire: 250 KB to " + location + " and back",
                                    what, 250'000, true));
    result.push_back(against_socket(
      "wire: 8 bytes to " + location + " and back", what, 8, true));
  }
  return result;
}

} // namespace caps::bench
