// Implements `caps_runtime new protocol`: writes a project with a working
// protocol, a scenario that runs it and a baseline scenario, and prints the
// commands to build, run and test it. The protocol is a preset for peers or for
// federated learning or, with `is_role`, a C++ role with messages of its own.

#include "runtime/experiments/scaffold/new_protocol.hpp"

#include "runtime/experiments/scaffold/templates.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include <cctype>
#include <map>

namespace caps {

namespace {

void check_protocol_name(const std::string& name, const components& registry) {
  if (name.empty() || name[0] < 'a' || name[0] > 'z'
      || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_")
           != name.npos)
    throw input_error(fmt::format(
      "invalid protocol name '{}'; use lowercase letters, digits and "
      "underscores, starting with a letter, as in my_sgd",
      name));
  if (registry.protocols->find(name) != nullptr)
    throw input_error(fmt::format(
      "protocol '{}' is built in; choose another name, such as my_{}", name,
      name));
}

/// Turns "my_sgd" into "MySgd".
std::string camel_case(const std::string& name) {
  std::string result;
  auto begins_word = true;
  for (auto letter : name) {
    if (letter != '_')
      result += begins_word ? static_cast<char>(std::toupper(letter)) : letter;
    begins_word = letter == '_';
  }
  return result;
}

/// Returns the templates of the project's files by name.
std::map<std::string, std::string>
project_files(const new_protocol_options& options) {
  const auto& shape = options.federated ? federated_template : peer_template;
  std::map<std::string, std::string> result{
    {"baseline.toml", shape.baseline},
    {"scenario.toml", options.python ? python_scenario : cpp_scenario}};
  if (options.python) {
    result["protocol.py"] = shape.python;
  } else {
    result["protocol.cpp"] = options.is_role ? role_source : shape.cpp;
    result["CMakeLists.txt"] = cmake_project;
  }
  if (options.is_role)
    result["test_protocol.py"] = role_test;
  return result;
}

} // namespace

exit_code new_protocol(const new_protocol_options& options,
                       const components& registry) {
  namespace fs = std::filesystem;
  check_protocol_name(options.name, registry);
  auto folder = options.out.empty() ? fs::path{options.name} : options.out;
  if (fs::exists(folder) && !(fs::is_directory(folder) && fs::is_empty(folder)))
    throw input_error(
      fmt::format("{} already exists; choose another directory with --out",
                  folder.string()));
  auto fill = [&](std::string text) {
    boost::replace_all(text, "@name@", options.name);
    boost::replace_all(text, "@Name@", camel_case(options.name));
    return text;
  };
  ensure_directory(folder);
  for (const auto& [file, text] : project_files(options)) {
    write_file(folder / file, fill(text));
    print("wrote {}\n", (folder / file).string());
  }
  print("\nNext, in {}:\n", folder.string());
  print_verbatim(fill(options.python ? python_commands : cpp_commands));
  if (options.is_role)
    print("  python3 test_protocol.py\n");
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
