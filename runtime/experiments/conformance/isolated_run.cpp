// Isolates the runs of a protocol's conformance suite in child processes. A
// protocol that crashes or hangs then fails one check instead of ending the
// suite.

#include "runtime/experiments/conformance/isolated_run.hpp"

#include "actors/node/step_counter.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/line_wrap.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/os/openmp_registration.hpp"
#include "runtime/os/program_exit.hpp"
#include "runtime/os/this_process.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <new>
#include <thread>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace caps {

namespace {

constexpr auto poll_interval = std::chrono::milliseconds{5};

/// Returns a counter in memory that this process shares with its children.
std::atomic<uint64_t>& shared_step_counter() {
  static auto* const counter = [] {
    auto* memory
      = mmap(nullptr, sizeof(std::atomic<uint64_t>), PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS, /*fd=*/-1, /*offset=*/0);
    if (memory == MAP_FAILED)
      throw std::bad_alloc{};
    return new (memory) std::atomic<uint64_t>{0};
  }();
  return *counter;
}

void redirect(int opened, int to) {
  if (opened < 0)
    return;
  dup2(opened, to);
  close(opened);
}

[[noreturn]] void isolated_child_main(const std::function<exit_code()>& f,
                                      const std::filesystem::path& messages) {
  // A separate process group lets a timeout kill all descendants.
  setpgid(0, 0);
  die_with_parent();
  redirect(open("/dev/null", O_WRONLY), STDOUT_FILENO);
  redirect(create_file(messages), STDERR_FILENO);
  count_steps_in(shared_step_counter());
  auto code = run_guarded_main(f);
  remove_openmp_registration();
  exit_immediately(code); // skips the destructors of the parent's globals
}

/// Returns the last error, or else the last line.
std::string last_error(const std::filesystem::path& file) {
  auto text = text_of_file(file);
  text.erase(text.find_last_not_of('\n') + 1);
  return last_error_in(text).value_or(text.substr(text.rfind('\n') + 1));
}

} // namespace

isolated_exit_status run_isolated(const std::function<exit_code()>& f,
                                  const std::filesystem::path& messages,
                                  std::chrono::milliseconds limit,
                                  std::chrono::milliseconds setup) {
  const auto& steps = shared_step_counter();
  auto steps_seen = steps.load();
  std::fflush(nullptr);
  auto child = fork();
  if (child < 0)
    throw error(
      fmt::format("cannot start a process: {}", std::strerror(errno)));
  if (child == 0)
    isolated_child_main(f, messages);
  setpgid(child, child); // also set by the child, to avoid a race
  auto deadline = std::chrono::steady_clock::now() + limit + setup;
  int status = 0;
  while (waitpid(child, &status, WNOHANG) != child) {
    auto now = std::chrono::steady_clock::now();
    if (auto counted = steps.load(); counted != steps_seen) {
      steps_seen = counted;
      deadline = now + limit + setup;
    } else if (now > deadline) {
      kill(-child, SIGKILL);
      waitpid(child, &status, 0);
      return {exit_code::failure,
              fmt::format("timed out after {:.0f} s without a step; check that "
                          "the nodes count their steps with finish_step(), or "
                          "if one step takes that long, raise --timeout",
                          std::chrono::duration<double>(limit).count())};
    }
    std::this_thread::sleep_for(poll_interval);
  }
  if (WIFSIGNALED(status))
    return {exit_code::failure,
            fmt::format("killed by signal {} ({})", WTERMSIG(status),
                        strsignal(WTERMSIG(status)))};
  return {static_cast<exit_code>(WEXITSTATUS(status)), last_error(messages)};
}

} // namespace caps
