#include "runtime/run/optional_outputs.hpp"

#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/version.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/report_builder.hpp"
#include "runtime/reporting/report/report_page.hpp"
#include "runtime/reporting/report/tensorboard_export.hpp"
#include "runtime/scenario/writer.hpp"

#include <spdlog/logger.h>

namespace caps {

void write_report(const run_plan& plan, const run_settings& settings,
                  const report_options& options, spdlog::logger& log) {
  try {
    setup_phase progress{{nullptr, !options.quiet && !options.json}};
    report_settings how;
    how.threads = settings.threads;
    how.setup = &progress;
    auto report = make_report(options.out, plan, how);
    write_file(options.out / "report.html",
               report_page({report}, version_text()));
    if (!report.classified.empty())
      write_file(options.out / "confusion.csv",
                 confusion_table(report.classified).csv());
    for (const auto& x : report.remarks)
      log.warn("report: {}", x);
  } catch (const std::exception& e) {
    log.error("cannot write the report: {}", e.what());
    print_diagnostic("error: cannot write the report: {}\n", e.what());
  }
}

tensorboard_observer& add_tensorboard_observer(const run_plan& plan,
                                               const std::filesystem::path& out,
                                               observers& all) {
  const auto& x = plan.scenario;
  tensorboard_run_info about;
  about.settings = hyperparameters_of(to_toml(plan.scenario), x.name);
  about.nodes = x.nodes;
  about.unit = x.unit();
  about.servers = std::ssize(plan.nodes) - x.nodes;
  return all.add<tensorboard_observer>(out / tensorboard_directory,
                                       std::move(about));
}

void add_staleness(tensorboard_observer& to, const std::filesystem::path& out,
                   spdlog::logger& log) {
  try {
    to.add_staleness(staleness_in(out));
  } catch (const std::exception& e) {
    log.warn("cannot add staleness to the TensorBoard event files: {}",
             e.what());
  }
}

} // namespace caps
