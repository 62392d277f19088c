// End-to-end tests under resource limits.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <algorithm>

using caps::test::cli_sandbox;
using caps::test::process_result;

namespace {

/// Runs the program after the shell command `limit`.
process_result run_within(const cli_sandbox& sandbox, const std::string& limit,
                          const std::string& arguments) {
  caps::test::process_options options;
  options.folder = sandbox.path();
  return caps::test::run(
    {"/bin/sh", "-c",
     limit + "; exec " + caps::test::program_path() + " " + arguments},
    options);
}

/// Runs scenario.toml after the shell command `limit`.
process_result train_within(const cli_sandbox& sandbox,
                            const std::string& limit, const std::string& more) {
  return run_within(sandbox, limit,
                    "--scenario scenario.toml --out out --force --quiet "
                    "--threads 2 "
                      + more);
}

bool is_one_error(const std::string& text) {
  return text.starts_with("error: ") && std::ranges::count(text, '\n') == 1
         && text.ends_with('\n');
}

} // namespace

TEST_CASE("a low file descriptor limit is reported in one line", "[limits]") {
  cli_sandbox sandbox;
  auto got = train_within(sandbox, "ulimit -n 16", "--processes 3");
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 1);
  CHECK_THAT(
    got.err,
    contains(
      "file descriptors are needed, but the limit is 16; raise ulimit -n"));
  CHECK(is_one_error(got.err));
  // The number in the error message is sufficient.
  auto needs = got.err.substr(std::string{"error: "}.size());
  auto count = needs.substr(0, needs.find(' '));
  got = train_within(sandbox, "ulimit -n " + count, "--processes 3");
  CHECK(got.err == "");
  CHECK(got.code == 0);
}

TEST_CASE("a low soft limit is raised automatically", "[limits]") {
  cli_sandbox sandbox;
  auto got = train_within(sandbox, "ulimit -S -n 16", "--processes 3");
  CHECK(got.err == "");
  CHECK(got.code == 0);
}

// Sanitizers reserve terabytes of address space.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
namespace {

std::string memory_limit(int megabytes) {
  return "ulimit -v " + std::to_string(megabytes * 1000);
}

/// Returns the memory limit needed to load the shared libraries. Below it, they
/// print their own errors.
int megabytes_to_load(const cli_sandbox& sandbox) {
  auto result = 500;
  while (result < 1200
         && run_within(sandbox, memory_limit(result), "--version").code != 0)
    result += 200;
  return result;
}

} // namespace

TEST_CASE("a low memory limit is reported in one line", "[limits]") {
  cli_sandbox sandbox;
  auto more = GENERATE_MATRIX(3, as<std::string>{}, "--clock virtual",
                              "--clock real", "--processes 2");
  static const auto least = megabytes_to_load(sandbox);
  for (int megabytes = least; megabytes < 2500; megabytes += 200) {
    auto got = train_within(sandbox, memory_limit(megabytes), more);
    INFO(megabytes << " MB: " << got.err);
    CHECK_FALSE(got.timed_out);
    if (got.code == 0)
      CHECK(got.err == "");
    else
      CHECK((got.code == 1 && got.err.starts_with("error: ")));
  }
}
#endif
