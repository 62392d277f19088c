#pragma once

#include <string_view>

namespace caps {

/// Returns a zip archive of task.py and _worker/ from the Python package.
std::string_view python_worker_archive();

} // namespace caps
