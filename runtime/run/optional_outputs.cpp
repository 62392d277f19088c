// The outputs that `run_and_report` writes only if [report] asks for them: the
// HTML report, which Python renders after the run, and TensorBoard event files.
// Those are written during the run, except for the staleness histogram, which
// is read from the finished recording.

#include "runtime/run/optional_outputs.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/report/report_data.hpp"
#include "runtime/reporting/report/tensorboard_export.hpp"

#include <spdlog/logger.h>

namespace caps {

void write_report(const run_plan& plan, const run_settings& settings,
                  const report_options& options, spdlog::logger& log) {
  try {
    setup_phase progress{{nullptr, !options.quiet && !options.json}};
    report_data_options request;
    request.run = options.out;
    request.threads = settings.threads;
    auto data = report_data(request, plan, progress);
    for (const auto& remark : data["analysis"]["remarks"])
      log.warn("report: {}", remark.get<std::string>());
    progress.begin("writing the report");
    run_python_command("render-report", {options.out.string()},
                       json_line(data));
  } catch (const std::exception& e) {
    log.warn("cannot write the report: {}", message_of(e));
    print_diagnostic("warning: cannot write the report: {}\n", message_of(e));
  }
}

void add_staleness(tensorboard_observer& to, const std::filesystem::path& out,
                   spdlog::logger& log) {
  try {
    to.add_staleness(staleness_in(out));
  } catch (const std::exception& e) {
    log.warn("cannot add staleness to the TensorBoard event files: {}",
             message_of(e));
  }
}

} // namespace caps
