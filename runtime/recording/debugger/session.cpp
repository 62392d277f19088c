// Executes and completes the command lines of the replay debugger on one
// recording, for the terminal prompt and the viewer. With `exact` on, node
// states come from re-executing the run instead of from the latest stored
// snapshot.

#include "runtime/recording/debugger/session.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/printable.hpp"
#include "messages/base/registry.hpp"
#include "runtime/recording/debugger/commands/commands.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

const replay_command& command_of(std::string_view name) {
  if (auto command = find_command(name))
    return *command;
  auto close = nearest(name, command_names());
  throw input_error(
    fmt::format("unknown command '{}'{}", name,
                close.empty() ? "; 'help' lists all commands"
                              : fmt::format(" (did you mean '{}'?)", close)));
}

} // namespace

answer session::execute(std::string_view line) {
  words in{line};
  if (in.done() || line[line.find_first_not_of(" \t")] == '#')
    return {};
  const auto& command = command_of(in.word("command"));
  file_.guard().limit(time_);
  auto before = cursor_.position();
  try {
    auto result = command.run(*this, in);
    in.finish();
    // The text may quote an untrusted recording.
    result.text = printable_lines(std::move(result.text));
    json_object json{{"command", command.name}};
    json.update(result.json);
    result.json = std::move(json);
    return result;
  } catch (const input_error& e) {
    cursor_.to_position(before);
    throw input_error(printable(
      fmt::format("{}: {}; usage: {}", command.name, e.what(), command.usage)));
  } catch (const error& e) {
    cursor_.to_position(before);
    throw error(printable(e.what()), e.code());
  }
}

void session::exact(bool enabled) {
  if (!enabled) {
    exact_.reset();
  } else if (!exact_) {
    if (!make_exact_)
      throw input_error("exact states are unavailable: this session cannot "
                        "re-execute the recording");
    try {
      exact_ = make_exact_();
    } catch (const input_error& e) {
      // Rethrow as a plain error, so that `execute` does not append the
      // command's usage: the arguments were not at fault.
      throw error(e.what(), e.code());
    }
  }
}

std::vector<std::string> session::completions(std::string_view line) const {
  auto begin = line.find_last_of(" \t") + 1; // 0 for the first word
  auto word = line.substr(begin);
  std::vector<std::string> all;
  if (words before{line.substr(0, begin)}; before.done()) {
    all = command_names();
  } else {
    auto name = before.word("command");
    // The value of `fork --at` is a position, as for `goto`.
    if (trimmed(line.substr(0, begin)).ends_with(" --at"))
      name = "goto";
    if (auto command = find_command(name); command && command->completions)
      all = command->completions(*this);
  }
  std::erase_if(all,
                [&](const std::string& x) { return !x.starts_with(word); });
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

} // namespace caps
