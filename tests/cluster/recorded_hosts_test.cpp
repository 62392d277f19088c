// End-to-end tests of recording on hosts and collecting the parts at the head.

#include "tests/support/catch.hpp"

#include "tests/cluster/support/hosts.hpp"
#include "tests/runtime/support/stored_snapshot.hpp"
#include "tests/support/skip.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <filesystem>

namespace recorded_hosts_test {

using namespace caps::test;
using namespace std::chrono_literals;

namespace fs = std::filesystem;

namespace {

/// Returns the recording parts in a directory.
std::vector<std::string> part_files_in(const fs::path& folder) {
  std::vector<std::string> result;
  for (const auto& entry : fs::directory_iterator{folder})
    if (entry.path().filename().string().find("part-") != std::string::npos
        && entry.path().extension() == ".caps")
      result.push_back(entry.path().string());
  return result;
}

process_result command(const host_cluster& hosts,
                       std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), forked_program_path());
  process_options options;
  options.folder = hosts / "";
  return process{arguments, options}.wait();
}

/// Starts a run that continues until it is stopped.
std::unique_ptr<process> endless(host_cluster& hosts) {
  auto run = hosts.start({"--set", "training.epochs=1000000", "--set",
                          "evaluation.every=1000", "--set",
                          "membership.elastic=false"});
  REQUIRE(wait_for_log(hosts / "out", "all nodes start"));
  return run;
}

} // namespace

TEST_CASE("a cluster run is recorded and replays", "[recorded_hosts]") {
  auto protocol = GENERATE_MATRIX(3, "dsgd", "pdmm_sgd", "async_sgd");
  INFO(protocol);
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto got = hosts.train({"--set", std::string{"protocol.name="} + protocol});
  INFO(got.err << hosts.output_of("b"));
  REQUIRE(got.code == 0);
  CHECK(part_files_in(hosts / "").empty());
  CHECK(part_files_in(hosts / "out").empty());
  auto summary
    = nlohmann::json::parse(read_text(hosts / "out" / "summary.json"));
  CHECK(summary["recording"]["events"] > 0);
  auto again = command(hosts, {"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("clock offsets between hosts are corrected",
          "[recorded_hosts][long]") {
  const host_cluster::place an_hour_ahead{"/usr/bin/unshare", "--fork",
                                          "--time", "--monotonic", "3600"};
  host_cluster hosts;
  auto dry_run = an_hour_ahead;
  dry_run.push_back("true");
  if (process{dry_run, {}}.wait().code != 0) {
    report_skip("no permission to create a time namespace");
    return;
  }
  hosts.add("b", an_hour_ahead);
  hosts.add("c");
  auto got = hosts.train({"--set", "training.epochs=20"});
  INFO(got.err << hosts.output_of("b"));
  REQUIRE(got.code == 0);
  auto log = read_text(hosts / "out" / "log.txt");
  CHECK_THAT(log, contains(" read 3600.0") || contains(" read 3599.9"));
  auto verified = command(hosts, {"check-recording", "out/run.caps"});
  INFO(verified.err);
  CHECK(verified.code == 0);
  auto again = command(hosts, {"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  // The duration does not include the one-hour offset.
  auto times = command(hosts, {"calibrate", "out/run.caps", "--json"});
  REQUIRE(times.code == 0);
  CHECK(nlohmann::json::parse(times.out)["seconds"] < 600);
}

TEST_CASE("parts can be merged after the head is killed",
          "[recorded_hosts][long]") {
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
        return hosts.output_of(host).find("recording part kept in")
               != std::string::npos;
      },
      30s));
  auto parts = part_files_in(hosts / "");
  CHECK(parts.size() == 2);
  for (auto& x : part_files_in(hosts / "out"))
    parts.push_back(x);
  CHECK(parts.size() >= 3);
  parts.insert(parts.begin(), "merge");
  parts.insert(parts.end(), {"--out", "whole.caps"});
  auto merged = command(hosts, parts);
  INFO(merged.out << merged.err);
  CHECK(merged.code == 0);
  auto verified = command(hosts, {"check-recording", "whole.caps"});
  INFO(verified.err);
  CHECK(verified.code == 0);
}

TEST_CASE("a killed cluster run can be resumed", "[recorded_hosts]") {
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto run = hosts.start({"--set", "training.epochs=1000000"});
  auto out = hosts / "out";
  REQUIRE(wait_for_log(out, "epoch 50"));
  REQUIRE(wait_for_stored_snapshot(out / "part-3.caps"));
  auto others = children_of(run->pid());
  run->send_signal(SIGKILL);
  run->wait();
  for (auto pid : others)
    kill(pid, SIGKILL);
  for (auto host : {"b", "c"}) {
    REQUIRE(wait_until(
      [&] {
        return hosts.output_of(host).find("recording part kept in")
               != std::string::npos;
      },
      30s));
  }
  for (const auto& part : part_files_in(hosts / ""))
    fs::copy(part, out);
  process_options options;
  options.folder = hosts / "";
  process again{{program_path(), "resume", "out"}, options};
  CHECK(wait_for_log(out, "resuming from the run snapshot after event"));
  again.send_signal(SIGINT);
  auto got = again.wait();
  INFO(got.out << got.err);
  CHECK(got.code == 130);
  CHECK_THAT(got.out, contains("in one process (originally 3)"));
}

TEST_CASE("a host uploads its part before it leaves",
          "[recorded_hosts][long]") {
  auto rejoins = GENERATE(false, true);
  CAPTURE(rejoins);
  host_cluster hosts;
  hosts.add("b");
  hosts.add("c");
  auto run = hosts.start(
    {"--set", "training.epochs=1000000", "--set", "evaluation.every=1000",
     "--set", "membership.elastic=true", "--set", "compute.delay=5ms", "--set",
     "membership.failure_timeout=30s"});
  REQUIRE(wait_for_log(hosts / "out", "all nodes start"));
  auto head = "127.0.0.1:" + std::to_string(hosts.port());
  REQUIRE(command(hosts, {"leave", head, "--identity", "b"}).code == 0);
  REQUIRE(wait_until([&] { return !hosts.is_running("b"); }, 30s));
  CHECK_THAT(hosts.output_of("b"), contains("recording part sent to the head"));
  if (rejoins) {
    hosts.join("b");
    CHECK(wait_for_log(hosts / "out", "node 1 begins in view"));
    CHECK(fs::exists(hosts / "out" / "part-1.caps.earlier-1"));
  }
  run->send_signal(SIGINT);
  auto got = run->wait();
  INFO(got.err << hosts.output_of("b"));
  CHECK(got.code == 130);
  CHECK(part_files_in(hosts / "out").empty());
  CHECK_FALSE(fs::exists(hosts / "out" / "part-1.caps.earlier-1"));
  auto again = command(hosts, {"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("the part of a lost host can be merged later",
          "[recorded_hosts][long]") {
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
  CHECK_THAT(got.err, contains("host c: cannot collect its recording part"));
  CHECK_THAT(got.err, contains("can be merged with the missing ones"));
  auto parts = part_files_in(hosts / "out");
  auto left = part_files_in(hosts / "");
  REQUIRE(left.size() == 1);
  parts.insert(parts.begin(), "merge");
  parts.insert(parts.end(), {left[0], "--out", "whole.caps"});
  auto merged = command(hosts, parts);
  INFO(merged.out << merged.err);
  CHECK(merged.code == 0);
  CHECK_THAT(merged.out, contains("part is truncated after event"));
}

} // namespace recorded_hosts_test
