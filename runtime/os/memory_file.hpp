#pragma once

#include "runtime/os/unique_fd.hpp"

#include <string>
#include <string_view>

namespace caps {

/// Creates an anonymous in-memory file, positioned at its start and closed on
/// `exec`.
/// @param name appears in errors and in /proc/self/fd
/// @throws error if the system has no memory or descriptor left
unique_fd make_memory_file(const std::string& name,
                           std::string_view content = {});

} // namespace caps
