#pragma once

#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/words.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A command of the replay debugger (`caps_runtime replay`). The `session`
/// looks it up by the first word of a line, and passes the remaining words to
/// `run`. The answer holds both text and JSON, for the viewer and Python too.
struct replay_command {
  std::string_view name;
  /// The syntax, e.g. "step [n] [event|step|round|epoch]".
  std::string_view usage;
  /// One line for the list of commands.
  std::string_view summary;
  /// Extended help text; may be empty.
  std::string_view details;
  answer (*run)(session&, words&);
  /// Returns the tab completions for the arguments; may be null.
  std::vector<std::string> (*completions)(const session&);
};

/// Returns null if there is no such command.
const replay_command* find_command(std::string_view name);

/// In the order in which `help` lists them.
std::vector<std::string> command_names();

// -- navigation ---------------------------------------------------------------

/// Checks that the debugger session has events to navigate.
/// @throws input_error if the recording has none
void expect_events(session& debugger);

/// Describes the session's current position, preceded by `note` if it is not
/// empty.
answer describe_position(session& debugger, const std::string& note = {});

answer step_command(session& debugger, words& in);
answer back_command(session& debugger, words& in);
answer goto_command(session& debugger, words& in);
answer until_command(session& debugger, words& in);
answer until_back_command(session& debugger, words& in);
answer break_command(session& debugger, words& in);
answer delete_command(session& debugger, words& in);
answer continue_command(session& debugger, words& in);
answer reverse_continue_command(session& debugger, words& in);
answer bisect_command(session& debugger, words& in);
answer where_command(session& debugger, words& in);
answer mark_command(session& debugger, words& in);
answer marks_command(session& debugger, words& in);

// -- node inspection ----------------------------------------------------------

answer nodes_command(session& debugger, words& in);
answer show_command(session& debugger, words& in);
answer diff_command(session& debugger, words& in);
answer when_command(session& debugger, words& in);
answer exact_command(session& debugger, words& in);

// -- events and metrics -------------------------------------------------------

answer messages_command(session& debugger, words& in);
answer why_command(session& debugger, words& in);
answer views_command(session& debugger, words& in);
answer print_command(session& debugger, words& in);
answer plot_command(session& debugger, words& in);
answer export_command(session& debugger, words& in);

// -- branches -----------------------------------------------------------------

answer fork_command(session& debugger, words& in);
answer branch_command(session& debugger, words& in);
answer compare_command(session& debugger, words& in);

/// Returns the options of `fork`, and the scenario's keys as "key=".
std::vector<std::string> complete_fork(const session& debugger);

// -- session control ----------------------------------------------------------

answer help_command(session& debugger, words& in);
answer quit_command(session& debugger, words& in);

} // namespace caps
