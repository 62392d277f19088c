#pragma once

#include "runtime/recording/format/lock_probe.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace caps {

/// Lets the viewer follow a recording that may still be growing. When the run
/// ends, closes the file briefly so that the writer can finalize it. In a
/// multi-process run, reads the head's part (metrics only) until the merged
/// recording replaces it.
class live_recording {
public:
  /// The change since the previous poll.
  enum class poll_result : uint8_t {
    unchanged,
    /// Events or metrics were added, or the recording was finalized.
    appended,
    /// The file was replaced.
    replaced,
  };

  /// Opens the recording. Throws like `recording_file`.
  /// @param canceled aborts long operations when set
  /// @param written_here whether this process is the writer. Another process is
  ///   recognized by its file lock, but a process cannot see its own.
  live_recording(std::filesystem::path path, const std::atomic<bool>& canceled,
                 bool written_here);

  /// Returns the reader, whose address is stable when the file is replaced.
  /// Throws like `recording_file` if reopening fails.
  recording_file& file();

  poll_result poll();

  /// Whether the run is in progress and may write more.
  bool is_live() const;

private:
  void open(const std::filesystem::path& path);
  poll_result release_for_finalization();
  poll_result replace();

  std::filesystem::path path_;
  const std::atomic<bool>& canceled_;
  bool written_here_;
  std::filesystem::path opened_;
  bool has_ended_ = false;
  std::optional<lock_probe> lock_probe_;
  std::optional<recording_file> file_;
};

/// Returns `path` if it exists, or else the head's part next to it. Returns
/// `path` if neither exists.
std::filesystem::path resolve_live_recording(const std::filesystem::path& path);

} // namespace caps
