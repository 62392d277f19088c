// The table [task], which names a Python function that supplies the model, data
// and loss in place of [model] and [data]. The file also declares the keys that
// select a Python protocol, and parses the entry points of both: "file.py:name"
// or "module:name".

#include "runtime/scenario/task_options.hpp"

#include <filesystem>

namespace caps {

void task_options::describe(option_visitor& visitor) {
  visitor.entry_point("python", python,
                      "the function that returns a caps_runtime.Task: "
                      "\"file.py:function\", relative to this file, or "
                      "\"module:function\"; empty: use [model] and [data]");
  digest.describe(visitor, "digest", "the file in task.python",
                  entry_point_file(python));
  visitor.inline_table("options", arguments,
                       "keyword arguments for the function in task.python");
  if (python.empty())
    visitor.mark_conflicting("options", "task.python is not set");
  visitor.choice("autocast", autocast, {"none", "bfloat16", "float16"},
                 "mixed precision: run forward passes under torch.autocast; "
                 "float16 gets loss scaling");
  visitor.time(
    "timeout", timeout,
    "time limit for one batch in the Python process that runs the "
    "task, and for loading the task without using CPU time; \"0s\": none");
}

std::string entry_point_file(std::string_view entry_point) {
  auto source = entry_point.substr(0, entry_point.rfind(':'));
  return std::string{source.ends_with(".py") ? source : ""};
}

std::string entry_point_name(std::string_view entry_point) {
  return std::filesystem::path{entry_point}.filename().string();
}

void python_protocol_source::describe(option_visitor& visitor) {
  visitor.entry_point("python", entry_point,
                      "the protocol's class: \"file.py:Class\", relative to "
                      "this file, or \"module:Class\"");
  visitor.text("python_digest", digest,
               "expected SHA-256 of the protocol's code; empty: accept any");
  visitor.time("python_timeout", timeout,
               "time limit for one call of a method; \"0s\": none");
}

bool names_python_protocol(std::string_view name) {
  auto colon = name.rfind(':');
  return colon != name.npos && colon > 0 && colon + 1 < name.size();
}

} // namespace caps
