// Runs `caps_runtime fork` for the replay debugger, and shows its progress and
// warnings on standard error. That command branches a new run off a recording.
// It gets a child process, because a run takes over the signals and may exit on
// Ctrl-C, whereas the debugger must go on.

#include "runtime/experiments/analysis/fork_process.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/line_wrap.hpp"
#include "messages/base/printable.hpp"
#include "runtime/cluster/control/child_process.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"

#include <fmt/format.h>

#include <array>
#include <cstdio>
#include <thread>

#include <unistd.h>

namespace caps {

namespace {

/// Time for a canceled fork to save its results. A killed one can be resumed
/// too, but from an earlier point.
constexpr auto fork_stop_grace = std::chrono::seconds{5};
constexpr auto fork_poll_interval = std::chrono::milliseconds{20};

/// Receives the output of a child process.
class fork_output {
public:
  int descriptor() const noexcept { return file_.get(); }

  /// Returns the complete lines since the last call.
  std::vector<std::string> new_lines() {
    std::array<char, 4096> part;
    for (ssize_t count = 0;
         (count = ::pread(file_.get(), part.data(), part.size(), offset_)) > 0;
         offset_ += count)
      pending_.append(part.data(), static_cast<size_t>(count));
    std::vector<std::string> result;
    for (size_t end = 0; (end = pending_.find('\n')) != std::string::npos;
         pending_.erase(0, end + 1))
      result.push_back(printable(pending_.substr(0, end)));
    return result;
  }

private:
  unique_fd file_ = make_memory_file("output of a fork");
  off_t offset_ = 0;
  std::string pending_;
};

/// Relays the warnings of a fork. On a terminal, it also shows the latest line
/// of the fork's standard output, until the fork ends.
class fork_display {
public:
  fork_output progress;
  fork_output warnings;

  ~fork_display() { show_status(""); }

  void update() {
    for (const auto& line : warnings.new_lines()) {
      show_status("");
      print_diagnostic("{}\n", line);
    }
    for (const auto& line : progress.new_lines())
      show_status(line);
  }

private:
  static void show_status(std::string_view line) {
    if (::isatty(STDERR_FILENO) != 0)
      std::fputs(fmt::format("\r\x1b[K{:.{}}", line, console_width - 1).c_str(),
                 stderr);
  }
};

std::vector<std::string>
fork_command_line(const std::filesystem::path& recording,
                  const branch_request& request, const common_options& options,
                  const std::set<std::string>& approved_code, int outcome_fd) {
  std::vector<std::string> result{"caps_runtime", "fork", recording.string()};
  if (options.trust)
    result.emplace_back("--trust");
  for (const auto& name : approved_code)
    result.push_back("--approved-code=" + name);
  result.push_back(fmt::format("--outcome-fd={}", outcome_fd));
  result.push_back(fmt::format("--at={}", request.after));
  result.push_back("--out=" + request.out.string());
  result.push_back(fmt::format("--threads={}", options.thread_count()));
  for (const auto& plugin : options.plugins)
    result.push_back("--plugin=" + plugin.string());
  for (const auto& setting : request.settings)
    result.push_back("--set=" + setting);
  result.insert(result.end(), request.flags.begin(), request.flags.end());
  return result;
}

} // namespace

fork_outcome run_fork_process(const std::filesystem::path& recording,
                              const branch_request& request,
                              const common_options& options,
                              const std::set<std::string>& approved_code,
                              const std::atomic<bool>* canceled) {
  fork_display display;
  auto outcome_file = make_memory_file("outcome of a fork");
  child_process child{
    fork_command_line(recording, request, options, approved_code,
                      outcome_file.get()),
    std::vector<int>{outcome_file.get()}, failure_detector{heartbeat::limit},
    display.progress.descriptor(), display.warnings.descriptor()};
  while (!child.ended()) {
    if (canceled != nullptr && *canceled) {
      child.interrupt();
      child.finish(fork_stop_grace);
      std::string text = "canceled";
      if (fork_outcome::read_from(outcome_file.get()).has_run)
        text += fmt::format("; 'caps_runtime resume {}' continues the fork",
                            shell_quote(request.out.string()));
      throw error(text, exit_code::interrupted);
    }
    display.update();
    std::this_thread::sleep_for(fork_poll_interval);
  }
  display.update();
  auto result = fork_outcome::read_from(outcome_file.get());
  result.failure = printable(result.failure);
  if (!result.has_run && result.failure.empty())
    result.failure
      = fmt::format("the fork {} and left no recording in {}",
                    child.ended().value_or(""), request.out.string());
  return result;
}

} // namespace caps
