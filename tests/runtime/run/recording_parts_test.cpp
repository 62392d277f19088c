// End-to-end tests of recording and merging per-process parts.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/report.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>

#include <sys/resource.h>

namespace recording_parts_test {

namespace fs = std::filesystem;

using namespace caps::test;
using namespace std::chrono_literals;

namespace {

/// Starts an endless three-process run and waits until all nodes have started.
std::unique_ptr<process> endless(const cli_sandbox& sandbox,
                                 const std::string& elastic = "true",
                                 const process_options& options = {}) {
  auto run = sandbox.start(
    {"--processes", "3", "--set", "training.epochs=1000000", "--set",
     "evaluation.every=1000", "--set", "membership.elastic=" + elastic},
    options);
  REQUIRE(wait_for_log(sandbox / "out", "all nodes start"));
  return run;
}

/// Kills all processes of a run at once and returns their parts.
std::vector<std::string> parts_of_killed_run(const cli_sandbox& sandbox) {
  auto run = endless(sandbox);
  auto out = sandbox / "out";
  REQUIRE(wait_until(
    [&] {
      std::error_code unknown;
      auto log = fs::file_size(out / "part-2.caps-wal", unknown);
      return !unknown && log > 400'000;
    },
    60s));
  auto others = children_of(run->pid());
  CHECK(others.size() == 3);
  run->send_signal(SIGKILL);
  for (auto pid : others)
    kill(pid, SIGKILL);
  run->wait();
  std::vector<std::string> result;
  for (int i = 0; i <= 3; ++i)
    result.push_back((out / ("part-" + std::to_string(i) + ".caps")).string());
  return result;
}

void flip_a_bit(const std::string& file, size_t from_end) {
  auto size = fs::file_size(file);
  std::fstream content{file, std::ios::in | std::ios::out | std::ios::binary};
  auto place = static_cast<std::streamoff>(size - from_end);
  content.seekg(place);
  auto byte = static_cast<char>(content.get() ^ 4);
  content.seekp(place);
  content.put(byte);
}

std::vector<std::string> merge_arguments(std::vector<std::string> parts,
                                         const std::string& to) {
  parts.insert(parts.begin(), "merge");
  parts.insert(parts.end(), {"--out", to});
  return parts;
}

} // namespace

TEST_CASE("a multi-process run is recorded and replays", "[recording_parts]") {
  auto [protocol, processes, more]
    = GENERATE_MATRIX(5, table<std::string, std::string, std::string>(
                           {{"dsgd", "3", "nodes.count=3"},
                            {"pdmm_sgd", "3", "nodes.count=3"},
                            {"gossip_sgd", "8", "nodes.count=8"},
                            {"admm_sgd", "2", "nodes.count=3"},
                            {"sync_sgd", "3", "nodes.count=3"},
                            {"async_sgd", "4", "nodes.count=3"},
                            {"choco_sgd", "3", "recording.level=payloads"}}));
  INFO(protocol);
  cli_sandbox sandbox;
  auto got = sandbox.train({"--processes", processes, "--set",
                            "protocol.name=" + protocol, "--set", more});
  INFO(got.err);
  REQUIRE(got.code == 0);
  for (const auto& x : fs::directory_iterator{sandbox / "out"})
    CHECK_FALSE(x.path().filename().string().starts_with("part-"));
  auto verified = sandbox.caps({"check-recording", "out/run.caps", "--json"});
  REQUIRE(verified.code == 0);
  auto contents = nlohmann::json::parse(verified.out);
  CHECK(contents["ended"] == true);
  CHECK(contents["metrics"] > 0);
  auto reported = summary_of(sandbox)["recording"];
  CHECK(reported["file"] == "run.caps");
  CHECK(reported["error"].is_null());
  CHECK(reported["events"] == contents["events"]);
  CHECK(reported["bytes"] == fs::file_size(sandbox / "out" / "run.caps"));
  auto again = sandbox.caps({"replay", "out/run.caps", "--verify"});
  INFO(again.out);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("timing-dependent server decisions replay", "[recording_parts]") {
  // The server sets round lengths from the workers' speeds. Run snapshots place
  // some events after later events of other processes.
  cli_sandbox sandbox;
  auto got
    = sandbox.train({"--processes", "3", "--set", "nodes.count=3", "--set",
                     "protocol={name='async_diloco', local_steps=20}", "--set",
                     "training.epochs=60", "--set", "evaluation.every=60",
                     "--set", "node=[{id=0, delay='2ms'}]"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  auto again = sandbox.caps({"replay", "out/run.caps", "--verify"});
  INFO(again.out);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("the debugger works on a merged recording", "[recording_parts]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train({"--processes", "3"}).code == 0);
  auto walk = sandbox.caps({"replay", "out/run.caps", "--command",
                            "until step >= 4", "--command", "why", "--command",
                            "back", "--command", "show 1 weights"});
  INFO(walk.out << walk.err);
  CHECK(walk.code == 0);
  CHECK_THAT(walk.out, contains("caused by #"));
  auto trace = sandbox.caps(
    {"replay", "out/run.caps", "--command", "export trace trace.json"});
  INFO(trace.out << trace.err);
  CHECK(trace.code == 0);
  CHECK(nlohmann::json::parse(read_text(sandbox / "trace.json")).size() > 0);
  CHECK(sandbox.caps({"diff", "out/run.caps", "out/run.caps"}).code == 0);
}

TEST_CASE("an interrupted multi-process run has a valid recording",
          "[recording_parts]") {
  cli_sandbox sandbox;
  auto run = endless(sandbox);
  run->send_signal(SIGINT);
  auto got = run->wait();
  CHECK(got.code == 130);
  auto again = sandbox.caps({"replay", "out/run.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
}

TEST_CASE("the parts of a killed run can be merged", "[recording_parts]") {
  cli_sandbox sandbox;
  auto parts = parts_of_killed_run(sandbox);
  auto got = sandbox.caps(merge_arguments(parts, "whole.caps"));
  INFO(got.out << got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.out, contains("whole.caps: "));
  CHECK_THAT(got.out, contains("events from 3 processes"));
  CHECK_THAT(
    got.out,
    contains("process 0 of 3: recording part is truncated after event "));
  auto verified = sandbox.caps({"check-recording", "whole.caps"});
  CHECK(verified.code == 0);
  CHECK_THAT(verified.out, contains("was killed"));
  auto again = sandbox.caps({"replay", "whole.caps", "--verify"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
  // Any part may be missing, including the head's.
  auto fewer
    = sandbox.caps(merge_arguments({parts[0], parts[2]}, "fewer.caps"));
  REQUIRE(fewer.code == 0);
  CHECK_THAT(fewer.out, contains("process 1 of 3: recording part is missing"));
  CHECK_THAT(fewer.out,
             contains("the head process: recording part is missing"));
  CHECK_THAT(
    fewer.out,
    contains("messages were sent by events that are missing from the parts"));
  CHECK(sandbox.caps({"check-recording", "fewer.caps"}).code == 0);
  // A new run with --force removes the parts.
  CHECK(sandbox.train({"--force"}).code == 0);
  CHECK_FALSE(fs::exists(parts[0]));
}

TEST_CASE("merge rejects invalid parts", "[recording_parts]") {
  cli_sandbox sandbox;
  auto parts = parts_of_killed_run(sandbox);
  auto refused = [&](const std::vector<std::string>& which, int code,
                     const std::string& reason) {
    auto got = sandbox.caps(merge_arguments(which, "never.caps"));
    CHECK(got.code == code);
    CHECK_THAT(got.err, contains(reason));
    CHECK_FALSE(fs::exists(sandbox / "never.caps"));
  };
  write_text(sandbox / "text", "no recording");
  refused({parts[0], (sandbox / "text").string()}, 3, "text");
  refused({parts[0], (sandbox / "nowhere").string()}, 3, "no such file");
  fs::copy_file(parts[0], sandbox / "twice.caps");
  refused({parts[0], (sandbox / "twice.caps").string()}, 2,
          "are both parts of process 0 of 3");
  cli_sandbox other;
  auto foreign_parts = parts_of_killed_run(other);
  refused({parts[0], foreign_parts[1]}, 2, "belong to different runs");
  REQUIRE(other.train({"--force"}).code == 0);
  refused({parts[0], (other / "out" / "run.caps").string()}, 2,
          "not a recording part");
  // Corrupt the file after merging.
  REQUIRE(sandbox.caps(merge_arguments(parts, "whole.caps")).code == 0);
  CHECK(sandbox.caps(merge_arguments(parts, "whole.caps")).code == 2);
  CHECK(sandbox.caps(merge_arguments(parts, parts[0])).code == 2);
  auto content = read_text(sandbox / "whole.caps");
  auto event = content.rfind("gradient_ready");
  REQUIRE(event != std::string::npos);
  flip_a_bit((sandbox / "whole.caps").string(), content.size() - event);
  CHECK(sandbox.caps({"check-recording", "whole.caps"}).code == 3);
}

TEST_CASE("merge names a corrupt part", "[recording_parts]") {
  cli_sandbox sandbox;
  auto parts = parts_of_killed_run(sandbox);
  REQUIRE(sandbox.caps(merge_arguments(parts, "whole.caps")).code == 0);
  auto event = read_text(parts[1]).rfind("gradient_ready");
  REQUIRE(event != std::string::npos);
  flip_a_bit(parts[1], fs::file_size(parts[1]) - event);
  auto got = sandbox.caps(merge_arguments(parts, "other.caps"));
  CHECK(got.code == 3);
  CHECK_THAT(got.err, contains("part-1.caps"));
}

TEST_CASE("a run that loses a process has a valid recording",
          "[recording_parts]") {
  cli_sandbox sandbox;
  auto run = endless(sandbox, "false");
  kill(children_of(run->pid()).at(1), SIGKILL);
  auto got = run->wait();
  CHECK(got.code == 5);
  CHECK_THAT(
    got.err,
    contains("process 1 of 3: recording part is truncated after event "));
  CHECK(sandbox.caps({"check-recording", "out/run.caps"}).code == 0);
}

TEST_CASE("a process with a full disk continues without recording",
          "[recording_parts]") {
  cli_sandbox sandbox;
  process_options options;
  options.errors = sandbox / "errors";
  write_text(options.errors, "");
  auto run = endless(sandbox, "true", options);
  // Emulate a full disk for one process.
  constexpr rlimit small{200'000, 200'000};
  REQUIRE(prlimit(children_of(run->pid()).at(1), RLIMIT_FSIZE, &small, nullptr)
          == 0);
  CHECK(wait_until([&] {
    return read_text(options.errors).find("recording stopped")
           != std::string::npos;
  }));
  run->send_signal(SIGINT);
  auto got = run->wait();
  auto errors = read_text(options.errors);
  INFO(errors);
  CHECK(got.code == 130);
  CHECK_THAT(errors,
             contains("process 1: error: recording stopped: cannot write "));
  CHECK_THAT(
    errors,
    contains("process 1 of 3: recording part is truncated after event "));
  CHECK(sandbox.caps({"check-recording", "out/run.caps"}).code == 0);
  for (const auto& x : fs::directory_iterator{sandbox / "out"})
    CHECK_FALSE(x.path().filename().string().starts_with("part-"));
}

} // namespace recording_parts_test
