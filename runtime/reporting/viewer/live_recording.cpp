// Lets the viewer follow a recording that may still be growing. In a
// multi-process run, each process records its own file (a part). The viewer
// then reads the part of the head, which has the metrics, until the merged
// recording appears at `path_`. `lock_probe_` detects a writer in another
// process by its file lock. `written_here_` means that this process is the
// writer, whose lock the probe cannot see.

#include "runtime/reporting/viewer/live_recording.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"

#include <chrono>
#include <string>
#include <system_error>
#include <thread>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Slightly longer than a finished run waits for readers to close its recording
/// before finalizing it.
constexpr auto finalization_timeout
  = recording_lock_timeout + std::chrono::seconds{1};

/// Returns 12 for "part-12.caps", and `nullopt` for other names.
std::optional<int> part_index_of(const std::string& name) {
  constexpr std::string_view begin = "part-", end = ".caps";
  if (!name.starts_with(begin) || !name.ends_with(end))
    return std::nullopt;
  return parse_number<int>(
    name.substr(begin.size(), name.size() - begin.size() - end.size()));
}

bool has_write_ahead_log(const fs::path& recording) {
  std::error_code missing;
  auto size = fs::file_size(recording.string() + "-wal", missing);
  return !missing && size > 0;
}

} // namespace

fs::path resolve_live_recording(const fs::path& path) {
  if (fs::exists(path))
    return path;
  auto result = path;
  // The head's part has the highest index.
  int last = 0;
  std::error_code missing;
  for (const auto& entry : fs::directory_iterator{path.parent_path(), missing})
    if (auto number = part_index_of(entry.path().filename());
        number && *number > last) {
      last = *number;
      result = entry.path();
    }
  return result;
}

live_recording::live_recording(fs::path path, const std::atomic<bool>& canceled,
                               bool written_here)
  : path_(std::move(path)), canceled_(canceled), written_here_(written_here) {
  open(resolve_live_recording(path_));
  // If the writer is about to finalize the file, `poll` has to release it.
  if (has_write_ahead_log(opened_) && (written_here_ || lock_probe_->find()))
    has_ended_ = false;
}

void live_recording::open(const fs::path& path) {
  file_.reset();
  if (path != opened_)
    lock_probe_.emplace(path);
  opened_ = path;
  file_.emplace(path);
  file_->guard().watch(&canceled_);
  has_ended_ = file_->meta("ended").has_value();
}

recording_file& live_recording::file() {
  if (!file_)
    open(opened_);
  return *file_;
}

/// Closes the file until the writer has emptied SQLite's write-ahead log, which
/// an open reader would delay.
live_recording::poll_result live_recording::release_for_finalization() {
  file_.reset();
  auto end = std::chrono::steady_clock::now() + finalization_timeout;
  while (has_write_ahead_log(opened_) && !canceled_
         && std::chrono::steady_clock::now() < end)
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
  // Parts are deleted after the merge.
  if (!fs::exists(opened_))
    return replace();
  open(opened_);
  return poll_result::appended;
}

live_recording::poll_result live_recording::replace() {
  auto part = opened_;
  try {
    open(path_);
    return poll_result::replaced;
  } catch (const data_error&) {
    open(part); // the merged recording is not readable yet
    return poll_result::unchanged;
  }
}

live_recording::poll_result live_recording::poll() {
  if (opened_ != path_ && fs::exists(path_))
    return replace();
  if (has_ended_)
    return poll_result::unchanged;
  if (file().meta("ended"))
    return release_for_finalization();
  return file().refresh() ? poll_result::appended : poll_result::unchanged;
}

bool live_recording::is_live() const {
  // If only the head's part has ended, the merged recording is still to come.
  if (has_ended_)
    return opened_ != path_;
  return written_here_ || lock_probe_->find();
}

} // namespace caps
