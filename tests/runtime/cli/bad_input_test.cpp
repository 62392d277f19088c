// End-to-end tests of error messages and exit codes for invalid input.

#include "tests/support/catch.hpp"

#include "actors/node/protocol.hpp"
#include "models/data/dataset.hpp"
#include "models/data/partition.hpp"
#include "models/data/published_data.hpp"
#include "models/nets/net.hpp"
#include "models/optim/optimizer.hpp"
#include "runtime/scenario/topology/graph.hpp"
#include "tests/models/data/support.hpp"
#include "tests/runtime/support/program.hpp"

#include <unistd.h>

#include <fmt/format.h>

namespace bad_input_test {

using caps::test::cli_sandbox;

namespace {

/// Checks for a one-line error, no other output, and no created directories.
void check_rejected(const cli_sandbox& sandbox,
                    const caps::test::process_result& got,
                    const std::string& expected, int code = 2) {
  CHECK(got.err == "error: " + expected + "\n");
  CHECK(got.out == "");
  CHECK(got.code == code);
  CHECK_FALSE(std::filesystem::exists(sandbox / "out"));
  CHECK_FALSE(std::filesystem::exists(sandbox / "runs"));
}

/// Runs the scenario `text` and checks that it is rejected.
void check_scenario(const std::string& text, const std::string& expected,
                    int code = 2) {
  cli_sandbox sandbox{text};
  check_rejected(sandbox, sandbox.train(), expected, code);
}

template <class Registry>
std::string names(const Registry& x) {
  return caps::join(x.names());
}

} // namespace

TEST_CASE("a scenario that cannot be read is rejected", "[bad_input]") {
  cli_sandbox sandbox;
  check_rejected(sandbox, sandbox.caps({"--scenario", "none.toml"}),
                 "none.toml: cannot read the scenario: No such file or "
                 "directory");
  check_rejected(sandbox, sandbox.caps({"--scenario", "."}),
                 ".: is a directory, expected a scenario file (TOML)");
  if (geteuid() != 0) { // root may read everything
    std::filesystem::permissions(sandbox / "scenario.toml",
                                 std::filesystem::perms::none);
    check_rejected(
      sandbox, sandbox.train(),
      "scenario.toml: cannot read the scenario: Permission denied");
  }
}

TEST_CASE("a run name cannot escape the output directory", "[bad_input]") {
  cli_sandbox sandbox;
  for (std::string name : {"../elsewhere", "/tmp/elsewhere", "..", "a/b"})
    check_rejected(sandbox,
                   sandbox.caps({"--scenario", "scenario.toml", "--set",
                                 "name='" + name + "'"}),
                   "'" + name
                     + "' is not a valid name for a subdirectory of runs: it "
                       "must not be empty, '.' or '..', or contain '/'");
}

TEST_CASE("a path must be UTF-8 only if the saved scenario contains it",
          "[bad_input]") {
  cli_sandbox sandbox;
  std::string latin1 = "caf\xe9";
  std::filesystem::copy(sandbox / "scenario.toml",
                        sandbox / (latin1 + ".toml"));
  check_rejected(
    sandbox, sandbox.caps({"--scenario", latin1 + ".toml", "--set", "name=''"}),
    R"(name: "caf\xe9" is not valid UTF-8, which a scenario must be; rename the file or directory)");
  CHECK(sandbox
          .caps({"--scenario", "scenario.toml", "--out", latin1, "--processes",
                 "2"})
          .code
        == 0);
}

TEST_CASE("malformed TOML is rejected", "[bad_input]") {
  cli_sandbox sandbox{"name = \"x\"\n[nodes\ncount = 3\n"};
  auto got = sandbox.train();
  // The wording is the parser's.
  CHECK_THAT(got.err, starts_with("error: scenario.toml:2:7: "));
  CHECK(std::ranges::count(got.err, '\n') == 1);
  CHECK(got.code == 2);
}

TEST_CASE("unknown keys are rejected with a suggestion", "[bad_input]") {
  check_scenario("[topology]\nknd = \"ring\"\n",
                 "scenario.toml:2:1: unknown key 'topology.knd'; did you mean "
                 "'kind'?");
  check_scenario("[topolgy]\nkind = \"ring\"\n",
                 "scenario.toml:1:2: unknown key 'topolgy'; did you mean "
                 "'topology'?");
  check_scenario(
    "[nodes]\n  xyz = 1\n",
    "scenario.toml:2:3: unknown key 'nodes.xyz'; valid keys: count");
}

TEST_CASE("values of the wrong type are rejected", "[bad_input]") {
  check_scenario("[nodes]\ncount = \"three\"\n",
                 "scenario.toml:2:9: nodes.count: expected an integer, found "
                 "\"three\" (string)");
  check_scenario("nodes = 3\n", "scenario.toml:1:9: nodes: expected a table "
                                "[nodes], found 3 (integer)");
}

TEST_CASE("values out of range are rejected", "[bad_input]") {
  check_scenario("[nodes]\ncount = 0\n",
                 "scenario.toml:2:9: nodes.count: 0 (integer) is out of range, "
                 "expected at least 1 and at most 1000000");
}

TEST_CASE("unknown components are rejected with a list of valid names",
          "[bad_input]") {
  check_scenario("[protocol]\nname = \"dsgdd\"\n",
                 "scenario.toml:2:8: protocol.name: unknown value 'dsgdd' (did "
                 "you mean 'dsgd'?); known: "
                   + names(caps::built_in_protocols())
                   + ", torch_distributed, flower");
  check_scenario(
    "[model]\nname = \"transformer\"\n",
    "scenario.toml:2:8: model.name: unknown value 'transformer'; known: "
      + names(caps::built_in_nets())
      + "; for your own model, such as a .pt file, write a Python task and set "
        "task.python");
  check_scenario(
    "[data]\nname = \"imagenet\"\n",
    "scenario.toml:2:8: data.name: unknown value 'imagenet'; known: "
      + names(caps::built_in_datasets())
      + "; for other data, such as an image folder, write a Python task and "
        "set task.python");
  check_scenario(
    "[topology]\nkind = \"moebius\"\n",
    "scenario.toml:2:8: topology.kind: unknown value 'moebius'; known: "
      + names(caps::built_in_topologies()));
}

TEST_CASE("an option the protocol does not have is rejected", "[bad_input]") {
  check_scenario("[protocol]\nname = \"dsgd\"\nwarp = 9\n",
                 "scenario.toml:3:1: unknown key 'protocol.warp'; valid keys: "
                 "aggregation, clip_iterations, clip_radius, compressor, "
                 "consensus_step_size, mix, name, trim");
}

TEST_CASE("a graph that is not connected is rejected", "[bad_input]") {
  check_scenario("[nodes]\ncount = 4\n[topology]\nkind = \"edges\"\n"
                 "edges = [0, 1, 2, 3]\n",
                 "scenario.toml:4:8: the graph is not connected: from node 0 "
                 "only nodes 0, 1 can be reached");
}

TEST_CASE("more shards than samples are rejected", "[bad_input]") {
  check_scenario(
    "[nodes]\ncount = 9\n[data]\nname = \"synthetic\"\n"
    "train = 5\n[partition]\nkind = \"iid\"\n",
    "scenario.toml:6:1: partition 'iid' cannot make 9 shards from 5 samples");
  check_scenario(
    "[nodes]\ncount = 9\n[data]\nname = \"synthetic\"\n"
    "train = 5\n",
    "scenario.toml:2:9: partition 'iid' cannot make 9 shards from 5 samples");
}

TEST_CASE("a model that does not fit the data is rejected", "[bad_input]") {
  check_scenario("[data]\nname = \"least_squares\"\n[model]\n"
                 "name = \"lenet5\"\n",
                 "scenario.toml:3:1: model 'lenet5' is a classifier, but the "
                 "data has regression targets; use 'mlp' or 'least_squares'");
  check_scenario(
    "[data]\nname = \"synthetic\"\nheight = 8\nwidth = 8\n"
    "[model]\nname = \"lenet5\"\n",
    "scenario.toml:5:1: model 'lenet5' requires images [channels, height, "
    "width] of at least 12 x 12 pixels, got shape [1, 8, 8]");
}

TEST_CASE("missing data names the download command", "[bad_input]") {
  cli_sandbox sandbox{"[data]\nname = \"fashion_mnist\"\npath = \"nowhere\"\n"};
  auto nowhere = (sandbox / "nowhere").string();
  check_rejected(sandbox, sandbox.train(),
                 "no Fashion-MNIST data: train-images-idx3-ubyte.gz not found "
                 "in "
                   + nowhere + "/fashion_mnist, " + nowhere + "/fashion-mnist, "
                   + nowhere + "/FashionMNIST, " + nowhere
                   + "; correct data.path, or remove it and run 'caps_runtime "
                     "download fashion_mnist'; "
                   + caps::offline_instructions("fashion_mnist"),
                 3);
}

TEST_CASE("corrupt data is rejected", "[bad_input]") {
  using caps::test::gzip;
  using caps::test::idx;
  using caps::test::pattern;
  cli_sandbox sandbox{"[data]\nname = \"fashion_mnist\"\npath = \"data\"\n"
                      "[model]\nname = \"mlp\"\n"};
  auto write = [&](const std::string& name, const caps::test::bytes& content) {
    std::filesystem::create_directories(sandbox / "data");
    caps::test::write_text(sandbox / "data" / name,
                           {content.begin(), content.end()});
  };
  constexpr uint32_t count = 60;
  auto pictures = gzip(idx({count, 28, 28}, pattern(count * 28 * 28)));
  auto labels = gzip(idx({count}, caps::test::bytes(count, 7)));
  for (auto name : {"train-images-idx3-ubyte.gz", "t10k-images-idx3-ubyte.gz"})
    write(name, pictures);
  for (auto name : {"train-labels-idx1-ubyte.gz", "t10k-labels-idx1-ubyte.gz"})
    write(name, labels);
  auto file = std::string{"train-images-idx3-ubyte.gz"};
  auto folder = (sandbox / "data").string() + "/";
  SECTION("intact data is accepted") {
    CHECK(sandbox.train().code == 0);
  }
  SECTION("truncated") {
    auto half = pictures;
    half.resize(half.size() / 2);
    write(file, half);
    check_rejected(
      sandbox, sandbox.train(),
      "'" + folder + file
        + "' is truncated: the gzip stream ends unexpectedly at byte "
        + std::to_string(half.size()),
      3);
  }
  SECTION("corrupt") {
    auto bad = pictures;
    bad[bad.size() / 2] ^= 0x55;
    write(file, bad);
    auto got = sandbox.train();
    // The offset of the error depends on the compressor.
    CHECK_THAT(got.err,
               starts_with("error: '" + folder + file + "' is corrupt: "));
    CHECK(got.code == 3);
  }
  SECTION("label and image counts differ") {
    write("train-labels-idx1-ubyte.gz", gzip(idx({2}, {1, 2})));
    check_rejected(
      sandbox, sandbox.train(),
      "'" + folder
        + "train-labels-idx1-ubyte.gz' has 2 labels, but there are 60 images",
      3);
  }
}

TEST_CASE("a nonempty output directory requires --force", "[bad_input]") {
  cli_sandbox sandbox;
  std::filesystem::create_directories(sandbox / "full" / "of" / "things");
  check_rejected(sandbox,
                 sandbox.caps({"--scenario", "scenario.toml", "--out", "full"}),
                 "--out full: the directory is not empty; choose another, or "
                 "use --force to replace its results (other files are kept)");
  check_rejected(
    sandbox,
    sandbox.caps({"--scenario", "scenario.toml", "--out", "scenario.toml"}),
    "--out scenario.toml: is a file, expected a directory");
  auto forced
    = sandbox.caps({"--scenario", "scenario.toml", "--out", "full", "--force"});
  CHECK(forced.code == 0);
  CHECK(std::filesystem::exists(sandbox / "full" / "metrics.csv"));
  CHECK(std::filesystem::exists(sandbox / "full" / "of" / "things"));
}

TEST_CASE("failure to create the output directory is a system error",
          "[bad_input]") {
  cli_sandbox sandbox;
  auto got
    = sandbox.caps({"--scenario", "scenario.toml", "--out", "/proc/x/y"});
  CHECK(got.err
        == "error: cannot create the directory /proc/x/y: No such file or "
           "directory\n");
  CHECK(got.code == 1);
}

TEST_CASE("an empty table in --set cannot clear keys", "[bad_input]") {
  cli_sandbox sandbox;
  check_rejected(sandbox,
                 sandbox.train({"--set", "model.tensors.x=frozen", "--set",
                                "model={tensors={}}"}),
                 "--set model={tensors={}}: an empty table changes nothing, "
                 "because tables are merged; give each key of 'tensors' its "
                 "new value, or remove this setting");
  check_rejected(sandbox,
                 sandbox.train({"--set", "node=[{id=0}]", "--set", "node={}"}),
                 "--set node={}: an empty table changes nothing; to remove all "
                 "entries, set node to []");
  CHECK(sandbox.train({"--set", "model.tensors={}"}).code == 0);
}

TEST_CASE("errors in --set name the override", "[bad_input]") {
  cli_sandbox sandbox;
  check_rejected(sandbox, sandbox.train({"--set", "optimizer.lr"}),
                 "--set optimizer.lr: expected key=value, such as --set "
                 "optimizer.lr=0.1");
  check_rejected(sandbox, sandbox.train({"--set", "optimizer.lt=1"}),
                 "--set optimizer.lt=1: unknown key 'optimizer.lt'; did you "
                 "mean 'lr'?");
  check_rejected(sandbox, sandbox.train({"--set", "optimizer.lr=fast"}),
                 "--set optimizer.lr=fast: optimizer.lr: expected a number, "
                 "found \"fast\" (string)");
  check_rejected(sandbox, sandbox.train({"--seed", "-1"}),
                 "--set seed=-1: seed: -1 (integer) is out of range, expected "
                 "at least 0");
}

TEST_CASE("an invalid command line is rejected", "[bad_input]") {
  cli_sandbox sandbox;
  auto hint = std::string{"; see caps_runtime --help"};
  check_rejected(sandbox, sandbox.caps({}), "--scenario is required" + hint);
  check_rejected(sandbox, sandbox.caps({"run", "s.toml"}),
                 "'run' is not a command; to run a scenario, use caps_runtime "
                 "--scenario FILE");
  // The wording depends on the CLI11 version.
  auto bogus = sandbox.train({"--bogus"});
  std::string prefix
    = bogus.err.starts_with("error: caps") ? "caps_runtime: " : "";
  check_rejected(sandbox, bogus,
                 prefix + "The following argument was not expected: --bogus"
                   + hint);
  check_rejected(sandbox, sandbox.train({"--clock", "sundial"}),
                 "--clock: sundial not in {virtual,real}" + hint);
  auto threads = sandbox.train({"--threads", "0"});
  auto later = threads.err.find("[1 - 1024]") != std::string::npos;
  check_rejected(sandbox, threads,
                 fmt::format("--threads: Value 0 not in range {}",
                             later ? "[1 - 1024]" : "1 to 1024")
                   + hint);
  check_rejected(sandbox, sandbox.train({"--processes", "4"}),
                 "--processes 4: the scenario has only 3 nodes");
  check_rejected(sandbox,
                 sandbox.train({"--processes", "2", "--clock", "virtual"}),
                 "--clock virtual: the virtual clock cannot run on several "
                 "processes; use --clock real, or run in one process");
}

} // namespace bad_input_test
