#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Reads the commands of the replay debugger's prompt from the terminal on
/// standard input, with editing, history and completion. Uses libedit and
/// honors ~/.editrc.
class line_editor {
public:
  /// Returns the completions for the last word of a line.
  using completer
    = std::function<std::vector<std::string>(std::string_view line)>;

  /// The result of `read`.
  enum class outcome : uint8_t {
    /// A line was entered.
    line,
    /// A signal interrupted the input (Ctrl-C).
    interrupted,
    /// End of input (Ctrl-D, or the terminal was closed).
    end,
  };

  /// Keeps the history across sessions, in a file under XDG_STATE_HOME or
  /// ~/.local/state.
  explicit line_editor(completer complete);

  ~line_editor();

  line_editor(const line_editor&) = delete;
  line_editor& operator=(const line_editor&) = delete;

  /// Prompts for a line and stores it without the trailing newline.
  /// @param remembers whether the line enters the history
  outcome read(const std::string& prompt, std::string& line,
               bool remembers = true);

private:
  struct state;

  std::unique_ptr<state> state_;
};

} // namespace caps
