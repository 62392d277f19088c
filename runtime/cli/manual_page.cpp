// Generates the man page that `caps_runtime document man` prints. In troff, \fB
// starts bold text, \fI starts italics, and \fP restores the previous font.

#include "runtime/cli/command_reference.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <iterator>
#include <utility>

namespace caps {

namespace {

/// Escapes characters that are special to troff.
std::string troff_text(std::string_view text) {
  std::string result;
  auto begins_line = true;
  for (auto c : text) {
    if (begins_line && (c == '.' || c == '\''))
      result += "\\&";
    begins_line = c == '\n';
    if (c == '\\')
      result += "\\e";
    else if (c == '-')
      result += "\\-";
    else
      result += c;
  }
  return result;
}

/// Returns the placeholder for an option's value, or its allowed values.
std::string value_of(const described_option& option) {
  if (!option.choices.empty())
    return " \\fR"
           + troff_text(fmt::format("{}", fmt::join(option.choices, "|")))
           + "\\fP";
  return option.is_path ? " \\fIpath\\fP" : " \\fIvalue\\fP";
}

/// Returns a command's line in the section SYNOPSIS.
std::string usage_of(const described_command& command) {
  std::string result = "\\fBcaps_runtime\\fP";
  if (!command.name.empty())
    result += " \\fB" + troff_text(command.name) + "\\fP";
  for (const auto& option : command.options)
    if (option.positional)
      result += fmt::format(" \\fI{}\\fP{}", troff_text(option.name),
                            option.repeatable ? "..." : "");
  return result + " [\\fIoptions\\fP]";
}

/// Returns one tagged paragraph (.TP) for each option of a command.
std::string options_of(const described_command& command) {
  if (command.in_python)
    return fmt::format(
      "For the options, see \\fBcaps_runtime {} \\-\\-help\\fP.\n",
      command.name);
  std::string result;
  for (const auto& option : command.options)
    fmt::format_to(
      std::back_inserter(result), ".TP\n{}{}\n{}\n",
      option.positional ? fmt::format("\\fI{}\\fP", troff_text(option.name))
                        : fmt::format("\\fB{}\\fP", troff_text(option.name)),
      option.takes_value && !option.positional ? value_of(option) : "",
      troff_text(option.doc));
  return result;
}

} // namespace

std::string manual_page(const std::vector<described_command>& commands,
                        const std::string& version, const std::string& footer) {
  const auto& program = commands.front();
  std::string result;
  auto to = std::back_inserter(result);
  fmt::format_to(to,
                 ".TH CAPS_RUNTIME 1 \"\" \"{}\"\n.SH NAME\n"
                 "caps_runtime \\- {}\n.SH SYNOPSIS\n",
                 version, troff_text(program.doc));
  for (const auto& command : commands)
    fmt::format_to(to, "{}\n.br\n", usage_of(command));
  fmt::format_to(to, ".SH OPTIONS\n{}", options_of(program));
  // Each group of commands gets a section. cmake/manual/generated_pages.py
  // parses these headings to arrange the manual.
  std::string group;
  for (const auto& command : commands) {
    if (command.name.empty())
      continue;
    if (std::exchange(group, command.group) != command.group)
      fmt::format_to(to, ".SH COMMANDS: {}\n", group);
    fmt::format_to(to, ".SS {}\n{}\n{}", troff_text(command.name),
                   troff_text(command.doc), options_of(command));
  }
  fmt::format_to(to, ".SH NOTES\n.nf\n{}\n.fi\n", troff_text(footer));
  return result;
}

} // namespace caps
