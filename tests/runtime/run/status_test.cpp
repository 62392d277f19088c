// The means, status and warnings that the program reports.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace status_test {

using caps::test::cli_sandbox;
using caps::test::read_text;
using caps::test::write_text;

namespace {

struct status_fixture {
  cli_sandbox shop;
  caps::test::process_result printed;

  /// Runs the scenario with overrides and returns its summary.
  nlohmann::json run(const std::vector<std::string>& settings,
                     std::vector<std::string> arguments = {}) {
    arguments.emplace_back("--force");
    for (const auto& x : settings)
      arguments.insert(arguments.end(), {"--set", x});
    printed = shop.train(arguments);
    INFO(printed.err);
    REQUIRE(std::filesystem::exists(shop / "out/summary.json"));
    return nlohmann::json::parse(read_text(shop / "out/summary.json"));
  }

  nlohmann::json json_of(std::vector<std::string> arguments) const {
    arguments.emplace_back("--json");
    return nlohmann::json::parse(shop.caps(arguments).out);
  }

  /// Switches to regression on y = 2x + 100, with equal train and test splits.
  void use_table(int rows) const {
    std::string table = "x,label\n";
    for (int x = 0; x < rows; ++x)
      table += fmt::format("{},{}\n", x, 2 * x + 100);
    std::filesystem::create_directory(shop / "data");
    write_text(shop / "data/train.csv", table);
    write_text(shop / "data/test.csv", table);
    write_text(shop / "scenario.toml", R"(nodes.count = 1
data = {name = "csv", path = "data", regression = true}
model.name = "least_squares"
)");
  }
};

} // namespace

TEST_CASE_METHOD(status_fixture,
                 "with fixed weights, train loss equals test loss",
                 "[status]") {
  std::string protocol = GENERATE("{name='dsgd'}", "{name='sync_sgd'}",
                                  "{name='async_diloco', local_steps=2}");
  CAPTURE(protocol);
  use_table(7); // batches of 2 + 2 and 2 + 1
  auto summary
    = run({"nodes.count=2", "training.batch_size=2", "optimizer.lr=0",
           "partition.kind=contiguous", "protocol=" + protocol});
  CHECK(summary["status"] == "ok");
  CHECK(summary["warnings"] == nlohmann::json::array());
  auto expected = Approx(summary["mean_test_loss"].get<double>()).epsilon(1e-6);
  CHECK(summary["mean_train_loss"].get<double>() == expected);
  const std::string label = "train loss ";
  CHECK(std::stod(printed.out.substr(printed.out.find(label) + label.size()))
        == expected);
  auto report
    = json_of({"report", "out", "out/run.caps", "--out", "both.html"});
  for (size_t i : {0u, 1u})
    CHECK(report["runs"][i]["train_loss"].get<double>() == expected);
}

TEST_CASE_METHOD(status_fixture, "regression fits an intercept", "[status]") {
  use_table(32);
  auto linear = run({"training.epochs=50"});
  CHECK(linear["mean_test_loss"].get<double>() < 1e-6);
  auto mlp
    = run({"model.name=mlp", "training.epochs=100", "optimizer.lr=0.001"});
  CHECK(mlp["mean_test_loss"].get<double>() < 10); // the variance is 341
}

TEST_CASE_METHOD(status_fixture,
                 "batch normalization never sees a single sample", "[status]") {
  // Each node has 100 samples.
  auto merged = run({"model.batch_norm=true", "training.batch_size=33"});
  CHECK(merged["status"] == "ok");
  CHECK(merged["nodes"][0]["step"] == 6);
  CHECK(merged["nodes"][0]["train_samples"] == 100);
  auto refused
    = shop.caps({"check", "scenario.toml", "--set", "model.batch_norm=true",
                 "--set", "training.batch_size=1"});
  CHECK(refused.code == 2);
  CHECK_THAT(refused.err, contains("increase training.batch_size"));
}

TEST_CASE_METHOD(status_fixture, "drop_last skips other samples in each epoch",
                 "[status]") {
  run({"training.drop_last=true", "training.batch_size=60", "optimizer.lr=0"});
  auto rows = caps::test::read_csv(shop / "out/metrics.csv").rows;
  REQUIRE(rows.size() == 6);
  CHECK(rows[0]["train_samples"] == "60");
  CHECK(std::stod(rows[0]["train_loss"])
        != Approx(std::stod(rows[3]["train_loss"])));
}

TEST_CASE_METHOD(status_fixture,
                 "non-finite results end every command with code 4",
                 "[status]") {
  use_table(8);
  SECTION("test loss") {
    write_text(shop / "data/test.csv", "x,label\n1,1e30\n");
    CHECK(run({})["status"] == "diverged");
    CHECK_THAT(printed.err, contains("its test loss is inf"));
  }
  SECTION("a buffer that no loss depends on") {
    write_text(shop / "net.py", R"(import torch
from caps_runtime import Task

class Net(torch.nn.Linear):
    def forward(self, x):
        if self.training:
            self.b.mul_(1e10)
        return super().forward(x)

def loss(model, batch):
    return torch.nn.functional.mse_loss(model(batch[0]), batch[1])

def make():
    model = Net(1, 1)
    model.register_buffer("b", torch.ones(1))
    data = torch.utils.data.TensorDataset(torch.rand(8, 1), torch.rand(8, 1))
    return Task(model, train=data, test=data, loss=loss)
)");
    CHECK(run({"task.python=net.py:make", "training.epochs=9"})["status"]
          == "diverged");
    CHECK_THAT(printed.err, contains("buffers are not finite after step 4"));
  }
  CHECK(printed.code == 4);
  CHECK(shop.caps({"evaluate", "out", "--trust"}).code == 4);
  CHECK(shop.caps({"resume", "out", "--trust"}).code == 4);
  CHECK(shop.caps({"fork", "out/run.caps", "--at", "1", "--trust"}).code == 4);
}

TEST_CASE_METHOD(status_fixture, "warnings reach console, reports and forks",
                 "[status]") {
  auto summary
    = run({"node=[{id=2, slowdown=100}]", "communication.timeout=20ms",
           "training.epochs=8", "data.samples_per_node=1000"});
  CHECK(printed.code == 0);
  CHECK(summary["status"] == "degraded");
  CHECK_THAT(printed.out, contains("status: degraded"));
  auto report = json_of({"report", "out/run.caps", "--out", "page.html"});
  for (auto text : {"data.samples_per_node", "stops waiting for node 2"}) {
    CHECK_THAT(summary["warnings"].dump(), contains(text));
    CHECK_THAT(printed.out, contains(text));
    CHECK_THAT(read_text(shop / "page.html"), contains(text));
  }
  auto last = summary["recording"]["events"].get<int>() - 1;
  auto forked = json_of(
    {"fork", "out/run.caps", "--at", std::to_string(last), "--out", "fork"});
  CHECK_THAT(read_text(shop / "fork/log.txt"),
             contains("from the run snapshot"));
  for (auto key : {"status", "warnings"}) {
    CHECK(report["runs"][0][key] == summary[key]);
    CHECK(forked[key] == summary[key]);
  }
}

TEST_CASE_METHOD(status_fixture,
                 "giving up a neighbor in another process degrades",
                 "[status]") {
  auto summary
    = run({"node=[{id=2, delay='100ms'}]", "communication.timeout=10ms",
           "communication.max_missed=1"},
          {"--processes", "2", "--threads", "1"});
  CHECK(summary["status"] == "degraded");
  CHECK_THAT(printed.err, contains("warning: --threads: is raised to 2"));
  CHECK(summary["lost_nodes"].empty());
}

TEST_CASE_METHOD(status_fixture, "the default step size of CHOCO-SGD is stable",
                 "[status]") {
  std::string compressor = GENERATE("top_k", "random_k");
  auto summary
    = run({"model={name='logistic'}", "training.batch_size=2",
           "training.epochs=8", "optimizer.lr=0.01",
           "protocol={name='choco_sgd', compressor='" + compressor + "'}"});
  CHECK(summary["consensus_distance"].get<double>() < 2);
}

TEST_CASE_METHOD(status_fixture, "push-sum reports a vanishing weight",
                 "[status]") {
  auto summary = run({"protocol={name='push_sum'}", "training.batch_size=2",
                      "edge=[{from=0, to=1, message_loss=0.4}]",
                      "communication.max_missed=100"});
  CHECK_THAT(summary["warnings"].dump(), !contains("does not tolerate")
                                           && contains("set protocol.step_on"));
}

TEST_CASE_METHOD(status_fixture,
                 "settings that a run never reaches are reported", "[status]") {
  auto summary = run({"fault=[{node=1, at='20ms'}, {node=2, at='15min'}]",
                      "communication={kind='round', steps=1000}"});
  CHECK_THAT(summary["warnings"].dump(),
             contains("[[fault]] entries at 15min or later had no effect")
               && contains("communication.steps: a round exceeds"));
}

} // namespace status_test
