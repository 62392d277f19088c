// Tests running external programs.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/subprocess.hpp"

namespace subprocess_test {

using namespace caps;

TEST_CASE("a subprocess gets its input and arguments verbatim",
          "[subprocess]") {
  std::string input(1 << 20, '\0');
  CHECK((run_subprocess({"cat"}, "coreutils", input) == input));
  CHECK(run_subprocess({"echo", "$(id); 'x'"}, "coreutils", input)
        == "$(id); 'x'\n");
}

TEST_CASE("a shell reads a quoted text as one word", "[subprocess]") {
  CHECK(shell_quote("runs/a-1.toml") == "runs/a-1.toml");
  for (const char* word : {"", "a b", "p={name='dsgd'}", "$(id)\\\n\"*", "~"}) {
    auto script = "printf '%s|' " + shell_quote(word) + " end";
    CHECK(run_subprocess({"sh", "-c", script}, "dash", "")
          == std::string{word} + "|end|");
  }
}

TEST_CASE("a subprocess inherits no open files", "[subprocess]") {
  std::vector<unique_fd> files;
  for (int i = 0; i < 12; ++i)
    files.emplace_back(::dup(STDERR_FILENO));
  // Descriptor 3 ends it with its parent, and 4 is the directory being listed.
  CHECK(run_subprocess({"ls", "/proc/self/fd"}, "coreutils", "")
        == "0\n1\n2\n3\n4\n");
}

TEST_CASE("subprocess errors name the cause", "[subprocess]") {
  CHECK_THROWS_AS(run_subprocess({"/missing"}, "tools", ""), input_error);
  CHECK_THROWS_WITH(run_subprocess({"/missing"}, "tools", ""),
                    "/missing is not installed (Debian package tools)");
  CHECK_THROWS_WITH(run_subprocess({"sh"}, "dash", "echo why >&2; exit 3"),
                    "sh failed with exit code 3: why");
  CHECK_THROWS_WITH(run_subprocess({"sh"}, "dash", "kill -9 $$"),
                    "sh was killed by signal 9");
}

} // namespace subprocess_test
