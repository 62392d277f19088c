#include "tests/support/catch.hpp"

#include "runtime/cluster/control/fork_server.hpp"
#include "tests/support/process.hpp"

#include <array>
#include <csignal>
#include <string>
#include <thread>

#include <unistd.h>

namespace fork_server_test {

using namespace caps;
using namespace std::chrono_literals;

namespace {

/// Behaviors of the child, passed as its thread count.
constexpr auto exits_immediately = 1, waits = 2, fails = 3;

exit_code child_main(const launch_spec& spec, size_t threads,
                     const std::filesystem::path& scenario_file) {
  heartbeat pulse{STDIN_FILENO};
  if (threads == fails)
    throw input_error("injected failure");
  auto text = scenario_file.string();
  if (::write(spec.sockets.at(1), text.data(), text.size()) < 0)
    return exit_code::failure;
  if (threads == waits)
    std::this_thread::sleep_for(1min);
  return exit_code::diverged;
}

/// Starts a child and returns the text that it writes to the passed descriptor.
std::string start_and_read(fork_server& server, size_t threads,
                           std::optional<child_process>& copy) {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  unique_fd here{ends[0]}, there{ends[1]};
  launch_spec spec{0, placement::round_robin(1, 1), {-1, there.get()}};
  copy.emplace(
    server.start("scenario.toml", threads, spec, failure_detector{10s}));
  there = {};
  std::array<char, 64> text{};
  auto count = ::read(here.get(), text.data(), text.size());
  return {text.data(), static_cast<size_t>(std::max<ssize_t>(0, count))};
}

std::string exit_status_of(child_process& x) {
  std::optional<std::string> how;
  caps::test::wait_until([&] { return (how = x.ended()).has_value(); });
  return how.value_or("still running");
}

} // namespace

TEST_CASE("a forked child receives its arguments and descriptors",
          "[fork_server]") {
  fork_server server{child_main};
  std::optional<child_process> copy;
  CHECK(start_and_read(server, exits_immediately, copy) == "scenario.toml");
  CHECK(copy->pid() != ::getpid());
  CHECK(exit_status_of(*copy) == "exited with code 4");
  std::optional<child_process> second;
  CHECK(start_and_read(server, fails, second).empty());
  CHECK(exit_status_of(*second) == "exited with code 2");
}

TEST_CASE("a forked child can be killed and reaped", "[fork_server]") {
  fork_server server{child_main};
  std::optional<child_process> copy;
  start_and_read(server, waits, copy);
  CHECK(!copy->loss());
  REQUIRE(::kill(copy->pid(), SIGKILL) == 0);
  CHECK(exit_status_of(*copy) == "was killed by signal 9");
}

TEST_CASE("starting a child fails if the fork server is dead",
          "[fork_server]") {
  fork_server server{child_main};
  std::optional<child_process> copy;
  start_and_read(server, waits, copy);
  // The only other child of this process is the fork server.
  for (auto pid : caps::test::children_of(::getpid(), true))
    if (pid != copy->pid())
      REQUIRE(::kill(pid, SIGKILL) == 0);
  launch_spec spec{0, placement::round_robin(1, 1), {-1, -1}};
  CHECK_THROWS_AS(
    server.start("", exits_immediately, spec, failure_detector{10s}), error);
  CHECK(!copy->loss());
}

} // namespace fork_server_test
