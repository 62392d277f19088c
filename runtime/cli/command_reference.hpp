// Describes the commands and options of `caps_runtime`, and generates the man
// page and the shell completions from that description.

#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
} // namespace CLI

namespace caps {

/// A command-line option or positional argument, as needed to generate shell
/// completions and the man page.
struct described_option {
  /// For example "--out", or "scenario" for a positional argument.
  std::string name;
  std::string doc;
  bool positional = false;
  bool takes_value = false;
  /// May be given several times.
  bool repeatable = false;
  /// The value is a file or directory.
  bool is_path = false;
  /// Allowed values; empty if unrestricted.
  std::vector<std::string> choices;
};

/// A command and its options, independent of CLI11. The short help, the man
/// page and the shell completions are generated from these descriptions.
struct described_command {
  /// For example "check"; empty for the top-level command.
  std::string name;
  std::string doc;
  /// The heading under which `--help` lists the command.
  std::string group;
  /// Whether Python parses the options, so that only `--help` can list them.
  bool in_python = false;
  std::vector<described_option> options;
};

/// Describes the top-level command, followed by its subcommands. Omits hidden
/// commands and options, which CLI11 marks by an empty group.
std::vector<described_command> describe_commands(const CLI::App& app);

/// Generates the bash completion script.
std::string bash_completion(const std::vector<described_command>& commands);

/// Generates the zsh completion script, to be installed as `_caps_runtime`.
std::string zsh_completion(const std::vector<described_command>& commands);

/// Generates the man page in man(7) format.
/// @param footer the text that follows the options in `--help-all`
std::string manual_page(const std::vector<described_command>& commands,
                        const std::string& version, const std::string& footer);

} // namespace caps
