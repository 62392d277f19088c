// The last lines that a run prints: its result, or the first abnormal value if
// it has ended badly. Both come from its recording.

#include "runtime/run/run_conclusion.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/os/this_process.hpp"
#include "runtime/reporting/timing/time_breakdown.hpp"
#include "runtime/run/resource_estimate.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// The analysis of more events would delay the end of a run by over a second.
/// `report` analyzes any number.
constexpr int64_t analyzed_events_max = 1'000'000;

time_breakdown breakdown_if_quick(const std::filesystem::path& recording) try {
  recording_file file{recording};
  return file.events() <= analyzed_events_max ? read_time_breakdown(file)
                                              : time_breakdown{};
} catch (const error&) {
  return {}; // there is no recording, or the run has said why it failed
}

} // namespace

std::string conclusion_text(const console& progress,
                            const std::filesystem::path& out, bool has_report) {
  std::string result = "\n";
  auto add = [&](std::string_view label, const std::string& text) {
    if (!text.empty())
      result += fmt::format("{:<12}{}\n", label, text);
  };
  auto command = [&](std::string_view name) {
    return fmt::format("{} {} {}", shell_quote(invoked_name()), name,
                       shell_quote(out.string()));
  };
  auto breakdown = breakdown_if_quick(out / "run.caps");
  add("result", progress.result_text());
  add("time", progress.time_text());
  add("spent on", time_shares_text(breakdown));
  add("waited for", awaited_text(breakdown));
  if (exists(out / "run.caps"))
    add("viewer", command("viewer") + " --open");
  add("report",
      has_report ? (out / "report.html").string() : command("report"));
  return result;
}

std::optional<abnormal_value>
first_abnormal_value(const run_plan& plan, const run_settings& settings,
                     const std::filesystem::path& recording,
                     const run_end& end) {
  auto ended_badly = end.code == exit_code::diverged
                     || (end.code == exit_code::success && end.degraded);
  if (!ended_badly || !exists(recording))
    return std::nullopt;
  recording_file file{recording};
  auto result = find_abnormal_value(file, end);
  if (!result || !plan.facts.has_model)
    return result;
  try {
    if (const auto& disclosures = plan.training.disclosures;
        !disclosures.allows(disclosure::batch_statistics)
        || !disclosures.allows(disclosure::model))
      throw error("the nodes withhold their values, which may have been "
                  "abnormal earlier");
    // Private data is in each node's own files, which may be on other hosts.
    if (settings.processes > 1 && plan.data.train->is_private())
      throw error("the nodes' data is private");
    check_simulation_memory(plan);
    file.guard().watch(settings.interrupted);
    file.guard().limit(std::chrono::minutes{1});
    examine_abnormal_value(file, plan, settings.threads, *result);
  } catch (const std::exception& e) {
    result->details.push_back("Further details are unavailable: "
                              + message_of(e));
  }
  return result;
}

} // namespace caps
