// Tests named metrics on their way from batches to the output files.

#include "tests/support/catch.hpp"

#include "actors/evaluation/model_scorer.hpp"
#include "actors/evaluation/node_reports.hpp"
#include "actors/node/privacy_config.hpp"
#include "actors/node/reports/release_policy.hpp"
#include "actors/node/step/batch_metrics.hpp"
#include "actors/observation/row_state.hpp"
#include "actors/observation/run_metrics.hpp"
#include "models/io/state_archive.hpp"
#include "models/training/gradient.hpp"
#include "runtime/reporting/outputs/metrics_csv.hpp"
#include "runtime/reporting/report/metrics_json.hpp"
#include "runtime/reporting/report/run_reader.hpp"
#include "tests/support/files.hpp"

#include <cmath>
#include <limits>

namespace named_metrics_test {

using namespace caps;

namespace {

constexpr auto odd_name = "a/b, \"c\"\n";

const data_shape text_shape{.sample = {}, .has_perplexity = true};

metrics_row language_model_row(node_id node, double loss) {
  metrics_row result;
  result.node = node;
  result.test = to_metric_set(to_evaluation({loss, 0, 1}, text_shape));
  return result;
}

} // namespace

TEST_CASE("the primary metric has a default and a direction",
          "[named_metrics]") {
  metric_selection automatic;
  CHECK(automatic.primary({"loss", "perplexity", "acc"}).name == "perplexity");
  CHECK(automatic.primary({"loss", "acc", "f1"}).name == "acc");
  CHECK(automatic.primary({"loss", "f1"}).name == "loss");
  for (auto name : {"loss", "perplexity"})
    CHECK_FALSE(automatic.objective(name).higher_is_better.value());
  for (auto name : {"aux_loss", "RMSE", "top5/error", "f1"})
    CHECK_FALSE(automatic.objective(name).higher_is_better.has_value());
  metric_selection fid{"fid"};
  fid.declare("fid", false);
  CHECK_FALSE(fid.primary({"acc", "fid"}).higher_is_better.value());
  CHECK(fid.objective("accuracy").higher_is_better.value());
  CHECK(fid.primary({}).score(std::nan("")) < fid.primary({}).score(1e300));
}

TEST_CASE("perplexity over nodes follows from the mean loss",
          "[named_metrics]") {
  std::vector rows{language_model_row(0, 1), language_model_row(1, 3)};
  auto nodes = run_metrics{}.aggregate(rows);
  CHECK(nodes.field("mean_test_perplexity", {}).value() == Approx(7.389056));
  CHECK(nodes.field("worst_test_perplexity", {}).value() == Approx(20.085537));
  rows.push_back(language_model_row(2, std::nan("")));
  rows.push_back(language_model_row(3, 4));
  nodes = run_metrics{}.aggregate(rows);
  CHECK(std::isnan(nodes.field("worst_test_loss", {}).value()));
}

TEST_CASE("a metric is averaged over the batches that report it",
          "[named_metrics]") {
  std::vector<evaluation_sum> sums{{3, 0, 3, {{"accuracy", 3}, {"f1", 1.5}}},
                                   {5, 0, 1, {{"accuracy", 0}}}};
  auto evaluated = to_metric_set(to_evaluation(combine(sums), text_shape));
  CHECK(evaluated.get("acc") == 0.75);
  CHECK(evaluated.get("f1").value() == Approx(0.5));
  CHECK(evaluated.get("perplexity").value() == Approx(7.389056));

  batch_metrics saved, restored;
  saved.add({1, 0, 3, {{"accuracy", 1}, {"f1", 0.5}}});
  state_writer writer;
  saved.visit_state(writer);
  state_reader reader{writer.contents(), "snapshot"};
  restored.visit_state(reader);
  restored.add({5, 0, 1, {{"accuracy", 0}}});
  evaluation_report report;
  restored.move_to(report, text_shape);
  CHECK(report.columns.size() == 3);
  for (const auto& [name, mean] : report.columns)
    CHECK(evaluated.get(parse_metric_column(name)->metric).value()
          == Approx(mean));
}

TEST_CASE("accumulated batches may report different metrics",
          "[named_metrics]") {
  gradient_summary step{1, 0, 2, {{"first", 1}}};
  add_batch_summary(step, {1, 0, 2, {{"later", 0}}});
  add_batch_summary(step, {1, 0, 2, {{"later", 1}}});
  batch_metrics epoch;
  epoch.add(step);
  epoch.add({1, 0, 4, {{"first", 4}, {"later", 2}}});
  evaluation_report report;
  epoch.move_to(report, text_shape);
  named_metrics means;
  for (const auto& [name, mean] : report.columns)
    means[name] = mean;
  CHECK(means["train_first"] == Approx((2 * 1 + 4 * 4) / 6.0));
  CHECK(means["train_later"] == Approx((2 * 0 + 2 * 1 + 4 * 2) / 8.0));
}

TEST_CASE("a metric does not replace a column of the runtime",
          "[named_metrics]") {
  batch_metrics batches;
  batches.add({1, 0, 8});
  batches.add_metrics({{"samples", 1}, {"samples_2", 2}, {"test:samples", 3}},
                      1);
  evaluation_report report;
  batches.move_to(report, text_shape);
  auto row = unscored_row(report);
  CHECK(row.train_samples == 8);
  CHECK(row.train.get("samples_2_2") == 1);
  CHECK(row.train.get("samples_2") == 2);
  CHECK(row.test.get("samples") == 3);
}

TEST_CASE("privacy withholds a column unless it is released",
          "[named_metrics]") {
  evaluation_report report;
  for (auto name : {"train_f1", "test_acc", "epsilon", "unknown", "lr"})
    report.columns.push_back({name, 1});
  auto released = release_policy{privacy_mode::gradients, true}.release(report);
  REQUIRE(released.columns.size() == 1);
  CHECK(released.columns[0].name == "lr");
  // A client's learning rate would show in which rounds it has trained.
  CHECK(release_policy{privacy_mode::server, false}
          .release(report)
          .columns.empty());
}

TEST_CASE("protocols see the accuracy of a task", "[named_metrics]") {
  CHECK(correct_predictions({1, 0, 8, {{"accuracy", 0.75}}}) == 6);
  CHECK(correct_predictions({1, 5, 8}) == 5);
}

TEST_CASE("custom metrics survive snapshots", "[named_metrics]") {
  auto row = language_model_row(0, 1);
  row.mean_model.set(odd_name, std::numeric_limits<double>::infinity());
  state_writer writer;
  auto saved = row;
  visit_value(writer, "row", saved);
  state_reader reader{writer.contents(), "snapshot"};
  metrics_row restored;
  visit_value(reader, "row", restored);
  reader.finish();
  CHECK((column_values(restored) == column_values(row)));
}

TEST_CASE("metrics that appear late get columns and means", "[named_metrics]") {
  test::temporary_folder folder;
  folder.write_text("scenario.toml", "nodes.count = 3");
  folder.write_text(outline_file,
                    run_outline{"gpt", "text", "ring", {"node", 3}}.json());
  auto directory = folder / ".";
  std::vector rows{language_model_row(0, 1), language_model_row(1, 2),
                   language_model_row(2, 6)};
  rows[1].test.set(odd_name, 0.25);
  rows[2].train.set("f1", -std::numeric_limits<double>::infinity());
  metrics_csv file{directory / "metrics.csv", {loss_metric}};
  for (const auto& row : rows)
    file.notify(row);
  auto run = run_reader::without_recording(directory).run();
  for (size_t i = 0; i < rows.size(); ++i)
    CHECK((column_values(run.rows.at(i)) == column_values(rows[i])));

  auto data = metrics_json(run);
  CHECK(data["primary_metric"] == "perplexity");
  CHECK(data["means"]["test_perplexity"][0][1].get<double>()
        == Approx(20.085537));
  CHECK(data["means"][std::string{"test_"} + odd_name][0][1] == 0.25);
  CHECK(data["rows"][2]["train_f1"]["$real"] == "-inf");
}

} // namespace named_metrics_test
