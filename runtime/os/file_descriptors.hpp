#pragma once

#include "messages/base/unique_fd.hpp"

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

// Creates file descriptors: memory files, pipes and socket pairs.

namespace caps {

/// Creates an anonymous in-memory file, positioned at its start and closed on
/// `exec`.
/// @param name appears in errors and in /proc/self/fd
/// @throws error if the system has no memory or descriptor left
unique_fd make_memory_file(const std::string& name,
                           std::string_view content = {});

/// Like `make_memory_file`, for a file of zeros that no process can resize.
unique_fd make_sealed_memory_file(const std::string& name, size_t bytes);

/// Returns the size of a sealed memory file, or 0 if `file` can be resized.
size_t sealed_size(const unique_fd& file);

/// Frees the whole pages in a range of a mapped memory file, if the system can.
/// Their contents are lost in all processes.
void discard_shared_pages(void* address, size_t bytes);

/// Two connected Unix sockets that are closed on `exec`.
struct unix_socket_pair {
  unique_fd local;
  unique_fd remote;
};

/// @param type such as `SOCK_STREAM`
/// @param purpose completes the error message "cannot ..."
/// @throws error if descriptors are exhausted
unix_socket_pair make_socket_pair(int type, std::string_view purpose);

/// The ends of a pipe, which are closed on `exec`.
struct pipe_ends {
  unique_fd read_end;
  unique_fd write_end;
};

/// Throws like `make_socket_pair`.
pipe_ends make_pipe(std::string_view purpose);

/// The directory in which a process can open its descriptors by number.
constexpr auto descriptor_directory = "/proc/self/fd";

/// Returns the number up to which a new child must close descriptors in order
/// to inherit none. `close_range` would need Linux 5.9, and many seccomp
/// profiles forbid it.
int descriptor_bound();

/// Opens the working directory for `fchdir`, even if it is unreadable or has
/// been deleted.
unique_fd open_working_directory();

/// Flushes the file system that contains `folder` to disk.
/// @throws error on failure
void sync_file_system(const std::filesystem::path& folder);

} // namespace caps
