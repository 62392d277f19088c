#pragma once

#include <cstddef>

// Turns the resource limits of a process (ulimit) into clear errors, instead of
// crashes or hangs in a library.

namespace caps {

/// Checks that resource limits allow the given threads. Call it before starting
/// them, because libraries abort or hang when they run out.
/// @param computing compute threads, including the caller
/// @param others all other threads
/// @throws error if the threads or their address space are unavailable
void ensure_threads(size_t computing, size_t others = 0);

/// Ensures that `count` more descriptors can be opened, raising the soft limit
/// if needed.
/// @throws error if the hard limit is too low
void ensure_files(size_t count);

/// Makes an uncaught exception in any thread print one line and exit with code
/// 1.
void install_terminate_handler();

/// Makes exceeding the file size limit (ulimit -f) a write error, like a full
/// disk, instead of a fatal signal.
void ignore_sigxfsz();

} // namespace caps
