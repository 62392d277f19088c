// Controls what a scenario may access, because loading it can execute the
// plugins and Python files that it names. The parser calls a policy for each
// file and piece of code before using it. These policies refuse by throwing.

#include "runtime/scenario/access_policy.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/line_wrap.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <memory>

#include <unistd.h>

namespace caps {

namespace {

/// Prompts on /dev/tty, because standard input may carry debugger commands.
bool user_agrees_to_load(const resource& resource) {
  if (isatty(STDIN_FILENO) == 0)
    return false;
  std::fstream terminal{"/dev/tty", std::ios::in | std::ios::out};
  // Quoting escapes control characters, which could rewrite the question.
  terminal << wrapped(fmt::format("{}: {} is {}.\n", resource.location,
                                  resource.key, toml_string(resource.name)))
           << "Loading it executes its code. Load it? [y/N] " << std::flush;
  std::string answer;
  std::getline(terminal, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

} // namespace

bool trust_all(const resource&) {
  return true;
}

bool refuse_code(const resource& requested) {
  if (requested.type == resource::kind::code)
    throw input_error(fmt::format("{}: {}: loading {} would execute its code; "
                                  "pass --trust if you trust its source",
                                  requested.location, requested.key,
                                  requested.name));
  return true;
}

access_policy trust_code_in(std::string resolved) {
  return [own = toml::parse(resolved)](const resource& requested) {
    auto names_it = [&](const auto& value) {
      return value.template value<std::string>() == requested.name;
    };
    auto entry = own.at_path(requested.key);
    auto list = entry.as_array();
    auto is_own = list != nullptr
                    ? std::any_of(list->begin(), list->end(), names_it)
                    : names_it(entry);
    return is_own || refuse_code(requested);
  };
}

access_policy ask_before_code() {
  auto answers = std::make_shared<std::map<std::string, bool>>();
  return [answers](const resource& requested) {
    if (requested.type != resource::kind::code)
      return true;
    if (!answers->contains(requested.name))
      answers->emplace(requested.name, user_agrees_to_load(requested));
    return answers->at(requested.name) || refuse_code(requested);
  };
}

} // namespace caps
