#pragma once

#include <string_view>

namespace caps {

/// Returns a zip archive of the Python modules that executors need: the
/// subprocesses that run a user's task, protocol or launched program. The
/// build embeds the archive in this program, so executors work even if the
/// package `caps_runtime` is not installed.
std::string_view python_executor_archive();

} // namespace caps
