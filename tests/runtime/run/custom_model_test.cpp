// End-to-end tests with a custom model and dataset.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <filesystem>

namespace custom_model_test {

namespace fs = std::filesystem;

using namespace caps::test;

namespace {

const std::string custom_scenario = R"(name = "own"
[nodes]
count = 3
[data]
name = "csv"
path = "points.csv"
[model]
name = "mlp"
[training]
epochs = 2
batch_size = 10
)";

const std::string task_code = R"(import torch
from caps_runtime import Task

def make():
    x = torch.randn(200, 2)
    data = torch.utils.data.TensorDataset(x, (x[:, 1] > x[:, 0]).long())
    return Task(torch.nn.Linear(2, 2), train=data, test=data)
)";

/// A directory with the scenario and linearly separable 2-D points.
struct custom_model_sandbox : cli_sandbox {
  custom_model_sandbox() : cli_sandbox(custom_scenario) {
    std::string points = "x,y,side\n";
    for (int i = 0; i < 200; ++i) {
      auto x = i % 20;
      auto y = i / 10;
      points += std::to_string(x) + "," + std::to_string(y) + ","
                + (y > x ? "above" : "below") + "\n";
    }
    write_text(*this / "points.csv", points);
  }

  /// Replaces the model and the data with a Python task.
  void use_task() const {
    write_text(*this / "net.py", task_code);
    write_text(*this / "scenario.toml", R"(nodes.count = 3
task.python = "net.py:make"
training = {epochs = 2, batch_size = 10}
)");
  }
};

} // namespace

TEST_CASE("custom model and data paths are relative to the scenario",
          "[custom_model]") {
  custom_model_sandbox sandbox;
  std::string file = GENERATE("points.csv", "net.py");
  if (file == "net.py")
    sandbox.use_task();
  auto run = sandbox.train({"--threads", "2"});
  INFO(run.err);
  REQUIRE(run.code == 0);
  auto resolved = read_text(sandbox / "out" / "scenario.toml");
  CHECK_THAT(resolved, contains((sandbox / file).string()));
  CHECK_THAT(resolved, contains("digest = \""));
  // The result is independent of the directory, threads and processes.
  auto again = sandbox.caps({"--scenario", "out/scenario.toml", "--out",
                             "again", "--threads", "1", "--quiet"});
  INFO(again.err);
  REQUIRE(again.code == 0);
  auto weights = read_text(sandbox / "out" / "0.safetensors");
  CHECK(read_text(sandbox / "again" / "0.safetensors") == weights);
  auto processes
    = sandbox.caps({"--scenario", "out/scenario.toml", "--out", "real",
                    "--clock", "real", "--processes", "3", "--quiet"});
  INFO(processes.err);
  REQUIRE(processes.code == 0);
  CHECK(read_text(sandbox / "real" / "0.safetensors") == weights);
}

TEST_CASE("a recording executes model code only with consent",
          "[custom_model]") {
  custom_model_sandbox sandbox;
  sandbox.use_task();
  REQUIRE(sandbox.train().code == 0);
  auto fork = [&](const std::vector<std::string>& more) {
    std::vector<std::string> words{"fork",  "out/run.caps", "--at",   "20",
                                   "--out", "forked",       "--force"};
    words.insert(words.end(), more.begin(), more.end());
    return sandbox.caps(words);
  };
  auto refused = fork({});
  CHECK(refused.code == 2);
  CHECK_THAT(refused.err, contains("net.py:make would execute its code"));
  auto trusted = fork({"--trust"});
  INFO(trusted.err);
  CHECK(trusted.code == 0);
  write_text(sandbox / "net.py", task_code + "make = None\n");
  // The run has kept its own copy of the code.
  CHECK(fork({"--trust"}).code == 0);
  fs::copy(sandbox / "out" / "scenario.toml", sandbox / "pinned.toml");
  auto changed = sandbox.caps({"--scenario", "pinned.toml", "--out", "again"});
  CHECK(changed.code == 2);
  CHECK_THAT(changed.err,
             contains("net.py: content does not match the scenario"));
}

TEST_CASE("a run can start from the final weights of another",
          "[custom_model]") {
  custom_model_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  fs::copy(sandbox / "out" / "0.safetensors", sandbox / "start.safetensors");
  auto first_loss = [&] {
    return std::stod(
      read_csv(sandbox / "out" / "metrics.csv").rows.at(0).at("train_loss"));
  };
  auto before = first_loss();
  auto further
    = sandbox.train({"--force", "--set", "model.init_from=start.safetensors"});
  INFO(further.err);
  REQUIRE(further.code == 0);
  CHECK(first_loss() < before);
  auto other
    = sandbox.train({"--force", "--set", "model.init_from=start.safetensors",
                     "--set", "model.name=logistic"});
  CHECK(other.code == 2);
  CHECK_THAT(other.err,
             contains("is missing 'fc.weight'")
               && contains("unexpected tensors 'fc1.bias', 'fc1.weight'"));
}

TEST_CASE("errors about image folders and .pt files point to Python tasks",
          "[custom_model]") {
  custom_model_sandbox sandbox;
  fs::create_directories(sandbox / "pets/train/cat");
  auto error_with = [&](const std::string& setting) {
    auto run = sandbox.train({"--force", "--set", setting});
    CHECK(run.code != 0);
    return run.err;
  };
  CHECK_THAT(error_with("data.path=pets"), !contains("Python task"));
  write_text(sandbox / "pets/train/cat/0.JPEG", "");
  write_text(sandbox / "net.pt", "PK\3\4");
  for (auto setting :
       {"data.path=pets", "data.name=image_folder", "model.name=net.pt",
        "model.file=net.pt", "model.init_from=net.pt"})
    CHECK_THAT(error_with(setting), contains("write a Python task"));
}

} // namespace custom_model_test
