// A finished or live recording that is open in the viewer. It is opened twice,
// for two threads: one loads the events for the timeline and charts (`panels`),
// and the other executes debugger commands. When the merged recording of a
// multi-process run replaces the live file, both start over.

#include "runtime/reporting/viewer/viewed_run.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace caps {

namespace {

using namespace std::string_view_literals;

/// The read-only debugger commands that the viewer may execute.
constexpr std::array viewer_command_allowlist{"back"sv,
                                              "break"sv,
                                              "continue"sv,
                                              "delete"sv,
                                              "diff"sv,
                                              "goto"sv,
                                              "help"sv,
                                              "mark"sv,
                                              "marks"sv,
                                              "nodes"sv,
                                              "messages"sv,
                                              "print"sv,
                                              "reverse-continue"sv,
                                              "show"sv,
                                              "step"sv,
                                              "until"sv,
                                              "views"sv,
                                              "when"sv,
                                              "where"sv,
                                              "why"sv,
                                              "until-back"sv};

/// Time slice for loading events, during which requests wait.
constexpr auto reading_time = std::chrono::milliseconds{50};

/// The first time slice, long enough to load most recordings.
constexpr auto first_reading_time = std::chrono::milliseconds{250};

} // namespace

viewed_run::viewed_run(const std::filesystem::path& path,
                       const viewer_hooks& helpers,
                       const std::atomic<bool>& canceled,
                       std::chrono::nanoseconds time_limit, bool written_here)
  : path_(path), helpers_(helpers), time_limit_(time_limit),
    indexed_recording_(path, canceled, written_here),
    debugger_recording_(path, canceled, written_here) {
  reset_debugger();
}

run_panels& viewed_run::panels(int64_t until) {
  auto& file = indexed_recording_.file(); // reopens the file if needed
  if (!panels_) {
    panels_.emplace(file);
    panels_->read(first_reading_time);
  }
  auto known
    = [&] { return panels_->events().number_of(panels_->events().size()); };
  while (known() <= until && panels_->read(reading_time))
    continue;
  std::lock_guard lock{history_mutex_};
  panels_->numbers().use_history(history_);
  return *panels_;
}

viewed_run::progress viewed_run::load_more() {
  using poll_result = live_recording::poll_result;
  if (panels().read(reading_time))
    return progress::reading;
  auto polled = indexed_recording_.poll();
  if (polled == poll_result::replaced) {
    panels_.reset();
    ++generation_;
  }
  if (polled != poll_result::unchanged)
    return progress::reading;
  return state_
         = indexed_recording_.is_live() ? progress::growing : progress::whole;
}

void viewed_run::reset_debugger() {
  debugger_.emplace(debugger_recording_.file());
  auto& commands = debugger_->commands;
  commands.limit(time_limit_);
  if (helpers_.exact_states)
    commands.set_exact_provider(
      [this] { return helpers_.exact_states(debugger_recording_.file()); });
}

bool viewed_run::refresh_debugger() {
  auto marks = debugger_->commands.marks();
  auto breakpoints = debugger_->commands.breakpoints();
  auto polled = debugger_recording_.poll();
  if (polled != live_recording::poll_result::unchanged) {
    // The debugger's caches refer to the old file contents.
    reset_debugger();
    // Marks and breakpoints survive only if the file has merely grown.
    if (polled == live_recording::poll_result::appended) {
      debugger_->commands.marks() = std::move(marks);
      debugger_->commands.breakpoints() = std::move(breakpoints);
    }
  }
  return debugger_recording_.is_live();
}

bool viewed_run::is_command_allowed(std::string_view command) const {
  return std::ranges::contains(viewer_command_allowlist, command)
         || (command == "exact" && helpers_.exact_states);
}

nlohmann::ordered_json viewed_run::command(int64_t from,
                                           std::string_view line) {
  // The page may already show events that this reader has not seen.
  refresh_debugger();
  auto& commands = debugger_->commands;
  // The page keeps the cursor and sends it with each command, so that several
  // pages can share one debugger.
  auto& place = commands.place();
  place.to_position(std::clamp(from, place.start(), place.end()));
  if (words in{line}; !in.done())
    if (auto name = in.word("command"); !is_command_allowed(name))
      throw input_error(
        fmt::format("'{}' is not available in the viewer; 'help' lists the "
                    "debugger commands, most of which work here",
                    name));
  auto result = commands.execute(line);
  return {{"position", place.position()},
          {"text", result.text},
          {"answer", result.json}};
}

recording_file& viewed_run::debugger_file() {
  auto& result = debugger_recording_.file();
  result.guard().limit(time_limit_);
  return result;
}

std::vector<std::string> viewed_run::completions(std::string_view line) const {
  auto result = debugger_->commands.completions(line);
  if (!line.contains(' '))
    std::erase_if(result,
                  [&](const auto& x) { return !is_command_allowed(x); });
  return result;
}

std::shared_ptr<const state_history> viewed_run::load_history() {
  if (refresh_debugger())
    throw input_error("protocol state can be plotted once the run has ended");
  debugger_->commands.execute("exact on"); // also restarts the time limit
  auto result = states().history();
  std::lock_guard lock{history_mutex_};
  return history_ = std::move(result);
}

} // namespace caps
