#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/line_editor.hpp"
#include "runtime/recording/debugger/prompt.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"
#include "tests/runtime/recording/debugger/terminal.hpp"

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>

namespace prompt_test {

using namespace caps;
using namespace caps::test;
using json = nlohmann::json;

namespace {

struct opened {
  explicit opened(const synthetic_recording& made)
    : file(made.file()), states(file), walk(file, states) {}

  recording_file file;
  snapshot_states states;
  session walk;
};

/// Returns the text that `run` writes to the file passed to it.
template <class F>
std::string printed(const synthetic_recording& made, F run) {
  auto path = made / "printed";
  auto out = std::fopen(path.c_str(), "w");
  REQUIRE(out != nullptr);
  run(out);
  std::fclose(out);
  return read_text(path);
}

/// Runs the prompt, with its history in the recording's directory.
int prompt(const synthetic_recording& made) {
  ::setenv("XDG_STATE_HOME", made.file().parent_path().c_str(), 1);
  opened x{made};
  run_prompt(x.walk, replay_output_format::text);
  return 7;
}

} // namespace

TEST_CASE("lines are executed up to the first error", "[prompt]") {
  synthetic_recording made;
  make_ring(made, 2);
  made.commit();
  opened debugger{made};
  auto text = printed(made, [&](std::FILE* out) {
    CHECK_THROWS_AS(run_lines(debugger.walk, {"goto 7", "leap", "goto 9"},
                              replay_output_format::text, out),
                    input_error);
  });
  CHECK_THAT(text, contains("#7 at 12ms") && !contains("#9"));
  CHECK(debugger.walk.place().position() == 7);
  std::istringstream lines{"# remark\n\nstep\nquit\nleap\n"};
  text = printed(made, [&](std::FILE* out) {
    run_lines(debugger.walk, lines, replay_output_format::text, out);
  });
  CHECK_THAT(text, contains("#8 at 12ms"));
}

TEST_CASE("every result is one line of JSON", "[prompt]") {
  synthetic_recording made;
  make_ring(made, 2);
  made.commit();
  opened x{made};
  auto text = printed(made, [&](std::FILE* out) {
    CHECK_THROWS_AS(run_lines(x.walk,
                              {"goto 7", "nodes", "show 0", "help", "marks", "",
                               "why", "leap"},
                              replay_output_format::json, out),
                    input_error);
  });
  std::istringstream lines{text};
  std::vector<json> answers;
  for (std::string line; std::getline(lines, line);)
    answers.push_back(json::parse(line));
  REQUIRE(answers.size() == 7);
  CHECK(answers[0]["command"] == "goto");
  CHECK(answers[0]["event"]["time"] == 12'000'000);
  CHECK(answers[6]["command"] == "leap");
  CHECK_THAT(answers[6]["error"].get<std::string>(),
             contains("unknown command"));
}

TEST_CASE("a failed write to the output is an error", "[prompt]") {
  synthetic_recording made;
  make_ring(made, 2);
  made.commit();
  opened debugger{made};
  auto full = std::fopen("/dev/full", "w");
  REQUIRE(full != nullptr);
  CHECK_THROWS_WITH(
    run_lines(debugger.walk, {"nodes"}, replay_output_format::text, full),
    contains("cannot write to standard output"));
  std::fclose(full);
}

TEST_CASE("the prompt supports editing, completion and history", "[prompt]") {
  synthetic_recording made;
  make_ring(made, 200);
  made.commit();
  {
    terminal screen{[&] { return prompt(made); }};
    REQUIRE(screen.shows("1803 events of 3 nodes"));
    REQUIRE(screen.shows("start> "));
    screen.type("goto 7\r");
    REQUIRE(screen.shows("parameters from node 0 to node 1"));
    REQUIRE(screen.shows("#7 12ms> "));
    // Editing: go back to the beginning of the line.
    screen.type("ere\x01wh\r");
    REQUIRE(screen.shows("7 of 1803 events"));
    REQUIRE(screen.shows("#7 12ms> "));
    // Errors do not end the session.
    screen.type("leap\r");
    REQUIRE(screen.shows("error: unknown command 'leap'"));
    REQUIRE(screen.shows("#7 12ms> "));
    // Unique and ambiguous completions.
    screen.type("unt\t");
    REQUIRE(screen.shows("il"));
    screen.type("\t");
    REQUIRE(screen.shows("until-back"));
    screen.type(" stal\t");
    REQUIRE(screen.shows("eness "));
    screen.type("= 2\r");
    REQUIRE(screen.shows("#25 at 32ms"));
    REQUIRE(screen.shows("#25 32ms> "));
    // Ctrl-C drops a line.
    screen.type("goto end\x03");
    REQUIRE(screen.shows("^C"));
    REQUIRE(screen.shows("#25 32ms> "));
    // History.
    screen.type("\x10\x10\x10\x10\r");
    REQUIRE(screen.shows("#7 12ms> "));
    CHECK(screen.leave("\x04") == 7);
  }
  // The history persists across sessions.
  terminal screen{[&] { return prompt(made); }};
  REQUIRE(screen.shows("start> "));
  screen.type("\x10\r");
  REQUIRE(screen.shows("#7 12ms> "));
  CHECK(screen.leave("quit\r") == 7);
}

TEST_CASE("Ctrl-C stops a search", "[prompt]") {
  synthetic_recording made;
  make_ring(made, 200);
  made.commit();
  terminal screen{[&] { return prompt(made); }};
  REQUIRE(screen.shows("start> "));
  screen.type("until (select count(*) from event a, event b, event c) < 0\r");
  REQUIRE(screen.shows("< 0\r\n"));
  screen.type("\x03");
  REQUIRE(screen.shows("error: canceled"));
  REQUIRE(screen.shows("start> "));
  CHECK(screen.leave("\x04") == 7);
}

} // namespace prompt_test
