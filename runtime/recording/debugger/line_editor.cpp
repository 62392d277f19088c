// Reads the commands of the replay debugger's prompt from the terminal, with
// editing, history and completion.

#include "runtime/recording/debugger/line_editor.hpp"

#include "messages/base/files.hpp"

#include <fmt/format.h>
#include <histedit.h>

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
#include <filesystem>

namespace caps {

namespace {

constexpr int history_lines_max = 1000;
constexpr size_t screen_columns = 78;

/// Returns the longest common prefix.
std::string common_word_prefix(const std::vector<std::string>& words) {
  auto result = words.front();
  for (const auto& word : words) {
    auto [end, ignored] = std::ranges::mismatch(result, word);
    result.erase(end, result.end());
  }
  return result;
}

void print_columns(const std::vector<std::string>& words) {
  size_t width = 0;
  for (const auto& word : words)
    width = std::max(width, word.size() + 2);
  auto columns = std::max<size_t>(1, screen_columns / width);
  std::string text = "\n";
  for (size_t i = 0; i < words.size(); ++i) {
    auto last = i + 1 == words.size() || (i + 1) % columns == 0;
    text += last ? words[i] + "\n" : fmt::format("{:<{}}", words[i], width);
  }
  std::fputs(text.c_str(), stdout);
}

} // namespace

struct line_editor::state {
  completer complete;
  /// Empty if there is no home directory.
  std::filesystem::path history_path;
  std::string prompt;
  EditLine* editor = nullptr;
  History* history = nullptr;
  HistEvent event{};
  /// The signal mask in effect before `read` was called.
  sigset_t signals{};

  static state& of(EditLine* editor) {
    void* result = nullptr;
    el_get(editor, EL_CLIENTDATA, &result);
    return *static_cast<state*>(result);
  }

  static char* show_prompt(EditLine* editor) {
    return of(editor).prompt.data();
  }

  /// Reads one character. Replaces libedit's reader, which retries after a
  /// signal and misses a signal that arrives before the read.
  static int read_character(EditLine* editor, wchar_t* to) {
    std::mbstate_t decoder{};
    while (true) {
      pollfd input{STDIN_FILENO, POLLIN, 0};
      if (::ppoll(&input, 1, nullptr, &of(editor).signals) < 0)
        return -1;
      char byte = 0;
      auto n = ::read(STDIN_FILENO, &byte, 1);
      if (n <= 0)
        return static_cast<int>(n);
      switch (std::mbrtowc(to, &byte, 1, &decoder)) {
        case static_cast<size_t>(-2): // incomplete multibyte character
          break;
        case static_cast<size_t>(-1): // invalid in this locale
          decoder = {};
          break;
        default:
          return 1;
      }
    }
  }

  static unsigned char complete_word(EditLine* editor, int) {
    const auto* line = el_line(editor);
    std::string_view before{line->buffer,
                            static_cast<size_t>(line->cursor - line->buffer)};
    auto words = of(editor).complete(before);
    if (words.empty())
      return CC_ERROR;
    // As in a shell, insert what all completions have in common. If that adds
    // nothing, list them.
    auto begin = before.find_last_of(" \t") + 1; // 0 for the first word
    auto more = common_word_prefix(words).substr(before.size() - begin);
    // A unique completion is finished, unless it is a "key=" that needs a
    // value.
    if (words.size() == 1 && !words.front().ends_with('='))
      more += ' ';
    if (!more.empty())
      return el_insertstr(editor, more.c_str()) == 0 ? CC_REFRESH : CC_ERROR;
    print_columns(words);
    return CC_REDISPLAY;
  }
};

line_editor::line_editor(completer complete)
  : state_(std::make_unique<state>()) {
  // libedit decodes multibyte characters by the user's locale.
  std::setlocale(LC_CTYPE, "");
  auto& self = *state_;
  self.complete = std::move(complete);
  if (auto folder = state_folder(); !folder.empty())
    self.history_path
      = folder.replace_filename("caps_runtime") / "replay_history";
  self.editor = el_init("caps_runtime", stdin, stdout, stderr);
  self.history = history_init();
  el_set(self.editor, EL_CLIENTDATA, &self);
  el_set(self.editor, EL_PROMPT, &state::show_prompt);
  el_set(self.editor, EL_EDITOR, "emacs");
  el_set(self.editor, EL_GETCFN, &state::read_character);
  ::history(self.history, &self.event, H_SETSIZE, history_lines_max);
  ::history(self.history, &self.event, H_SETUNIQUE, 1);
  if (!self.history_path.empty())
    ::history(self.history, &self.event, H_LOAD, self.history_path.c_str());
  el_set(self.editor, EL_HIST, &::history, self.history);
  el_set(self.editor, EL_ADDFN, "complete-word",
         "complete the word at the cursor", &state::complete_word);
  el_set(self.editor, EL_BIND, "^I", "complete-word", nullptr);
  el_set(self.editor, EL_BIND, "^R", "em-inc-search-prev", nullptr);
  // Read ~/.editrc last, so that it can override these bindings.
  el_source(self.editor, nullptr);
}

line_editor::~line_editor() {
  auto& self = *state_;
  if (!self.history_path.empty()) {
    std::error_code ignored;
    std::filesystem::create_directories(self.history_path.parent_path(),
                                        ignored);
    ::history(self.history, &self.event, H_SAVE, self.history_path.c_str());
  }
  history_end(self.history);
  el_end(self.editor);
}

line_editor::outcome line_editor::read(const std::string& prompt,
                                       std::string& line, bool remembers) {
  auto& self = *state_;
  self.prompt = prompt;
  el_resize(self.editor);
  // Set up the terminal before showing the prompt so that no input is lost.
  el_set(self.editor, EL_PREP_TERM, 1);
  // Block SIGINT except within the `ppoll` of `read_character`, so that a
  // Ctrl-C just before the wait is not missed.
  sigset_t interrupt;
  sigemptyset(&interrupt);
  sigaddset(&interrupt, SIGINT);
  ::sigprocmask(SIG_BLOCK, &interrupt, &self.signals);
  int length = 0;
  const auto* text = el_gets(self.editor, &length);
  auto problem = errno;
  ::sigprocmask(SIG_SETMASK, &self.signals, nullptr);
  if (text == nullptr)
    return length < 0 && problem == EINTR ? outcome::interrupted : outcome::end;
  line.assign(text, static_cast<size_t>(length));
  while (line.ends_with('\n') || line.ends_with('\r'))
    line.pop_back();
  if (remembers && line.find_first_not_of(" \t") != std::string::npos)
    ::history(self.history, &self.event, H_ENTER, line.c_str());
  return outcome::line;
}

} // namespace caps
