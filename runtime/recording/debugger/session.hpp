#pragma once

#include "runtime/os/json_output.hpp"
#include "runtime/recording/debugger/cursor.hpp"
#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

class branch_set;

/// The result of a debugger command, as text and as JSON.
struct answer {
  /// Newline-terminated lines.
  std::string text;
  json_object json = json_object::object();
  /// Whether the session should end.
  bool quit = false;
};

/// A replay debugger session on one recording. Maps each command line to a
/// result and performs no terminal I/O.
class session {
public:
  /// A factory for a provider of exact node states.
  using exact_states = std::function<std::unique_ptr<node_states>()>;

  /// `file` and `states` must outlive the session.
  session(recording_file& file, node_states& states)
    : file_(file), states_(states), cursor_(file) {}

  /// Sets the factory that `exact(true)` uses. The factory and the provider it
  /// returns may throw `error`.
  void set_exact_provider(exact_states make) { make_exact_ = std::move(make); }

  /// Switches between exact node states, which re-execute the run up to the
  /// current event, and those of the latest stored snapshot.
  /// @throws input_error if exact states are unavailable
  void exact(bool enabled);
  bool is_exact() const noexcept { return exact_ != nullptr; }

  /// Sets the time limit per command.
  void limit(std::chrono::nanoseconds time) noexcept { time_ = time; }
  std::chrono::nanoseconds limit() const noexcept { return time_; }

  /// Makes this session one of `all`, the recording and its forks, which
  /// enables the commands `fork`, `branch` and `compare`.
  void join(branch_set& all) noexcept { branches_ = &all; }

  /// Returns null if the session cannot fork.
  branch_set* branches() const noexcept { return branches_; }

  /// Executes one command line. Empty lines and lines starting with # are
  /// ignored. On error, the position is unchanged.
  /// @throws input_error if the command is invalid
  /// @throws error with the corresponding exit code on a corrupt file, a
  ///   timeout or cancellation
  answer execute(std::string_view line);

  /// Returns the completions for the last word of `line`.
  std::vector<std::string> completions(std::string_view line) const;

  recording_file& file() noexcept { return file_; }
  const recording_file& file() const noexcept { return file_; }
  node_states& states() noexcept { return exact_ ? *exact_ : states_; }
  cursor& place() noexcept { return cursor_; }

  /// Returns the bookmarked positions by name.
  std::map<std::string, int64_t>& marks() noexcept { return marks_; }
  const std::map<std::string, int64_t>& marks() const noexcept {
    return marks_;
  }

  /// Returns the conditions of the breakpoints by number.
  std::map<int64_t, std::string>& breakpoints() noexcept {
    return breakpoints_;
  }

private:
  recording_file& file_;
  node_states& states_;
  exact_states make_exact_;
  std::unique_ptr<node_states> exact_;
  cursor cursor_;
  branch_set* branches_ = nullptr;
  std::map<std::string, int64_t> marks_;
  std::map<int64_t, std::string> breakpoints_;
  std::chrono::nanoseconds time_ = std::chrono::minutes{10};
};

} // namespace caps
