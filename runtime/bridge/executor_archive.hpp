#pragma once

#include <string_view>

namespace caps {

/// Returns a zip archive of the Python modules that executors need.
std::string_view python_executor_archive();

} // namespace caps
