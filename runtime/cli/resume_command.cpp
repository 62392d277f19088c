#include "runtime/cli/commands.hpp"

#include "runtime/cli/arithmetic_choice.hpp"
#include "runtime/cli/json_output.hpp"
#include "runtime/cli/onlooker.hpp"
#include "runtime/cli/plugin_options.hpp"
#include "runtime/cli/reported_run.hpp"
#include "runtime/process/interrupt.hpp"
#include "runtime/process/setup_phase.hpp"
#include "runtime/process/standard_streams.hpp"
#include "runtime/recording/fork.hpp"
#include "runtime/recording/merge.hpp"
#include "runtime/recording/recorded_plan.hpp"
#include "runtime/recording/stored_state.hpp"
#include "runtime/recording/verify.hpp"
#include "runtime/report/output_folder.hpp"
#include "runtime/run_file/file_user.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cstdio>
#include <optional>
#include <vector>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto recording_name = "run.caps";
constexpr auto first_part = "part-0.caps";

/// Whether a file has a part's name, as processes and hosts give it:
/// "part-1.caps", "f6550007df0f2080-part-1.caps".
bool is_called_part(const fs::path& file) {
  auto name = file.stem().string();
  auto i = name.rfind("part-");
  return file.extension() == ".caps" && i != name.npos
         && (i == 0 || name[i - 1] == '-');
}

/// Makes one recording of what the processes of a killed run have left.
void merge_parts_in(const fs::path& folder, const fs::path& to, bool quiet) {
  std::vector<fs::path> parts;
  for (const auto& x : fs::directory_iterator{folder})
    if (is_called_part(x.path()))
      parts.push_back(x.path());
  for (const auto& x : parts)
    refuse_if_in_use(x);
  auto report = merge_recordings(parts, to);
  if (!quiet)
    for (const auto& x : report.remarks)
      std::fputs(fmt::format("note: {}\n", x).c_str(), stderr);
}

/// The folder of the results that `given` names, by itself or by the recording
/// in it, with nothing of theirs aside and nobody writing to them.
fs::path results_of(const fs::path& given, bool quiet) {
  auto folder = given;
  if (!fs::is_directory(given)) {
    if (given.filename() != recording_name)
      throw input_error(fmt::format("{}: expected a folder with the results of "
                                    "a run, or the {} in it",
                                    given.string(), recording_name));
    folder = given.has_parent_path() ? given.parent_path() : fs::path{"."};
  }
  auto file = folder / recording_name;
  refuse_if_in_use(file);
  put_back_earlier_results(folder);
  auto has_parts = !fs::exists(file) && fs::exists(folder / first_part);
  if (!has_parts && !fs::exists(file))
    throw data_error(
      fmt::format("{}: there is no {} in it, which a run goes on "
                  "from; run its scenario again",
                  folder.string(), recording_name));
  auto listed = has_parts ? first_part : recording_name;
  if (!is_listed(folder, listed))
    throw input_error(fmt::format("{}: no results of a run (its {} does not "
                                  "name {}); 'fork' goes on elsewhere",
                                  folder.string(), "files.txt", listed));
  if (has_parts) {
    add_to_results(folder, recording_name);
    merge_parts_in(folder, file, quiet);
  }
  return folder;
}

/// How the recorded run ended by itself; nothing for one that did not.
std::optional<run_end> end_of(recording_file& file, const sound_start& sound) {
  if (!sound.ended)
    return std::nullopt;
  auto x
    = nlohmann::json::parse(file.meta("ended").value_or(""), nullptr, false);
  if (!x.is_object())
    return std::nullopt;
  run_end result;
  result.code = static_cast<exit_code>(
    x.value("code", static_cast<int>(exit_code::success)));
  result.text = x.value("text", std::string{});
  if (result.code == exit_code::interrupted)
    return std::nullopt;
  return result;
}

exit_code say_that_it_ended(const recording_file& file, const run_end& end,
                            bool json) {
  if (json) {
    print_json({{"recording", file.path().string()},
                {"ended", true},
                {"exit_code", static_cast<int>(end.code)},
                {"error", end.text.empty() ? json_object(nullptr)
                                           : json_object(end.text)}});
    return end.code;
  }
  auto how = end.text.empty() ? std::string{} : fmt::format(": {}", end.text);
  print("{}: the run has come to its end already{}\n", file.path().string(),
        how);
  flush_standard_output();
  return end.code;
}

/// In a line, where the run goes on; for people and for its log.
std::string way_on(recording_file& file, const run_state* from, int64_t last) {
  auto level = file.meta("level").value_or("?");
  if (from != nullptr)
    return fmt::format("it goes on from its state after event {} of {}",
                       from->position, last);
  if (level == "metrics")
    return "its recording holds no events (level \"metrics\"): it starts again "
           "from its beginning";
  return fmt::format("no state of it is kept before its event {}: it starts "
                     "again from its beginning",
                     last);
}

} // namespace

exit_code resume_command(const cli_options& options, const components& known,
                         onlooker* looks_on) {
  if (!options.settings.empty())
    throw input_error("--set: 'resume' goes on with the very run; 'fork' goes "
                      "on otherwise");
  run_settings settings;
  settings.threads = options.thread_count();
  settings.interrupted = &watch_interrupts();
  settings.enough = looks_on != nullptr ? &looks_on->enough : nullptr;
  outlive_readers();
  setup_phase setup{{settings.interrupted, !options.quiet}};
  settings.setup = &setup;
  report_options reports;
  reports.out = results_of(options.recording, options.quiet || options.json);
  recording_file file{reports.out / recording_name};
  setup.begin("verifying the recording");
  auto sound = sound_start_of(file);
  // What is written last must be there as well.
  if (auto end = end_of(file, sound);
      end && fs::exists(reports.out / "summary.json")) {
    setup.end();
    return say_that_it_ended(file, *end, options.json);
  }
  auto differs = use_arithmetic_of(file);
  if (differs && !options.quiet)
    std::fputs(fmt::format("warning: {}\n", *differs).c_str(), stderr);
  if (!sound.damage.empty() && !options.quiet)
    std::fputs(fmt::format("warning: {}; it is taken for cut off before that, "
                           "after event {}\n",
                           sound.damage,
                           std::min(sound.rows.events, file.last()))
                 .c_str(),
               stderr);
  file.end_at(sound.rows);
  setup.begin(""); // somebody may be asked
  auto plan = plan_without_events_of(file, known, consent_of(options), &setup);
  if (differs)
    plan.warnings.push_back(*differs);
  setup.begin("looking where the run goes on");
  auto last = last_before_stop(file);
  std::optional<run_state> from;
  if (!options.from_start)
    from = state_before(file, last);
  if (from) {
    reports.original = &file;
    settings.from = &*from;
  }
  auto on_real_clock = plan.content.clock == "real";
  if (!on_real_clock)
    reports.told = told_until(file, last, from ? from->position : 0);
  auto way = way_on(file, settings.from, last);
  reports.changes = changes_of(file);
  reports.force = true;
  reports.origin
    = fmt::format("of {}, which was cut off; {};", file.path().string(), way);
  reports.quiet = options.quiet;
  reports.json = options.json;
  reports.looks_on = looks_on;
  // Where no events are there to compare, only the end of the run is better
  // than what there is.
  auto has_events = file.meta("level") != "metrics";
  std::optional<fork_watch> watch;
  reports.caught_up = [&](int64_t recorded) {
    return has_events && recorded >= last
           && (on_real_clock || (watch && watch->has_passed()));
  };
  if (auto processes = file.meta("processes"))
    way += fmt::format(", in one process (there were {})", *processes);
  if (!options.quiet && !options.json)
    print("{}: {}\n", file.path().string(), way);
  return run_and_report(plan, settings, reports, [&](run_observer& observer) {
    if (on_real_clock)
      return run_real(plan, settings, observer);
    watch.emplace(file, plan, last, plan.environment->events,
                  settings.interrupted, from ? from->position : 0);
    return watch->run(settings, observer);
  });
}

} // namespace caps
