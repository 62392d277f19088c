// End-to-end tests on four hosts in bridged network namespaces.

#include "tests/support/catch.hpp"

#include "tests/cluster/support/hosts.hpp"
#include "tests/cluster/support/network.hpp"
#include "tests/support/process.hpp"
#include "tests/support/skip.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <thread>

#include <unistd.h>

namespace network_test {

using namespace caps::test;
using namespace std::chrono_literals;

namespace {

/// A link that is slower than the processes, also with a sanitizer.
constexpr int slow_link_mbit = has_sanitizer ? 16 : 100;

/// In bytes per second.
constexpr double slow_link_rate = slow_link_mbit * 1e6 / 8;

const std::string four_nodes = R"(name = "four"
[nodes]
count = 4
[topology]
kind = "ring"
[data]
name = "synthetic"
train = 400
test = 100
height = 6
width = 6
[model]
name = "mlp"
hidden = [8]
[training]
epochs = 3
batch_size = 10
)";

/// Four hosts on a network; the first is the head.
struct four_hosts {
  explicit four_hosts(const std::string& scenario = four_nodes)
    : cluster(network::address(0), net.on(0), scenario) {
    cluster.add("b", net.on(1));
    cluster.add("c", net.on(2));
    cluster.add("d", net.on(3));
  }

  network net{4};
  host_cluster cluster;
};

/// Warns and returns true if network namespaces are unavailable.
bool skipped() {
  if (network::allowed())
    return false;
  report_skip("this needs network namespaces, bridges and tbf (ip and tc, "
              "as root)");
  return true;
}

nlohmann::json result_of(const std::filesystem::path& out) {
  return nlohmann::json::parse(read_text(out / "summary.json"));
}

double accuracy_of(const nlohmann::json& summary) {
  return summary["mean_test_acc"].get<double>();
}

} // namespace

TEST_CASE("four hosts reproduce a single-process run", "[network]") {
  if (skipped())
    return;
  auto protocol = GENERATE("dsgd", "pdmm_isvr", "async_sgd");
  INFO(protocol);
  std::vector<std::string> more{"--set",
                                std::string{"protocol.name="} + protocol};
  if (protocol == std::string{"async_sgd"})
    more.insert(more.end(),
                {"--set", "nodes.count=3", "--set", "training.epochs=20",
                 "--set", "optimizer.lr=0.05"});
  four_hosts hosts;
  auto got = hosts.cluster.train(more);
  INFO(got.err);
  REQUIRE(got.code == 0);
  cli_sandbox sandbox{four_nodes};
  auto alone = more;
  alone.insert(alone.end(), {"--clock", "virtual"});
  REQUIRE(sandbox.train(alone).code == 0);
  if (protocol == std::string{"async_sgd"}) {
    // The order of the updates differs. Chance is 0.1, and both reach about
    // 0.67.
    CHECK(accuracy_of(result_of(hosts.cluster / "out"))
          == Approx(accuracy_of(result_of(sandbox / "out"))).margin(0.25));
    CHECK(accuracy_of(result_of(sandbox / "out")) > 0.5);
    return;
  }
  for (auto node : {"0", "1", "2", "3"}) {
    auto file = std::string{node} + ".safetensors";
    INFO(file);
    CHECK(read_text(hosts.cluster / "out" / file)
          == read_text(sandbox / "out" / file));
  }
}

TEST_CASE("a run survives a five-second network outage", "[network]") {
  if (skipped())
    return;
  four_hosts hosts;
  // Takes at least 8 s on any machine.
  const std::vector<std::string> slowly{"--set", "training.epochs=40", "--set",
                                        "compute.delay=20ms"};
  auto run = hosts.cluster.start(slowly);
  auto out = hosts.cluster / "out";
  REQUIRE(wait_until([&] {
    return read_text(out / "log.txt").find("epoch 2") != std::string::npos;
  }));
  hosts.net.cut(2);
  std::this_thread::sleep_for(3s);
  auto progress = read_text(out / "metrics.csv");
  std::this_thread::sleep_for(2s);
  CHECK(read_text(out / "metrics.csv") == progress);
  CHECK(run->running());
  hosts.net.restore(2);
  auto got = run->wait(120s);
  INFO(got.err);
  CHECK(got.code == 0);
  cli_sandbox sandbox{four_nodes};
  REQUIRE(sandbox.train(slowly).code == 0);
  CHECK(read_text(out / "2.safetensors")
        == read_text(sandbox / "out" / "2.safetensors"));
}

TEST_CASE("TCP resets do not change the result of a run", "[network]") {
  if (skipped())
    return;
  four_hosts hosts;
  const std::vector<std::string> slowly{"--set", "training.epochs=20", "--set",
                                        "compute.delay=20ms"};
  auto run = hosts.cluster.start(slowly);
  auto out = hosts.cluster / "out";
  // Every control and data connection is reset from both of its ends.
  for (size_t host = 0; host < 4; ++host) {
    REQUIRE(wait_for_log(out, "epoch " + std::to_string(2 * host + 1)));
    if (!hosts.net.reset_connections(host) && host == 0) {
      report_skip("this kernel does not support ss --kill");
      return;
    }
  }
  auto got = run->wait(120s);
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(hosts.cluster.output_of("d"), contains("host head: reconnected"));
  CHECK_THAT(hosts.cluster.output_of("c") + hosts.cluster.output_of("d"),
             contains("host c: reconnected")
               || contains("host d: reconnected"));
  cli_sandbox sandbox{four_nodes};
  REQUIRE(sandbox.train(slowly).code == 0);
  for (std::string node : {"0", "1", "2", "3"})
    CHECK(read_text(out / (node + ".safetensors"))
          == read_text(sandbox / "out" / (node + ".safetensors")));
}

TEST_CASE(
  "peers disconnect from an evicted host, which rejoins after the outage",
  "[network]") {
  if (skipped())
    return;
  four_hosts hosts;
  auto run = hosts.cluster.start(
    {"--set", "training.epochs=1000000", "--set", "compute.delay=20ms", "--set",
     "membership.elastic=true", "--set", "membership.failure_timeout=3s"});
  auto out = hosts.cluster / "out";
  REQUIRE(wait_for_log(out, "epoch 2"));
  REQUIRE(hosts.net.connections(1, 2) > 0);
  hosts.net.cut(2);
  REQUIRE(wait_for_log(out, "node 2 lost"));
  for (size_t host : {0u, 1u, 3u})
    CHECK(wait_until([&] { return hosts.net.connections(host, 2) == 0; }));
  hosts.net.restore(2);
  CHECK(wait_for_log(out, "node 2 begins in view"));
  run->send_signal(SIGINT);
  CHECK(run->wait().code == 130);
}

TEST_CASE("hosts are started over ssh", "[network]") {
  constexpr auto server = "/usr/sbin/sshd";
  if (skipped())
    return;
  if (::access(server, X_OK) != 0) {
    report_skip("sshd not found (Debian: openssh-server)");
    return;
  }
  network net{2};
  host_cluster cluster{network::address(0), net.on(0), four_nodes};
  auto file
    = [&](const std::string& name) { return (cluster / name).string(); };
  for (auto name : {"host_key", "user_key"})
    REQUIRE(run({"/usr/bin/ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f",
                 file(name)})
              .code
            == 0);
  write_text(cluster / "sshd_config",
             "ListenAddress " + network::address(1) + ":2222\nHostKey "
               + file("host_key") + "\nAuthorizedKeysFile "
               + file("user_key.pub") + "\nStrictModes no\nUsePAM no\nPidFile "
               + file("sshd.pid") + "\n");
  std::filesystem::create_directories("/run/sshd");
  auto command = net.on(1);
  command.insert(command.end(), {server, "-D", "-f", file("sshd_config")});
  process sshd{command};
  write_text(cluster / "hosts.toml",
             "listen = \"" + network::address(0)
               + ":7470\"\nlaunch = "
                 "\"ssh\"\n[ssh]\ncommand = [\"ssh\", \"-p\", \"2222\", "
                 "\"-i\", \""
               + file("user_key")
               + "\", \"-o\", "
                 "\"StrictHostKeyChecking=no\", \"-o\", "
                 "\"UserKnownHostsFile=/dev/null\", \"-o\", "
                 "\"LogLevel=ERROR\"]\nprogram = \""
               + program_path() + "\"\nidentity = \"" + file("there")
               + "\"\n"
                 "[[host]]\nname = \"b\"\naddress = \""
               + network::address(1) + "\"\nthreads = 1\n");
  REQUIRE(wait_until([&] { return exists(cluster / "sshd.pid"); }));
  // In the second run, the host is already enrolled.
  for (int i = 0; i < 2; ++i) {
    auto got = cluster.train();
    INFO(got.err);
    CHECK(got.code == 0);
    CHECK_THAT(got.err, contains("host b: running 'four'"));
  }
  sshd.send_signal(SIGTERM);
  sshd.wait();
  auto got = cluster.train();
  CHECK(got.code == 5);
  CHECK_THAT(got.err,
             contains("host b did not join: its launch command exited"));
}

TEST_CASE("overlapped communication saturates a slow network", "[network]") {
  if (skipped())
    return;
  // 0.8 MB per neighbor and step, with negligible computation.
  auto scenario = four_nodes;
  scenario.replace(scenario.find("[8]"), 3, "[4000]");
  scenario += "[communication]\nmode = \"overlap\"\n"; // nodes never wait
  four_hosts hosts{scenario};
  for (size_t i = 0; i < 4; ++i)
    hosts.net.limit(i, std::to_string(slow_link_mbit) + "mbit");
  auto run
    = hosts.cluster.start({"--set", "training.epochs=1000000", "--set",
                           "evaluation.every=1000000", "--record", "off"});
  REQUIRE(wait_until([&] {
    return read_text(hosts.cluster / "out" / "log.txt").find("all nodes start")
           != std::string::npos;
  }));
  // Connections between hosts may still be opening.
  for (size_t host = 0; host < 4; ++host) {
    auto warm = hosts.net.sent(host) + static_cast<uint64_t>(slow_link_rate);
    REQUIRE(wait_until([&] { return hosts.net.sent(host) > warm; }));
  }
  // Reading a counter is slow on a loaded machine, so each reading is timed.
  std::vector<uint64_t> before;
  std::vector<std::chrono::steady_clock::time_point> since;
  for (size_t host = 0; host < 4; ++host) {
    before.push_back(hosts.net.sent(host));
    since.push_back(std::chrono::steady_clock::now());
  }
  std::this_thread::sleep_for(5s);
  for (size_t host = 0; host < 4; ++host) {
    auto sent_bytes = hosts.net.sent(host) - before[host];
    std::chrono::duration<double> elapsed
      = std::chrono::steady_clock::now() - since[host];
    auto rate = static_cast<double>(sent_bytes) / elapsed.count();
    INFO("host " << host << " sent at " << rate / 1e6 << " MB/s");
    CHECK(rate == Approx(slow_link_rate).epsilon(0.1));
  }
  run->send_signal(SIGINT);
  auto got = run->wait(120s);
  INFO(got.err);
  CHECK(got.code == 130);
}

TEST_CASE("synchronous communication uses most of a slow network's bandwidth",
          "[network]") {
  if (skipped())
    return;
  // 0.8 MB per neighbor and step, with negligible computation.
  auto scenario = four_nodes;
  scenario.replace(scenario.find("[8]"), 3, "[4000]");
  four_hosts hosts{scenario};
  for (size_t i = 0; i < 4; ++i)
    hosts.net.limit(i, std::to_string(slow_link_mbit) + "mbit");
  auto got = hosts.cluster.train({"--set", "training.epochs=60", "--set",
                                  "evaluation.every=60", "--set",
                                  "training.batch_size=100"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK(got.err.find("dropping older messages") == std::string::npos);
  auto summary = result_of(hosts.cluster / "out");
  // A host sends to two neighbors; its evaluations go to the head.
  auto sent = summary["nodes"][1]["bytes_sent"].get<double>();
  auto rate = sent / summary["virtual_seconds"].get<double>();
  INFO("a host sent at " << rate / 1e6 << " MB/s");
  CHECK(rate < 1.05 * slow_link_rate);
  CHECK(rate > 0.5 * slow_link_rate);
}

} // namespace network_test
