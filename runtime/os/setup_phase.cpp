// Shows progress and handles interrupts while a run is being set up (loading
// data, building the topology, creating nodes). A thread prints the stages that
// take long. There are no results to save yet, so it also ends the process on
// an interrupt, until `delegate_interrupts` leaves that to the run.

#include "runtime/os/setup_phase.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <condition_variable>
#include <cstdio>

#include <unistd.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

constexpr auto setup_poll_interval = 50ms;

/// A setup that finishes this soon after an interrupt can still shut down
/// cleanly.
constexpr auto setup_interrupt_grace = 300ms;

/// Delay before a stage is first shown.
constexpr std::chrono::steady_clock::duration first_on_terminal = 1s;
constexpr std::chrono::steady_clock::duration first_in_log = 10s;

/// Number of runs in this process that are past their setup. While there is
/// one, an interrupt must not end the process, because that run has results to
/// save.
std::atomic<int> active_run_count{0};

} // namespace

setup_phase::setup_phase(const options& config)
  : options_(config), terminal_(isatty(STDERR_FILENO) != 0) {
  start_thread();
}

setup_phase::~setup_phase() {
  end();
  if (interrupts_delegated_)
    --active_run_count;
}

void setup_phase::begin(std::string_view description) {
  std::lock_guard lock{mutex_};
  clear_line();
  description_ = description;
  started_at_ = clock::now();
  due_ = terminal_ ? first_on_terminal : first_in_log;
}

void setup_phase::delegate_interrupts() {
  std::lock_guard lock{mutex_};
  if (!interrupts_delegated_)
    ++active_run_count;
  interrupts_delegated_ = true;
}

void setup_phase::end() {
  if (!thread_.joinable())
    return;
  delegate_interrupts();
  thread_ = {}; // joins the thread
  std::lock_guard lock{mutex_};
  clear_line();
}

void setup_phase::without_thread(const std::function<void()>& f) {
  thread_ = {};
  f();
  start_thread();
}

void setup_phase::start_thread() {
  thread_ = std::jthread{[this](const std::stop_token& stop) { watch(stop); }};
}

void setup_phase::watch(const std::stop_token& stop) {
  std::condition_variable_any timer;
  std::unique_lock lock{mutex_};
  while (!timer.wait_for(lock, stop, setup_poll_interval,
                         [&] { return stop.stop_requested(); })) {
    auto now = clock::now();
    exit_if_interrupted(now);
    show(now);
  }
}

void setup_phase::exit_if_interrupted(clock::time_point now) {
  if (interrupts_delegated_ || options_.interrupted == nullptr
      || !*options_.interrupted)
    return;
  if (!interrupted_at_)
    interrupted_at_ = now;
  if (now - *interrupted_at_ < setup_interrupt_grace || active_run_count > 0)
    return;
  clear_line();
  std::fflush(stdout);
  print_diagnostic("error: interrupted\n");
  ::_exit(static_cast<int>(exit_code::interrupted));
}

void setup_phase::show(clock::time_point now) {
  auto spent = now - started_at_;
  if (!options_.shown || description_.empty() || spent < due_)
    return;
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(spent);
  auto text = fmt::format("{}: {} s", description_, seconds.count());
  if (terminal_) {
    text = "\r\x1b[K" + text;
    due_ = seconds + 1s;
    line_shown_ = true;
  } else {
    text += "\n";
    due_ *= 2;
  }
  print_diagnostic("{}", text);
}

void setup_phase::clear_line() {
  if (line_shown_)
    print_diagnostic("\r\x1b[K");
  line_shown_ = false;
}

} // namespace caps
