#pragma once

#include "runtime/os/file_descriptors.hpp"
#include "runtime/recording/store/rows.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <span>
#include <string>

namespace caps {

/// Preserves the uncommitted events of a recording in case the process is
/// killed. Each node process of a multi-process run has one for its own
/// recording (a part). It is separate from SQLite's log.
///
/// The log alternates between two small files next to the recording. They are
/// never synced, but the operating system retains their contents when the
/// process dies, and `recover_recording` applies them. An event is logged
/// before the node handles it, so no message is recorded as received without
/// the event that sent it.
///
/// Thread-safe. A write error disables the log.
class write_ahead_log {
public:
  /// Creates or truncates the log files.
  explicit write_ahead_log(const std::filesystem::path& recording);

  /// Removes the log files.
  ~write_ahead_log();

  write_ahead_log(const write_ahead_log&) = delete;
  write_ahead_log& operator=(const write_ahead_log&) = delete;

  /// Logs an event, once when it begins (see `is_incomplete`) and again when it
  /// ends. Beginnings must be logged in sequence order.
  void add(const event_row& event);

  /// Logs the serialized message of an event, for the `payload` table.
  void add_payload(int64_t sequence, node_id node, std::span<const char> bytes);

  void add(const note_row& note);

  /// Allows events up to `sequence` to be discarded because the recording has
  /// committed them.
  void forget(int64_t sequence);

  /// Removes the log files and logs nothing more.
  void discard();

private:
  struct log_segment {
    std::filesystem::path path;
    unique_fd file;
    /// The highest sequence number logged in this segment.
    int64_t last = 0;
  };

  void put(const std::string& record, int64_t sequence);
  void give_up();

  std::mutex mutex_;
  std::array<log_segment, 2> segments_;
  /// Index of the active segment.
  size_t current_ = 0;
};

/// Suffixes appended to the recording's file name to name the log files.
inline constexpr std::array<const char*, 2> write_ahead_log_suffixes{"-last0",
                                                                     "-last1"};

/// Applies the write-ahead log of a killed process to its recording and removes
/// the log files, if there are any. Each file is read up to its first corrupt
/// record. Propagates errors from `recording_file` and `recording_writer`.
void recover_recording(const std::filesystem::path& recording);

} // namespace caps
