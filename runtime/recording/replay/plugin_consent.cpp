#include "runtime/recording/replay/plugin_consent.hpp"

#include <unistd.h>

#include <fstream>
#include <string>

namespace caps {

namespace {

/// Prompts on /dev/tty, because standard input may carry debugger commands.
bool ask_to_load(const std::string& recording, const std::string& plugin) {
  if (isatty(STDIN_FILENO) == 0)
    return false;
  std::fstream terminal{"/dev/tty", std::ios::in | std::ios::out};
  if (!terminal)
    return false;
  terminal << recording << " was recorded with the plugin " << plugin
           << ".\nLoading it executes its code in this process. Load it? [y/N] "
           << std::flush;
  std::string answer;
  std::getline(terminal, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

} // namespace

plugin_consent consent_of(const common_options& options,
                          const std::filesystem::path& source) {
  if (options.trust)
    return [](const std::string&) { return true; };
  return [recording = source.string()](const std::string& plugin) {
    return ask_to_load(recording, plugin);
  };
}

} // namespace caps
