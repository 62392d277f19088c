#pragma once

#include <string_view>

namespace caps {

/// Returns a zip archive of the Python modules that workers need.
std::string_view python_worker_archive();

} // namespace caps
