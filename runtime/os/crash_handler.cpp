// Reports the crash of a process that has loaded a plugin. It prints which
// plugin crashed and where, calls the listeners, and exits. The `call_site`
// says what the thread was doing: its node, step and handler. Memory may be
// corrupt, so the message is built without the heap. The listeners close the
// recording and, in a node process, tell the head.

#include "runtime/os/crash_handler.hpp"

#include "messages/base/errors.hpp"

#include <atomic>
#include <csetjmp>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <utility>
#include <vector>

#include <dlfcn.h>
#include <unistd.h>
#include <unwind.h>

namespace caps {

namespace {

constexpr unsigned crash_timeout_seconds = 10;

/// An element of a list that only grows, so that reading it needs no lock.
struct watched_plugin {
  std::string path;
  const watched_plugin* next;
};

std::atomic<const watched_plugin*> watched_plugins{nullptr};

std::mutex crash_mutex;
std::vector<const crash_listener::callback*> crash_callbacks;

std::atomic<bool> has_process_crashed{false};
thread_local bool is_reporting_crash = false;

/// The result of unwinding the crashed thread's stack.
struct crash_trace {
  /// The path of the innermost plugin; empty if the stack has none.
  std::string_view plugin;
  /// The offsets of its innermost frames.
  fixed_text offsets;
  int plugin_frames = 0;
  int frames = 0;
  /// The stack pointer of the function that the signal interrupted.
  uintptr_t stack_pointer = 0;
};

/// Unwinding a corrupt stack can fault. The signal handler then jumps back.
sigjmp_buf after_unwinding;
volatile std::sig_atomic_t is_unwinding_crash = 0;

bool is_watched_plugin(std::string_view path) {
  for (auto entry = watched_plugins.load(); entry != nullptr;
       entry = entry->next)
    if (entry->path == path)
      return true;
  return false;
}

_Unwind_Reason_Code add_crash_frame(_Unwind_Context* frame, void* result) {
  constexpr int frames_max = 100;
  constexpr int plugin_frames_max = 6;
  auto& trace = *static_cast<crash_trace*>(result);
  int was_interrupted = 0;
  uintptr_t address = _Unwind_GetIPInfo(frame, &was_interrupted);
  if (was_interrupted != 0)
    trace.stack_pointer = _Unwind_GetCFA(frame);
  else
    --address; // a return address may belong to the next line
  Dl_info library{};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the unwinder returns integers.
  if (dladdr(reinterpret_cast<void*>(address), &library) != 0
      && (trace.plugin.empty() ? is_watched_plugin(library.dli_fname)
                               : trace.plugin == library.dli_fname)) {
    trace.plugin = library.dli_fname;
    auto offset = address - reinterpret_cast<uintptr_t>(library.dli_fbase);
    (trace.offsets << " 0x").number(static_cast<int64_t>(offset), 16);
    ++trace.plugin_frames;
  }
  return ++trace.frames < frames_max && trace.plugin_frames < plugin_frames_max
           ? _URC_NO_REASON
           : _URC_END_OF_STACK;
}

const crash_trace& unwind_crashed_thread() {
  static constinit crash_trace trace{};
  if (sigsetjmp(after_unwinding, 1) == 0) {
    is_unwinding_crash = 1;
    _Unwind_Backtrace(add_crash_frame, &trace);
  }
  is_unwinding_crash = 0;
  return trace;
}

/// Whether `address` is in the part of the stack that the thread is using.
bool is_stack_overflow(uintptr_t address, const crash_trace& trace,
                       const call_site& site) {
  constexpr uintptr_t below_stack_pointer_max = 4096;
  return trace.stack_pointer != 0
         && address + below_stack_pointer_max >= trace.stack_pointer
         && address < reinterpret_cast<uintptr_t>(site.stack);
}

fixed_text crash_message(std::string_view cause, const crash_trace& trace,
                         const call_site& site) {
  fixed_text text;
  // A tail call or a corrupt stack leaves no frame of the plugin.
  if (!trace.plugin.empty())
    text << "plugin " << trace.plugin.substr(trace.plugin.rfind('/') + 1);
  else if (!site.plugin.empty() && !site.function.empty())
    text << "plugin " << site.plugin;
  else
    text << "the program, with plugin " << watched_plugins.load()->path
         << " loaded,";
  text << " crashed";
  if (site.node != no_node) {
    (text << " on node ").number(site.node);
    (text << " at step ").number(site.step);
  }
  if (!site.function.empty())
    text << ", in " << site.function;
  if (!site.event.empty()) {
    append_event_name(text << " (", site);
    text << ")";
  }
  return text << ": " << cause;
}

void print_crash(std::string_view message, const crash_trace& trace) {
  fixed_text lines;
  if (isatty(STDERR_FILENO) != 0)
    lines << "\r\x1b[K"; // overwrites the progress bar
  if (!trace.plugin.empty())
    lines << "note: to locate the crash, run: addr2line -Cfipe '"
          << trace.plugin << "'" << trace.offsets.view() << "\n";
  auto all = (lines << "error: " << message << "\n").view();
  [[maybe_unused]] auto written
    = ::write(STDERR_FILENO, all.data(), all.size());
}

[[noreturn]] void exit_after_crash(int /*signal*/ = 0) {
  ::_exit(static_cast<int>(exit_code::failure));
}

/// @param address the memory that a segmentation fault accessed
[[noreturn]] void handle_crash(std::string_view cause, uintptr_t address = 0) {
  // A second fault in this thread comes from the report itself.
  if (std::exchange(is_reporting_crash, true)) {
    if (is_unwinding_crash != 0)
      siglongjmp(after_unwinding, 1);
    exit_after_crash();
  }
  if (has_process_crashed.exchange(true))
    for (;;) // the first thread reports and exits
      ::pause();
  // The report may deadlock on a lock that the crashed code holds, so set a
  // timer.
  std::signal(SIGALRM, exit_after_crash);
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::alarm(crash_timeout_seconds);
  // Print first, without the heap, because the listeners may crash again.
  const auto& site = current_call_site();
  const auto& trace = unwind_crashed_thread();
  auto text = crash_message(
    is_stack_overflow(address, trace, site) ? "stack overflow" : cause, trace,
    site);
  print_crash(text.view(), trace);
  try {
    crash_mutex.lock();
    for (auto on_crash : crash_callbacks)
      (*on_crash)(site, std::string{text.view()});
    std::fflush(stdout); // the plugin's own output
  } catch (...) {}
  exit_after_crash();
}

void on_fatal_signal(int number, siginfo_t* info, void*) {
  auto is_fault = info->si_code > 0;
  if (!is_fault && info->si_pid != ::getpid()) { // sent by another process
    std::signal(number, SIG_DFL);
    std::raise(number);
    return;
  }
  switch (number) {
    case SIGSEGV:
      handle_crash("segmentation fault",
                   is_fault ? reinterpret_cast<uintptr_t>(info->si_addr) : 0);
    case SIGBUS:
      handle_crash("bus error");
    case SIGFPE:
      handle_crash("arithmetic error, such as an integer division by zero");
    case SIGABRT:
      handle_crash("abort, as after a failed assertion");
    default:
      handle_crash("illegal instruction or trap");
  }
}

void install_crash_handlers() {
  struct sigaction action{};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
  for (auto number : {SIGSEGV, SIGBUS, SIGFPE, SIGABRT, SIGILL, SIGTRAP})
    ::sigaction(number, &action, nullptr);
  // A run that a handler ends with exit(0) must not look like a success.
  std::atexit([] {
    if (current_call_site().node != no_node)
      handle_crash("it called exit");
  });
}

} // namespace

void watch_plugin_for_crashes(const std::string& path) {
  std::lock_guard lock{crash_mutex};
  if (is_watched_plugin(path))
    return;
  auto earlier = watched_plugins.load();
  watched_plugins = new watched_plugin{path, earlier};
  if (earlier == nullptr)
    install_crash_handlers();
}

void report_crash_if_watched(std::string_view cause) {
  if (watched_plugins.load() != nullptr)
    handle_crash(cause);
}

crash_listener::crash_listener(callback on_crash)
  : on_crash_(std::move(on_crash)) {
  std::lock_guard lock{crash_mutex};
  crash_callbacks.push_back(&on_crash_);
}

crash_listener::~crash_listener() {
  std::lock_guard lock{crash_mutex};
  std::erase(crash_callbacks, &on_crash_);
}

} // namespace caps
