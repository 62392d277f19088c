#pragma once

#include "models/base/file_digest.hpp"
#include "models/base/options.hpp"

#include <chrono>
#include <string>
#include <string_view>

namespace caps {

/// The display name of a Python task's dataset.
constexpr auto task_data_name = "task data";

/// The table [task].
struct task_options {
  /// "file.py:function" or "module:function"; empty without a Python task.
  std::string python;
  file_digest digest;
  /// Keyword arguments of the function, as an inline TOML table.
  std::string arguments = "{}";
  std::string autocast = "none";
  /// Time limit of one request to a worker; zero for none.
  std::chrono::nanoseconds timeout = std::chrono::minutes{10};

  void describe(option_visitor& visitor);
};

/// Returns the file of "file.py:function"; empty for "module:function".
std::string entry_point_file(std::string_view entry_point);

/// Returns an entry point without its directory, for display.
std::string entry_point_name(std::string_view entry_point);

} // namespace caps
