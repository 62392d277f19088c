// Detects whether another process has an unfinished recording open, in which
// case its run may still be active. `resume` checks this before it touches a
// run.

#include "runtime/recording/format/lock_probe.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>
#include <thread>

#include <fcntl.h>

namespace caps {

lock_probe::lock_probe(const std::filesystem::path& recording) {
  if (std::error_code unknown;
      std::filesystem::is_regular_file(recording, unknown))
    file_ = unique_fd{::open(recording.c_str(), O_RDONLY | O_CLOEXEC)};
}

std::optional<pid_t> lock_probe::find() const {
  if (!file_)
    return std::nullopt; // opening the recording reports the error
  // An unfinished recording is in WAL mode, in which every SQLite connection
  // holds a lock on this byte range.
  constexpr off_t first_lock_byte = 0x40000000;
  constexpr off_t lock_bytes = 512;
  struct flock lock{};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_start = first_lock_byte;
  lock.l_len = lock_bytes;
  if (::fcntl(file_.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
    return std::nullopt;
  return std::max<pid_t>(lock.l_pid, 0);
}

void throw_if_in_use(const std::filesystem::path& recording) {
  auto modified = [&] {
    std::error_code missing;
    return std::filesystem::last_write_time(recording, missing);
  };
  auto before = modified();
  lock_probe probe{recording};
  auto deadline = std::chrono::steady_clock::now() + recording_lock_timeout;
  pid_t holder = 0;
  // Wait for the lock to be released, but fail at once if the file changes.
  while (true) {
    auto current = probe.find();
    holder = current.value_or(holder);
    // A change shows that the holder is a run. Even after it has closed its
    // recording, it still writes its other results.
    if (modified() != before)
      break;
    if (!current)
      return;
    if (std::chrono::steady_clock::now() > deadline)
      break;
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
  }
  throw error(fmt::format(
    "{}: in use by {}; wait for the run to end, or close the program that "
    "reads it",
    recording.string(),
    holder > 0 ? fmt::format("process {}", holder) : "another process"));
}

} // namespace caps
