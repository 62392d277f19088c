#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <chrono>
#include <filesystem>
#include <optional>

#include <sys/types.h>

namespace caps {

/// How long to wait for a reader or an exiting process to release a recording.
inline constexpr std::chrono::milliseconds recording_lock_timeout{3000};

/// Detects whether another process has an unfinished recording open, in which
/// case its run may still be active. The viewer uses it to tell a live run from
/// a killed one, and `resume` to refuse a run that is still going.
///
/// The destructor closes the file, which releases all POSIX locks that this
/// process holds on it. The probe must therefore outlive every connection to
/// the file in this process.
class lock_probe {
public:
  explicit lock_probe(const std::filesystem::path& recording);

  /// Returns the lock holder's process id, 0 if the id is unknown, or `nullopt`
  /// if the file is not locked.
  std::optional<pid_t> find() const;

private:
  unique_fd file_;
};

/// Checks that no other process has the recording open. Waits up to
/// `recording_lock_timeout` for one that closes it without writing to it.
/// @pre this process does not have the file open
/// @throws error if it is in use, naming the process if known
void throw_if_in_use(const std::filesystem::path& recording);

} // namespace caps
