// Tests the forced exit of a process whose threads do not shut down.

#include "tests/support/catch.hpp"

#include "runtime/os/shutdown_watchdog.hpp"

#include "actors/observation/run_observer.hpp"

#include <csignal>
#include <functional>

#include <sys/wait.h>
#include <unistd.h>

namespace shutdown_watchdog_test {

using caps::exit_code;
using caps::run_end;
using caps::shutdown_watchdog;

namespace {

using namespace std::chrono_literals;

/// Runs `f` in a child process and returns its exit code, or -1 if it was
/// killed by a signal.
int code_of_process(const std::function<int()>& f) {
  auto child = fork();
  if (child == 0)
    _exit(f());
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

[[noreturn]] void wait_for_ever() {
  for (;;)
    pause();
}

} // namespace

TEST_CASE("a stalled shutdown exits with the run's code",
          "[shutdown_watchdog]") {
  CHECK(code_of_process([]() -> int {
          shutdown_watchdog leaving{20ms};
          leaving.bound([] { return run_end{exit_code::lost, "a text"}; });
          wait_for_ever();
        })
        == 5);
  CHECK(code_of_process([]() -> int {
          shutdown_watchdog leaving{20ms};
          try {
            leaving.bound(
              []() -> run_end { throw caps::data_error("corrupt"); });
          } catch (const caps::error&) {}
          wait_for_ever();
        })
        == 3);
}

TEST_CASE("a successful run may stay busy for longer than the limit",
          "[shutdown_watchdog]") {
  auto shut_down = [](bool is_stuck) {
    shutdown_watchdog leaving{300ms};
    leaving.bound([] { return run_end{}; });
    if (is_stuck)
      wait_for_ever();
    auto end = std::chrono::steady_clock::now() + 700ms;
    while (std::chrono::steady_clock::now() < end) {}
    return 7;
  };
  CHECK(code_of_process([&] { return shut_down(false); }) == 7);
  CHECK(code_of_process([&] { return shut_down(true); }) == 0);
}

TEST_CASE("the watchdog does not affect a timely shutdown",
          "[shutdown_watchdog]") {
  CHECK(code_of_process([] {
          {
            shutdown_watchdog leaving{1h};
            auto end = leaving.bound(
              [] { return run_end{exit_code::lost, "a text"}; });
            CHECK(end.text == "a text");
          }
          return 7;
        })
        == 7);
}

} // namespace shutdown_watchdog_test
