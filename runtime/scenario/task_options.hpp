// The scenario keys that name the user's Python code, a task or a protocol. An
// entry point is "file.py:name" or "module:name".

#pragma once

#include "messages/base/file_digest.hpp"
#include "messages/base/options.hpp"

#include <chrono>
#include <string>
#include <string_view>

namespace caps {

/// The display name of a Python task's dataset.
constexpr auto task_data_name = "task data";

/// The table [task], which names a Python function that supplies the model,
/// data and loss in place of [model] and [data].
struct task_options {
  /// "file.py:function" or "module:function"; empty without a Python task.
  std::string python;
  /// The expected SHA-256 of that file.
  file_digest digest;
  /// Keyword arguments of the function, as an inline TOML table.
  std::string arguments = "{}";
  /// Mixed precision: "none", "bfloat16" or "float16".
  std::string autocast = "none";
  /// Time limit of one request to a Python executor; zero for none.
  std::chrono::nanoseconds timeout = std::chrono::minutes{10};

  void describe(option_visitor& visitor);
};

/// Returns the file of "file.py:function"; empty for "module:function".
std::string entry_point_file(std::string_view entry_point);

/// Returns an entry point without its directory, for display.
std::string entry_point_name(std::string_view entry_point);

/// The keys of [protocol] that every Python protocol has.
struct python_protocol_source {
  /// "file.py:Class" or "module:Class".
  std::string entry_point;
  /// SHA-256 of the file, followed by the modules that it imports from its
  /// directory.
  std::string digest{};
  /// Time limit of one call of a method; zero for none.
  std::chrono::nanoseconds timeout = std::chrono::minutes{1};

  void describe(option_visitor& visitor);
};

/// Whether a protocol's name or entry point has the form "source:Class".
bool names_python_protocol(std::string_view name);

} // namespace caps
