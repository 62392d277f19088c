// End-to-end tests of failures during a run.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/support/skip.hpp"

#include <nlohmann/json.hpp>

#include <csignal>

#include <sys/mount.h>

namespace failure_test {

using caps::test::cli_sandbox;
using caps::test::read_csv;
using caps::test::read_text;

namespace {

/// Mounts a tmpfs of a few kilobytes, if permitted.
class small_disk {
public:
  small_disk(const std::filesystem::path& place, const std::string& size)
    : place_(place) {
    std::filesystem::create_directories(place_);
    mounted_
      = mount("none", place_.c_str(), "tmpfs", 0, ("size=" + size).c_str())
        == 0;
  }

  ~small_disk() {
    if (mounted_)
      umount2(place_.c_str(), MNT_DETACH);
  }

  bool mounted() const { return mounted_; }

private:
  std::filesystem::path place_;
  bool mounted_ = false;
};

} // namespace

TEST_CASE("a diverged run reports the step and keeps its outputs",
          "[failure]") {
  auto more = GENERATE(std::vector<std::string>{},
                       std::vector<std::string>{"--clock", "real"},
                       std::vector<std::string>{"--processes", "3", "--set",
                                                "membership.elastic=false"});
  cli_sandbox sandbox;
  // One thread per process.
  auto threads = !more.empty() && more[0] == "--processes" ? "3" : "1";
  more.insert(more.end(), {"--set", "optimizer.lr=1e30", "--threads", threads});
  auto got = sandbox.train(more);
  CHECK(got.code == 4);
  // On the real clock any node may be the first.
  CHECK_THAT(got.err, contains("error: node "));
  CHECK_THAT(got.err, contains(" diverged: its training loss is "));
  CHECK_THAT(got.err, contains(" at step 2\n")
                        && contains("The first abnormal value is in event #"));
  if (more.size() == 4)
    CHECK(got.err.starts_with(
      "error: node 0 diverged: its training loss is nan at step 2\n"));
  auto summary
    = nlohmann::json::parse(read_text(sandbox / "out" / "summary.json"));
  CHECK(summary["exit_code"] == 4);
  CHECK(got.err.starts_with("error: " + summary["error"].get<std::string>()
                            + "\n"));
  auto table = read_csv(sandbox / "out" / "metrics.csv");
  REQUIRE(table.rows.size() == 3);
  // Others may not have made their first update yet.
  auto diverged = got.err.substr(std::string{"error: node "}.size(), 1);
  for (auto& row : table.rows)
    if (row["node"] == diverged)
      CHECK(row["test_loss"] == "nan");
  for (auto file : {"0.safetensors", "1.safetensors", "2.safetensors"})
    CHECK(std::filesystem::exists(sandbox / "out" / file));
}

TEST_CASE("divergence in the last step is detected", "[failure]") {
  cli_sandbox sandbox;
  // There is one step, and no loss after it.
  auto got
    = sandbox.train({"--set", "training.epochs=1", "--set",
                     "training.batch_size=100", "--set", "optimizer.lr=1e39"});
  CHECK(got.code == 4);
  CHECK_THAT(
    got.err,
    contains("diverged: its parameters are too large or not finite after "
             "its last step"));
}

TEST_CASE("a full disk is reported and does not stop training", "[failure]") {
  cli_sandbox sandbox{};
  small_disk disk{sandbox / "out", "32k"};
  if (!disk.mounted()) {
    report_skip("mounting a tmpfs requires root");
    return;
  }
  auto got = sandbox.train({"--set", "training.epochs=60", "--record", "off"});
  CHECK(got.code == 1);
  // Either the log or a CSV file runs out of space first.
  CHECK_THAT(got.err,
             contains(".csv: No space left on device; the run continues\n"));
  CHECK_THAT(got.out, contains("epoch 60/60"));
  auto text = read_text(sandbox / "out" / "metrics.csv");
  CHECK(text.back() == '\n');
  auto table = read_csv(sandbox / "out" / "metrics.csv");
  REQUIRE(table.rows.size() > 3);
  CHECK(table.rows.back().at("bytes_sent") != "");
  // No partially written files remain.
  for (const auto& x : std::filesystem::directory_iterator{sandbox / "out"})
    CHECK(x.path().extension() != ".tmp");
}

TEST_CASE("a disk full from the start is an error", "[failure]") {
  cli_sandbox sandbox;
  // Enough space for the lock, files.txt, scenario.toml and outline.json.
  small_disk disk{sandbox / "out", "16k"};
  if (!disk.mounted()) {
    report_skip("mounting a tmpfs requires root");
    return;
  }
  auto got = sandbox.train({"--record", "off"});
  CHECK(got.code == 1);
  // A non-fatal error about the log comes first.
  CHECK_THAT(got.err, contains("error: cannot write out/metrics.csv: No space "
                               "left on device\n"));
}

TEST_CASE("a disk without room for the weights is rejected", "[failure]") {
  cli_sandbox sandbox;
  small_disk disk{sandbox / "out", "8k"};
  if (!disk.mounted()) {
    report_skip("mounting a tmpfs requires root");
    return;
  }
  auto got = sandbox.train({"--record", "off"});
  CHECK(got.code == 1);
  CHECK(got.err
        == "error: out: not enough disk space: the final weights need 4.6 "
           "kB, but only 4.1 kB are free\n");
  CHECK(std::filesystem::is_empty(sandbox / "out"));
}

TEST_CASE("only the weights that a run saves must fit on disk", "[failure]") {
  cli_sandbox sandbox;
  small_disk disk{sandbox / "out", "1m"};
  if (!disk.mounted()) {
    report_skip("mounting a tmpfs requires root");
    return;
  }
  // A model takes 0.6 MB, and only the server's is saved.
  std::vector<std::string> flags{"--record=off", "--set=model.hidden=[3200]",
                                 "--set=protocol.name=sync_sgd", "--force"};
  CHECK(sandbox.train(flags).code == 0);
  // Each worker now saves a personal model, which repeats the frozen tensors.
  flags.emplace_back(
    R"(--set=model.tensors={"*.weight"="frozen","fc2.bias"="personal"})");
  CHECK_THAT(sandbox.train(flags).err,
             contains("the final weights need 2.4 MB"));
}

TEST_CASE("a late message exits with code 5 if max_missed is 0", "[failure]") {
  cli_sandbox sandbox{caps::test::tiny_scenario
                      + "[communication]\ntimeout = \"50ms\"\nmax_missed = 0\n"
                        "[[edge]]\nfrom = 2\nto = 1\nbidirectional = false\n"
                        "latency = \"1s\"\n"};
  auto got = sandbox.train();
  CHECK(got.code == 5);
  CHECK(got.err
        == "error: node 1 timed out after 0.050 s waiting for the "
           "'parameters' message of round 1 from node 2; check that node or "
           "increase communication.timeout (50ms)\n");
}

} // namespace failure_test
