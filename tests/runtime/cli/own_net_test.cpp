// Runs with a net and data of one's own. The program itself is run.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/support/script_maker.hpp"

#include <ATen/core/Tensor.h>

#include <filesystem>

namespace own_net_test {

namespace fs = std::filesystem;

using namespace caps::test;

namespace {

const std::string own_scenario = R"(name = "own"
[nodes]
count = 3
[data]
name = "csv"
path = "points.csv"
[model]
name = "torchscript"
file = "net.pt"
[training]
epochs = 2
batch = 10
)";

/// A folder with the scenario, its net and its data: points that are above a
/// line or below it.
struct own_workshop : workshop {
  own_workshop() : workshop(own_scenario) {
    write_mlp_script(*this / "net.pt", 2, 6, 2);
    std::string points = "x,y,side\n";
    for (int i = 0; i < 200; ++i) {
      auto x = i % 20;
      auto y = i / 10;
      points += std::to_string(x) + "," + std::to_string(y) + ","
                + (y > x ? "above" : "below") + "\n";
    }
    write_text(*this / "points.csv", points);
  }
};

} // namespace

TEST_CASE("a net and data of one's own are found beside the scenario",
          "[own_net]") {
  own_workshop shop;
  auto run = shop.train({"--threads", "2"});
  INFO(run.err);
  REQUIRE(run.code == 0);
  auto resolved = read_text(shop / "out" / "scenario.toml");
  CHECK_THAT(resolved, contains((shop / "net.pt").string()));
  CHECK_THAT(resolved, contains("digest = \""));
  // From elsewhere, on other threads and in several processes it is the same.
  auto again = shop.caps({"--scenario", "out/scenario.toml", "--out", "again",
                          "--threads", "1", "--quiet"});
  INFO(again.err);
  REQUIRE(again.code == 0);
  auto weights = read_text(shop / "out" / "0.safetensors");
  CHECK(read_text(shop / "again" / "0.safetensors") == weights);
  auto processes
    = shop.caps({"--scenario", "out/scenario.toml", "--out", "real", "--clock",
                 "real", "--processes", "3", "--quiet"});
  INFO(processes.err);
  REQUIRE(processes.code == 0);
  CHECK(read_text(shop / "real" / "0.safetensors") == weights);
}

TEST_CASE("a recording runs the code of its net only with consent",
          "[own_net]") {
  own_workshop shop;
  REQUIRE(shop.train().code == 0);
  auto fork = [&](const std::vector<std::string>& more) {
    std::vector<std::string> words{"fork",  "out/run.caps", "--at",   "20",
                                   "--out", "forked",       "--force"};
    words.insert(words.end(), more.begin(), more.end());
    return shop.caps(words);
  };
  auto refused = fork({});
  CHECK(refused.code == 2);
  CHECK_THAT(refused.err, contains("its net is the program"));
  auto trusted = fork({"--trust"});
  INFO(trusted.err);
  CHECK(trusted.code == 0);
  write_mlp_script(shop / "net.pt", 2, 7, 2);
  auto changed = fork({"--trust"});
  CHECK(changed.code == 2);
  CHECK_THAT(changed.err,
             contains("net.pt: is another file than the scenario means"));
}

TEST_CASE("a run starts where another one ended", "[own_net]") {
  own_workshop shop;
  REQUIRE(shop.train().code == 0);
  fs::copy(shop / "out" / "0.safetensors", shop / "start.safetensors");
  auto first_loss = [&] {
    return std::stod(
      read_csv(shop / "out" / "metrics.csv").rows.at(0).at("train_loss"));
  };
  auto before = first_loss();
  auto further
    = shop.train({"--force", "--set", "training.start=start.safetensors"});
  INFO(further.err);
  REQUIRE(further.code == 0);
  CHECK(first_loss() < before);
  auto other
    = shop.train({"--force", "--set", "training.start=start.safetensors",
                  "--set", "model.name=logistic"});
  CHECK(other.code == 2);
  CHECK_THAT(other.err, contains("does not hold 'fc.weight'")
                          && contains("it holds 'b1', 'b2', 'w1', 'w2'"));
}

} // namespace own_net_test
