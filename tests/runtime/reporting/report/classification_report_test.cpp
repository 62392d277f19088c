// Checks the report's classification metrics against an independent
// computation.

#include "tests/support/catch.hpp"

#include "models/data/dataset.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "tests/runtime/support/report.hpp"

#include <fmt/format.h>

#include <limits>
#include <map>

namespace classification_report_test {

using caps::test::check_self_contained;
using caps::test::cli_sandbox;
using caps::test::read_csv;
using caps::test::read_text;
using caps::test::report;
using caps::test::reported_scenario;
using caps::test::summary_of;

namespace {

/// Returns the class that a logistic regression predicts for a sample.
int64_t class_of(const std::vector<double>& weight,
                 const std::vector<double>& bias, const float* pixels) {
  int64_t result = 0;
  auto best = -std::numeric_limits<double>::infinity();
  auto width = weight.size() / bias.size();
  for (size_t i = 0; i < bias.size(); ++i) {
    auto score = bias[i];
    for (size_t k = 0; k < width; ++k)
      score += weight[i * width + k] * static_cast<double>(pixels[k]);
    if (score > best) {
      best = score;
      result = static_cast<int64_t>(i);
    }
  }
  return result;
}

std::vector<double> numbers_of(const at::Tensor& x) {
  auto flat = x.to(at::kDouble).contiguous();
  return {flat.data_ptr<double>(), flat.data_ptr<double>() + flat.numel()};
}

using class_counts = std::map<std::pair<int64_t, int64_t>, int64_t>;

/// Computes the test confusion counts of the average of the nodes' saved
/// weights.
class_counts counted(const cli_sandbox& sandbox,
                     const std::vector<int>& nodes) {
  std::vector<double> weight, bias;
  for (auto node : nodes) {
    auto file = caps::read_safetensors(
      sandbox / "out" / (std::to_string(node) + ".safetensors"));
    for (const auto& tensor : file.tensors) {
      auto values = numbers_of(tensor.value);
      auto& to = tensor.value.dim() == 2 ? weight : bias;
      to.resize(values.size());
      for (size_t i = 0; i < values.size(); ++i)
        to[i] += values[i] / static_cast<double>(nodes.size());
    }
  }
  auto known = caps::built_in_components();
  auto test = known.datasets->at("fashion_mnist").factory()->make({"", 1}).test;
  std::vector<int64_t> all(static_cast<size_t>(test->size()));
  for (size_t i = 0; i < all.size(); ++i)
    all[i] = static_cast<int64_t>(i);
  auto batch = test->gather(all, at::kFloat);
  auto pixels = batch.input.contiguous();
  auto size = pixels.numel() / pixels.size(0);
  class_counts result;
  for (size_t i = 0; i < all.size(); ++i)
    ++result[{test->labels()[i], class_of(weight, bias,
                                          pixels.data_ptr<float>()
                                            + static_cast<int64_t>(i) * size)}];
  return result;
}

} // namespace

TEST_CASE("confusion matrices match the models' predictions",
          "[classification_report]") {
  cli_sandbox sandbox{reported_scenario};
  // Use the full test set, so that subsampling does not matter.
  REQUIRE(sandbox.train({"--set", "evaluation.test_samples=0"}).code == 0);
  auto got = report(sandbox, {"out", "--tables", "tables"})["runs"][0];
  auto summary = summary_of(sandbox);
  const auto& models = got["classification"];
  REQUIRE(models.size() == 4);
  CHECK(models[0]["correct"].get<double>() / 10000
        == summary["mean_model_test_acc"].get<double>());
  for (size_t i = 0; i < 3; ++i) {
    CHECK(models[1 + i]["parameters"] == fmt::format("node {}", i));
    CHECK(models[1 + i]["correct"].get<double>() / 10000
          == summary["nodes"][i]["test_acc"].get<double>());
  }
  std::map<std::string, class_counts> written;
  for (auto& row : read_csv(sandbox / "tables" / "confusion.csv").rows)
    written[row["parameters"]]
           [{std::stoll(row["actual"]), std::stoll(row["predicted"])}]
      = std::stoll(row["samples"]);
  auto expected = counted(sandbox, {1});
  CHECK(written["node 1"] == expected);
  CHECK(written["mean of all parameters"] == counted(sandbox, {0, 1, 2}));
  // Precision and recall by their definitions.
  auto rows = read_csv(sandbox / "tables" / "classification_1.csv").rows;
  REQUIRE(rows.size() == 12);
  double f1_sum = 0;
  for (int64_t c = 0; c < 10; ++c) {
    int64_t actual = 0, predicted = 0;
    for (const auto& [pair, count] : expected) {
      actual += pair.first == c ? count : 0;
      predicted += pair.second == c ? count : 0;
    }
    auto hits = static_cast<double>(expected[{c, c}]);
    auto precision = hits / static_cast<double>(predicted);
    auto recall = hits / static_cast<double>(actual);
    auto& row = rows[static_cast<size_t>(c)];
    CHECK_THAT(row["class"], starts_with(std::to_string(c) + " "));
    CHECK(row["samples"] == "1000");
    CHECK(std::stod(row["recall"]) == Approx(recall));
    if (predicted == 0) {
      CHECK(row["precision"] == "");
      continue;
    }
    CHECK(std::stod(row["precision"]) == Approx(precision));
    f1_sum += hits == 0 ? 0 : 2 * precision * recall / (precision + recall);
  }
  CHECK(std::stod(rows[10]["f1"]) == Approx(f1_sum / 10));
  auto none = report(sandbox, {"out", "--classify", "none"})["runs"][0];
  CHECK(none["classification"].empty());
  auto mean = report(sandbox, {"out", "--classify", "mean"})["runs"][0];
  CHECK(mean["classification"].size() == 1);
}

TEST_CASE("a regression report has no classification section",
          "[classification_report]") {
  cli_sandbox sandbox{"[data]\nname = \"least_squares\"\n[model]\n"
                      "name = \"least_squares\"\n[optimizer]\nlr = 1e-4\n"};
  REQUIRE(sandbox.train().code == 0);
  auto got = report(sandbox, {"out"})["runs"][0];
  CHECK(got["mean_test_acc"].is_null());
  CHECK(got["classification"].empty());
  CHECK(got["remarks"].empty());
  auto page = read_text(sandbox / "out" / "report.html");
  check_self_contained(page);
  CHECK(page.find("Classification") == std::string::npos);
}

} // namespace classification_report_test
