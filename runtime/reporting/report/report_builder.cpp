#include "runtime/reporting/report/report_builder.hpp"

#include "messages/base/errors.hpp"
#include "runtime/reporting/report/event_statistics.hpp"
#include "runtime/reporting/report/final_models.hpp"
#include "runtime/reporting/report/protocol_curves.hpp"
#include "runtime/reporting/report/run_curves.hpp"
#include "runtime/reporting/report/run_reader.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Builds the report of one run.
class report_builder {
public:
  report_builder(fs::path source, const report_settings& how)
    : source_(std::move(source)), how_(how) {}

  /// Rebuilds the plan from the run's scenario first.
  run_report make(const components& known) {
    read();
    make_plan_of_run(known);
    return finish();
  }

  run_report make(const run_plan& plan) {
    read();
    plan_ = &plan;
    return finish();
  }

private:
  void read() {
    begin("reading the run");
    open_run();
    result_.run = reader_->run();
    result_.curves = curves_of(result_.run, times_);
    result_.staleness_counts = staleness_counts(result_.run, times_);
    result_.staleness = staleness_of(result_.staleness_counts);
  }

  run_report finish() {
    draw_graph();
    classify_test_set();
    return std::move(result_);
  }

  void begin(std::string_view what) const {
    if (how_.setup != nullptr)
      how_.setup->begin(what);
  }

  void open_run() {
    try {
      if (auto recording = reader_.emplace(source_).recording()) {
        times_ = read_event_statistics(*recording, reader_->run());
        result_.times = read_time_breakdown(*recording);
      }
    } catch (const error& e) {
      if (!fs::is_directory(source_))
        throw;
      // The other files suffice for most of the report. If one of them caused
      // the error, this throws it again.
      reader_ = run_reader::without_recording(source_);
      result_.remarks.push_back(fmt::format(
        "Statistics from the recording are unavailable: {}", e.what()));
    }
  }

  /// May fail on this machine if the dataset is missing or a plugin is not
  /// trusted.
  void make_plan_of_run(const components& known) {
    try {
      own_plan_ = reader_->rebuild_plan(known, how_.setup);
      plan_ = &*own_plan_;
    } catch (const error& e) {
      result_.remarks.push_back(fmt::format(
        "Mixing weights and classification metrics are unavailable: {}",
        e.what()));
    }
  }

  void draw_graph() {
    if (plan_ != nullptr)
      result_.graph = graph_of(*plan_, result_.run);
    else if (auto recording = reader_->recording())
      result_.graph = graph_of(*recording, result_.run);
    else
      result_.graph = graph_of(result_.run);
  }

  void classify_test_set() {
    auto few = result_.run.nodes <= classified_nodes_max;
    auto scope
      = how_.classify.value_or(few ? classified::all : classified::mean);
    if (plan_ == nullptr || scope == classified::none
        || plan_->data.test == nullptr
        || plan_->data.test->shape().classes == 0)
      return;
    try {
      begin("reading the parameters");
      auto models = read_final_models(*plan_, *reader_);
      if (models.empty())
        throw input_error("the run saved no final parameters");
      begin("classifying the test samples");
      result_.classified = classify(*plan_, result_.run, models,
                                    {scope == classified::all, how_.threads});
    } catch (const error& e) {
      result_.remarks.push_back(
        fmt::format("Classification metrics are unavailable: {}", e.what()));
    }
  }

  fs::path source_;
  report_settings how_;
  run_report result_{{}, {}, {}, {}, {{}, {}, {"", "", {}}}, {}, {}};
  std::optional<run_reader> reader_;
  event_statistics times_;
  std::optional<run_plan> own_plan_;
  /// Null if the plan cannot be rebuilt.
  const run_plan* plan_ = nullptr;
};

} // namespace

run_report make_report(const fs::path& source, const components& known,
                       const report_settings& how) {
  return report_builder{source, how}.make(known);
}

run_report make_report(const fs::path& folder, const run_plan& plan,
                       const report_settings& how) {
  return report_builder{folder, how}.make(plan);
}

} // namespace caps
