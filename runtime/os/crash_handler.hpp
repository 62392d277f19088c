#pragma once

#include "messages/call_site.hpp"

#include <functional>
#include <string>
#include <string_view>

// Reports the crash of a process that has loaded a plugin. The process never
// continues, because its memory may be corrupt. The crashed thread prints the
// error without using the heap, calls the listeners, and exits with
// `exit_code::failure`. The listeners are not async-signal-safe, so a second
// fault or a timeout of 10 s also ends the process.

namespace caps {

/// Starts to handle fatal signals, except those sent by other processes, and
/// calls of `exit` while a thread runs a node's code. Call before `dlopen`,
/// with the same path.
void watch_plugin_for_crashes(const std::string& path);

/// Reports a crash of the calling thread. Returns only if no plugin is loaded.
void report_crash_if_watched(std::string_view cause);

/// While it exists, a crash in any thread calls a function, in the order of
/// construction. Other threads keep running meanwhile. The recorder uses one to
/// close its file, and a node process to tell the head.
class crash_listener {
public:
  /// Receives the crashed thread's site and the error message.
  using callback = std::function<void(const call_site&, const std::string&)>;

  explicit crash_listener(callback on_crash);

  /// Blocks forever once a crash is being reported, so that the objects to
  /// which the callback refers are not destroyed.
  ~crash_listener();

  crash_listener(const crash_listener&) = delete;
  crash_listener& operator=(const crash_listener&) = delete;

private:
  callback on_crash_;
};

} // namespace caps
