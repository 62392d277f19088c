// The `fork`, `branch` and `compare` commands. They parse their arguments, and
// leave the work to the session's `branch_set`. A branch is the opened
// recording, or a fork of it: a new run that continues from one of its events
// with other settings.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/branch_set.hpp"
#include "runtime/recording/debugger/position.hpp"

#include <fmt/format.h>

#include <deque>
#include <utility>

namespace caps {

namespace {

branch_set& branches_of(session& debugger) {
  if (debugger.branches() == nullptr)
    throw error("only 'caps_runtime replay' has branches; in Python, call "
                "cursor.fork(overrides) and replay the run that it returns",
                exit_code::bad_input);
  return *debugger.branches();
}

/// Splits at whitespace outside quotes and brackets, so that a TOML value such
/// as [{node=1, at="0s"}] is one argument. Also splits "--option=value".
std::deque<std::string> split_fork_arguments(std::string_view line) {
  std::deque<std::string> result(1);
  char open_quote = 0;
  int depth = 0;
  for (auto c : line) {
    auto ends_option = c == '=' && result.back().starts_with("--");
    if (open_quote == 0 && depth == 0
        && (c == ' ' || c == '\t' || ends_option)) {
      result.emplace_back();
      continue;
    }
    result.back() += c;
    if (open_quote != 0)
      open_quote = c == open_quote ? '\0' : open_quote;
    else if (c == '\'' || c == '"')
      open_quote = c;
    else if (c == '[' || c == '{')
      ++depth;
    else if (c == ']' || c == '}')
      --depth;
  }
  if (open_quote != 0 || depth != 0)
    throw input_error("unmatched quote or bracket in " + result.back());
  std::erase(result, std::string{});
  // Remove the quotes around a whole argument, as a shell would.
  for (auto& argument : result)
    if (auto first = argument.front();
        (first == '\'' || first == '"') && argument.back() == first)
      argument = argument.substr(1, argument.size() - 2);
  return result;
}

/// Returns the event at a position, without moving there.
int64_t peek_position(session& debugger, const std::string& text) {
  auto before = debugger.place().position();
  move_to_position(debugger.place(), text, debugger.marks());
  auto result = debugger.place().position();
  debugger.place().to_position(before);
  return result;
}

} // namespace

answer fork_command(session& debugger, words& in) {
  auto& branches = branches_of(debugger);
  expect_events(debugger);
  auto arguments = split_fork_arguments(in.rest());
  auto take_after = [&](const std::string& option) {
    if (arguments.empty())
      throw input_error(option + " needs a value");
    auto value = std::move(arguments.front());
    arguments.pop_front();
    return value;
  };
  branch_request request{.after = debugger.place().position()};
  while (!arguments.empty()) {
    auto argument = take_after("fork");
    if (argument == "--at") {
      auto target = take_after(argument);
      // A position such as "step 5" consists of two arguments.
      if (stride_of(target))
        target += " " + take_after(target);
      request.after = peek_position(debugger, target);
    } else if (argument == "--out") {
      request.out = take_after(argument);
    } else if (argument == "--force" || argument == "--from-start"
               || argument == "--quiet") {
      request.flags.push_back(argument);
    } else if (argument == "--set") {
      request.settings.push_back(take_after(argument));
    } else if (argument.contains('=')) {
      request.settings.push_back(argument);
    } else {
      throw input_error(fmt::format(
        "expected key=value, such as optimizer.lr=0.1, found '{}'", argument));
    }
  }
  return branches.fork(std::move(request));
}

answer branch_command(session& debugger, words& in) {
  if (in.done())
    return branches_of(debugger).list();
  auto branch = in.number("branch");
  in.finish();
  return branches_of(debugger).switch_to(branch);
}

answer compare_command(session& debugger, words& in) {
  auto branch = in.accept_number();
  auto metric = in.done() ? "" : in.word("metric");
  in.finish();
  return branches_of(debugger).compare(branch, metric);
}

std::vector<std::string> complete_fork(const session& debugger) {
  if (debugger.branches() == nullptr)
    return {};
  std::vector<std::string> result{"--at",    "--set",        "--out",
                                  "--force", "--from-start", "--quiet"};
  for (const auto& key : debugger.branches()->scenario_keys())
    result.push_back(key + "=");
  return result;
}

} // namespace caps
