#pragma once

#include <cstdint> // SQLiteCpp 3.2 lacks this

#include <SQLiteCpp/Database.h>

#include <atomic>
#include <chrono>

namespace caps {

/// Sandboxes an SQLite connection against untrusted recordings and
/// user-supplied SQL. Forbids writes, access to other files, functions with
/// side effects, unbounded strings and schemas that execute code, and aborts
/// queries that exceed a time limit. Each `recording_file` has one.
///
/// The connection must not outlive its guard.
class read_guard {
public:
  using duration = std::chrono::nanoseconds;

  explicit read_guard(SQLite::Database& connection);

  read_guard(const read_guard&) = delete;
  read_guard& operator=(const read_guard&) = delete;

  /// Sets the pragmas that must be in effect before the first read.
  /// @throws SQLite::Exception on failure
  void prepare();

  /// Denies all further statements except SELECT on the recording's tables.
  void install_authorizer();

  /// Aborts running queries once the flag becomes true. Null disables
  /// cancellation.
  void watch(const std::atomic<bool>* canceled) noexcept {
    canceled_ = canceled;
  }

  /// Sets a deadline `time` from now, after which queries are aborted.
  void limit(duration time);

  /// Limits reads to the `event`, `metric` and `node` tables, for user-supplied
  /// SQL.
  void restrict_tables(bool yes) noexcept { tables_restricted_ = yes; }

  /// @throws error if the operation was canceled or the deadline has passed
  void check() const;

private:
  static int on_progress(void* guard) noexcept;
  static int authorize(void* guard, int action, const char* first,
                       const char* second, const char* schema,
                       const char* origin) noexcept;

  bool expired() const;

  SQLite::Database& connection_;
  const std::atomic<bool>* canceled_ = nullptr;
  duration time_{};
  std::chrono::steady_clock::time_point end_
    = std::chrono::steady_clock::time_point::max();
  bool tables_restricted_ = false;
};

} // namespace caps
