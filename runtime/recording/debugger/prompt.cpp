// Reads and executes the commands of the replay debugger, interactively or from
// a script.

#include "runtime/recording/debugger/prompt.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/line_wrap.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/debugger/branch_set.hpp"
#include "runtime/recording/debugger/line_editor.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <fmt/format.h>

#include <signal.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <istream>

namespace caps {

namespace {

std::atomic<bool> interrupted{false};
static_assert(std::atomic<bool>::is_always_lock_free,
              "must be safe to use in a signal handler");

extern "C" void note_interrupt(int) {
  interrupted = true;
}

/// While in scope, SIGINT sets `interrupted` and interrupts blocking system
/// calls.
class interrupt_scope {
public:
  interrupt_scope() {
    struct sigaction action{};
    action.sa_handler = note_interrupt;
    ::sigaction(SIGINT, &action, &before_);
  }

  ~interrupt_scope() { ::sigaction(SIGINT, &before_, nullptr); }

  interrupt_scope(const interrupt_scope&) = delete;
  interrupt_scope& operator=(const interrupt_scope&) = delete;

private:
  struct sigaction before_{};
};

void print(const std::string& text, std::FILE* out) {
  errno = 0;
  if (std::fwrite(text.data(), 1, text.size(), out) < text.size()
      || std::fflush(out) != 0)
    throw error(fmt::format("cannot write to standard output: {}",
                            std::strerror(errno != 0 ? errno : EIO)));
}

void print(const answer& reply, replay_output_format format, std::FILE* out) {
  if (format == replay_output_format::text)
    print(wrapped(reply.text), out);
  else if (!reply.json.empty())
    print(json_line(reply.json) + "\n", out);
}

/// Returns the session of the branch that the user has switched to. The
/// branches are the opened recording and the forks made of it.
session& current_session(session& debugger) {
  return debugger.branches() != nullptr ? debugger.branches()->current()
                                        : debugger;
}

/// Executes one command. Returns false if it ends the session.
bool run_line(session& debugger, const std::string& line,
              replay_output_format format, std::FILE* out) {
  try {
    auto reply = current_session(debugger).execute(line);
    print(reply, format, out);
    return !reply.quit;
  } catch (const error& e) {
    if (format == replay_output_format::json)
      print(json_line({{"command", line}, {"error", e.what()}}) + "\n", out);
    throw;
  }
}

std::string prompt_text(session& debugger) {
  auto position = debugger.place().position();
  std::string text;
  if (debugger.branches() != nullptr)
    if (auto branch = debugger.branches()->current_number())
      text = fmt::format("[{}] ", *branch);
  if (position == debugger.place().start())
    return text + "start> ";
  return fmt::format("{}#{} {}> ", text, position,
                     time_text(debugger.place().time()));
}

/// Enter means yes; Ctrl-C and Ctrl-D mean no.
bool ask_yes_or_no(line_editor& editor, const std::string& question) {
  std::string reply;
  if (editor.read(question + " [Y/n] ", reply, /*remembers=*/false)
      != line_editor::outcome::line) {
    print("\n", stdout);
    return false;
  }
  auto word = trimmed(reply);
  return word.empty() || word == "y" || word == "Y" || word == "yes";
}

void print_replay_banner(session& debugger) {
  auto& file = debugger.file();
  auto text = fmt::format(
    "{}: {} events of {} nodes, seed {}, {} clock{}\n"
    "'help' lists the commands, Tab completes words, Ctrl-D exits\n",
    file.path().filename().string(), file.events(), file.nodes().size(),
    file.meta("seed").value_or("unknown"),
    file.meta("clock").value_or("unknown"),
    file.meta("ended") ? "" : ", unfinished (truncated or still running)");
  print(wrapped(text), stdout);
}

} // namespace

void run_lines(session& debugger, const std::vector<std::string>& lines,
               replay_output_format format, std::FILE* out) {
  for (const auto& line : lines)
    if (!run_line(debugger, line, format, out))
      return;
}

void run_lines(session& debugger, std::istream& in, replay_output_format format,
               std::FILE* out) {
  for (std::string line; std::getline(in, line);)
    if (!run_line(debugger, line, format, out))
      return;
}

void run_prompt(session& debugger, replay_output_format format) {
  interrupt_scope interrupts;
  debugger.file().guard().watch(&interrupted);
  if (format == replay_output_format::text)
    print_replay_banner(debugger);
  line_editor editor{[&](std::string_view line) {
    return current_session(debugger).completions(line);
  }};
  auto ask_user = [&](const std::string& question) {
    return ask_yes_or_no(editor, question);
  };
  if (debugger.branches() != nullptr)
    debugger.branches()->attach({&interrupted, ask_user});
  for (std::string line;;) {
    interrupted = false;
    auto outcome = editor.read(prompt_text(current_session(debugger)), line);
    if (outcome == line_editor::outcome::interrupted) {
      print("^C\n", stdout);
      continue;
    }
    if (outcome == line_editor::outcome::end) {
      print("\n", stdout);
      break;
    }
    try {
      if (!run_line(debugger, line, format, stdout))
        break;
    } catch (const error& e) {
      if (format == replay_output_format::text)
        print_diagnostic("error: {}\n", e.what());
    }
  }
  if (debugger.branches() != nullptr)
    debugger.branches()->attach({});
  debugger.file().guard().watch(nullptr);
}

} // namespace caps
