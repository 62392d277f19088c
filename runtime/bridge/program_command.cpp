// The script or module that `caps_runtime launch` runs, and its arguments.

#include "runtime/bridge/program_command.hpp"

#include "messages/base/errors.hpp"

#include <filesystem>

namespace caps {

void program_command::describe(option_visitor& visitor) {
  visitor.code_file("script", script_, "the Python file to run");
  // The scenario stores the script's digest, so that `check` can tell whether
  // the script has changed since.
  digest_.describe(visitor, "script_digest", "protocol.script", script_);
  visitor.entry_point("module", module_,
                      "a module to run instead of a script, as with python -m");
  visitor.texts("arguments", arguments_, "its command line arguments");
}

std::string program_command::name() const {
  return module_.empty() ? std::filesystem::path{script_}.filename().string()
                         : module_;
}

void program_command::check(const source_files& sources) const {
  if (script_.empty() && module_.empty())
    throw input_error("protocol.script: is not set; expected a Python file");
  if (module_.empty())
    sources.check(script_, digest_, "a Python script");
  else if (!script_.empty())
    throw input_error(
      "protocol.module: conflicts with protocol.script; remove one of them");
}

void program_command::add_to(program_wire::settings& settings) const {
  settings.arguments = arguments_;
  settings.script = script_;
  settings.module = module_;
}

} // namespace caps
