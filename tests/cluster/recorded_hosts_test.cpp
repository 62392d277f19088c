// What hosts record of a run, and how it gets to the head. The program itself
// is run.

#include "tests/support/catch.hpp"

#include "tests/cluster/support/hosts.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <filesystem>

namespace recorded_hosts_test {

using namespace caps::test;
using namespace std::chrono_literals;

namespace fs = std::filesystem;

namespace {

/// The parts of recordings in a folder.
std::vector<std::string> parts_in(const fs::path& folder) {
  std::vector<std::string> result;
  for (const auto& x : fs::directory_iterator{folder})
    if (x.path().filename().string().find("part-") != std::string::npos
        && x.path().extension() == ".caps")
      result.push_back(x.path().string());
  return result;
}

process_result command(const host_cluster& hosts,
                       std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), program_path());
  process_options options;
  options.folder = hosts / "";
  return process{arguments, options}.wait();
}

/// A run that goes on until it is ended.
std::unique_ptr<process> endless(host_cluster& hosts) {
  auto run = hosts.start(
    {"--set", "training.epochs=1000000", "--set", "evaluation.every=1000"});
  REQUIRE(log_says(hosts / "out", "all nodes start"));
  return run;
}

} // namespace

TEST_CASE("a run on hosts is recorded and runs again", "[recorded_hosts]") {
  auto protocol = GENERATE("dsgd", "pdmm_sgd", "async_sgd");
  INFO(protocol);
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto got = hosts.train({"--set", std::string{"protocol.name="} + protocol});
  INFO(got.err << hosts.said("b"));
  REQUIRE(got.code == 0);
  CHECK(parts_in(hosts / "").empty());
  CHECK(parts_in(hosts / "out").empty());
  auto summary
    = nlohmann::json::parse(read_text(hosts / "out" / "summary.json"));
  CHECK(summary["recording"]["events"] > 0);
  auto again = command(hosts, {"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("hosts whose clocks differ are aligned", "[recorded_hosts]") {
  const host_cluster::place an_hour_ahead{"/usr/bin/unshare", "--fork",
                                          "--time", "--monotonic", "3600"};
  host_cluster hosts;
  auto trial = an_hour_ahead;
  trial.push_back("true");
  if (process{trial, {}}.wait().code != 0) {
    WARN("skipped: this user may not make a time namespace");
    return;
  }
  hosts.add("b", an_hour_ahead);
  hosts.add("c");
  auto got = hosts.train({"--set", "training.epochs=20"});
  INFO(got.err << hosts.said("b"));
  REQUIRE(got.code == 0);
  auto log = read_text(hosts / "out" / "log.txt");
  CHECK_THAT(log, contains(" showed 3600.0") || contains(" showed 3599.9"));
  auto sound = command(hosts, {"verify", "out/run.caps"});
  INFO(sound.err);
  CHECK(sound.code == 0);
  auto again = command(hosts, {"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  // As long as the run, and no hour.
  auto times = command(hosts, {"twin", "out/run.caps", "--json"});
  REQUIRE(times.code == 0);
  CHECK(nlohmann::json::parse(times.out)["seconds"] < 600);
}

TEST_CASE("what hosts have recorded is merged without the head",
          "[recorded_hosts]") {
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto run = endless(hosts);
  std::this_thread::sleep_for(1s);
  auto others = children_of(run->pid());
  run->send_signal(SIGKILL);
  run->wait();
  for (auto pid : others)
    kill(pid, SIGKILL);
  for (auto host : {"b", "c"})
    CHECK(wait_until(
      [&] {
        return hosts.said(host).find("its part of the recording stays in")
               != std::string::npos;
      },
      30s));
  auto parts = parts_in(hosts / "");
  CHECK(parts.size() == 2);
  for (auto& x : parts_in(hosts / "out"))
    parts.push_back(x);
  CHECK(parts.size() >= 3);
  parts.insert(parts.begin(), "merge");
  parts.insert(parts.end(), {"--out", "whole.caps"});
  auto merged = command(hosts, parts);
  INFO(merged.out << merged.err);
  CHECK(merged.code == 0);
  auto sound = command(hosts, {"verify", "whole.caps"});
  INFO(sound.err);
  CHECK(sound.code == 0);
}

TEST_CASE("a run on hosts goes on after all of it was killed",
          "[recorded_hosts]") {
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto run = hosts.start({"--set", "training.epochs=1000000"});
  auto out = hosts / "out";
  REQUIRE(log_says(out, "epoch 50"));
  auto others = children_of(run->pid());
  run->send_signal(SIGKILL);
  run->wait();
  for (auto pid : others)
    kill(pid, SIGKILL);
  for (auto host : {"b", "c"}) {
    REQUIRE(wait_until(
      [&] { return hosts.said(host).find("stays in") != std::string::npos; },
      30s));
  }
  for (const auto& part : parts_in(hosts / ""))
    fs::copy(part, out);
  process_options options;
  options.folder = hosts / "";
  process again{{program_path(), "resume", "out"}, options};
  CHECK(log_says(out, "it goes on from its state after event"));
  again.send_signal(SIGINT);
  auto got = again.wait();
  INFO(got.out << got.err);
  CHECK(got.code == 130);
  CHECK_THAT(got.out, contains("in one process (there were 3)"));
}

TEST_CASE("a host that leaves hands over its part first", "[recorded_hosts]") {
  auto comes_back = GENERATE(false, true);
  CAPTURE(comes_back);
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto run = hosts.start({"--set", "training.epochs=1000000", "--set",
                          "evaluation.every=1000", "--set",
                          "membership.views=true", "--set", "compute.delay=5ms",
                          "--set", "membership.deadline=30s"});
  REQUIRE(log_says(hosts / "out", "all nodes start"));
  auto head = "127.0.0.1:" + std::to_string(hosts.port());
  REQUIRE(command(hosts, {"leave", head, "--identity", "b"}).code == 0);
  REQUIRE(wait_until([&] { return !hosts.is_there("b"); }, 30s));
  CHECK_THAT(hosts.said("b"), contains("the head has its part"));
  if (comes_back) {
    hosts.join("b");
    CHECK(log_says(hosts / "out", "node 1 begins in view"));
    CHECK(fs::exists(hosts / "out" / "part-1.caps.earlier"));
  }
  run->send_signal(SIGINT);
  auto got = run->wait();
  INFO(got.err << hosts.said("b"));
  CHECK(got.code == 130);
  CHECK(parts_in(hosts / "out").empty());
  CHECK_FALSE(fs::exists(hosts / "out" / "part-1.caps.earlier"));
  auto again = command(hosts, {"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("the part of a host that is lost can be merged later",
          "[recorded_hosts]") {
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto run = endless(hosts);
  std::this_thread::sleep_for(1s);
  auto pid = hosts.pid_of("c");
  auto own = children_of(pid);
  kill(pid, SIGKILL);
  for (auto x : own)
    kill(x, SIGKILL);
  auto got = run->wait();
  INFO(got.err);
  CHECK(got.code == 5);
  CHECK_THAT(got.err, contains("host c: its part of the recording does not "
                               "come"));
  CHECK_THAT(got.err, contains("to be merged with those that are not"));
  auto parts = parts_in(hosts / "out");
  auto left = parts_in(hosts / "");
  REQUIRE(left.size() == 1);
  parts.insert(parts.begin(), "merge");
  parts.insert(parts.end(), {left[0], "--out", "whole.caps"});
  auto merged = command(hosts, parts);
  INFO(merged.out << merged.err);
  CHECK(merged.code == 0);
  CHECK_THAT(merged.out, contains("cut off after its event"));
}

} // namespace recorded_hosts_test
