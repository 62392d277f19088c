// Generates the bash and zsh completion scripts that `caps_runtime document`
// prints.

#include "runtime/cli/command_reference.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <iterator>

namespace caps {

namespace {

std::string command_names(const std::vector<described_command>& commands,
                          std::string_view separator) {
  std::vector<std::string> names;
  for (const auto& command : commands)
    if (!command.name.empty())
      names.push_back(command.name);
  return fmt::format("{}", fmt::join(names, separator));
}

/// Returns shell code that expands to the options in a command's `--help`.
/// Python declares the options of its commands, so the script has to ask for
/// them when the user presses Tab.
std::string options_from_help(const described_command& command) {
  return fmt::format(
    "$(caps_runtime {} --help 2>/dev/null | grep -oE -e '--[a-z-]+' | sort -u)",
    command.name);
}

/// Escapes text for a single-quoted zsh `_arguments` specification.
std::string zsh_text(std::string_view text) {
  std::string result;
  for (auto c : text)
    if (c == '\'')
      result += "'\\''";
    else if (c == '[' || c == ']' || c == ':' || c == '\\')
      result += {'\\', c};
    else
      result += c;
  return result;
}

/// Returns the ":message:action" part of a zsh `_arguments` specification.
std::string zsh_value(const described_option& option,
                      std::string_view message) {
  std::string action;
  if (option.is_path)
    action = "_files";
  else if (!option.choices.empty())
    action = fmt::format("({})", fmt::join(option.choices, " "));
  return fmt::format(":{}:{}", zsh_text(message), action);
}

/// Returns the zsh code that completes the arguments of one command.
std::string zsh_arguments(const described_command& command) {
  if (command.in_python)
    return fmt::format(
      "if [[ $PREFIX == -* ]]; then compadd -- {}; else _files; fi",
      options_from_help(command));
  std::string result = "_arguments";
  auto to = std::back_inserter(result);
  for (const auto& option : command.options) {
    result += " \\\n        ";
    if (option.positional)
      fmt::format_to(to, "'{}{}'", option.repeatable ? "*" : "",
                     zsh_value(option, option.name));
    else
      fmt::format_to(to, "'{}{}{}[{}]{}'", option.repeatable ? "*" : "",
                     option.name, option.takes_value ? "=" : "",
                     zsh_text(option.doc),
                     option.takes_value ? zsh_value(option, "value") : "");
  }
  return result;
}

} // namespace

std::string bash_completion(const std::vector<described_command>& commands) {
  // Collect the branches of the script's two `case` statements. `value_cases`
  // completes the value after an option. `command_cases` lists each command's
  // options and the choices of its positional arguments.
  std::string value_cases;
  std::string command_cases;
  for (const auto& command : commands) {
    if (command.in_python) {
      fmt::format_to(std::back_inserter(command_cases),
                     "    '{}') [[ $cur != -* ]] || options={} ;;\n",
                     command.name, options_from_help(command));
      continue;
    }
    std::vector<std::string> names;
    std::vector<std::string> arguments;
    for (const auto& option : command.options) {
      if (option.positional) {
        arguments.insert(arguments.end(), option.choices.begin(),
                         option.choices.end());
        continue;
      }
      names.push_back(option.name);
      if (!option.takes_value)
        continue;
      // Free-form values are completed only if they are paths.
      auto action = fmt::format("choices='{}'", fmt::join(option.choices, " "));
      fmt::format_to(std::back_inserter(value_cases), "    '{} {}') {} ;;\n",
                     command.name, option.name,
                     option.is_path ? "return" : action);
    }
    fmt::format_to(std::back_inserter(command_cases),
                   "    '{}') options='{}' arguments='{}' ;;\n", command.name,
                   fmt::join(names, " "),
                   command.name.empty()
                     ? command_names(commands, " ")
                     : fmt::format("{}", fmt::join(arguments, " ")));
  }
  return fmt::format(R"(# bash completion for caps_runtime (generated).

_caps_runtime() {{
  local cur=${{COMP_WORDS[COMP_CWORD]}} prev=${{COMP_WORDS[COMP_CWORD-1]}}
  local command= word choices= options= arguments=
  COMPREPLY=()
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    case $word in
      {commands}) command=$word; break ;;
    esac
  done
  # Complete option values; paths use the default completion.
  case "$command $prev" in
{values}    *)
      case $command in
{words}      esac
      if [[ $cur == -* ]]; then
        choices=$options
      else
        choices=$arguments
      fi
      [[ $choices ]] || return
      ;;
  esac
  COMPREPLY=($(compgen -W "$choices" -- "$cur"))
}}

complete -o default -F _caps_runtime caps_runtime
)",
                     fmt::arg("commands", command_names(commands, "|")),
                     fmt::arg("values", value_cases),
                     fmt::arg("words", command_cases));
}

std::string zsh_completion(const std::vector<described_command>& commands) {
  std::string list;
  std::string cases;
  for (const auto& command : commands) {
    if (command.name.empty())
      continue;
    fmt::format_to(std::back_inserter(list), "    '{}:{}'\n", command.name,
                   zsh_text(command.doc));
    // Shift the words by one, so that `_arguments` does not count the command's
    // name as a positional argument.
    fmt::format_to(std::back_inserter(cases),
                   "    {})\n      shift words\n      (( CURRENT-- ))\n"
                   "      {}\n      return ;;\n",
                   command.name, zsh_arguments(command));
  }
  return fmt::format(R"(#compdef caps_runtime
# zsh completion for caps_runtime (generated).

_caps_runtime() {{
  local -a commands
  commands=(
{list}  )
  case $words[2] in
{cases}  esac
  (( CURRENT == 2 )) && _describe command commands
  {own}
}}

_caps_runtime "$@"
)",
                     fmt::arg("list", list), fmt::arg("cases", cases),
                     fmt::arg("own", zsh_arguments(commands.front())));
}

} // namespace caps
