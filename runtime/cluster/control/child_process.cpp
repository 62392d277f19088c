// A child process that runs this executable, such as a node process. Heartbeats
// over its standard input reveal if it hangs, and it is killed when its owner
// is destroyed or the parent dies.

#include "runtime/cluster/control/child_process.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/python_fork_server.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/os/this_process.hpp"

#include <fmt/format.h>

#include <csignal>
#include <cstring>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace caps {

namespace {

constexpr auto exit_poll_interval = std::chrono::milliseconds{20};

/// Runs between `fork` and `exec`, so it must not allocate.
[[noreturn]] void exec_child(char* const* arguments, char* const* environment,
                             pid_t parent, int input, int output, int errors,
                             const std::vector<int>& files, int bound) {
  // Ctrl-C must reach only the launcher, which then stops its children.
  setpgid(0, 0);
  die_with_parent();
  if (getppid() != parent) // the parent has already died
    _exit(static_cast<int>(exit_code::lost));
  dup2(input, STDIN_FILENO);
  if (output >= 0) {
    dup2(output, STDOUT_FILENO);
    dup2(errors >= 0 ? errors : output, STDERR_FILENO);
  }
  // Do not leak other descriptors, such as the listening sockets of libraries.
  for (auto file = STDERR_FILENO + 1; file < bound; ++file)
    fcntl(file, F_SETFD, FD_CLOEXEC);
  for (auto file : files)
    fcntl(file, F_SETFD, 0);
  execve(own_executable, arguments, environment);
  _exit(static_cast<int>(exit_code::failure));
}

} // namespace

child_process::child_process(const std::vector<std::string>& arguments,
                             const std::vector<int>& files,
                             failure_detector detector, int output,
                             int errors) {
  auto inherited = files;
  std::vector<std::string> variables;
  if (auto server = current_python_fork_server()) {
    inherited.push_back(server->socket);
    variables.push_back(server->environment_entry());
  }
  // The child must not allocate, so prepare all that it needs before the fork.
  auto raw = argument_vector(arguments);
  auto environment = environment_with(variables);
  auto [here, there] = make_socket_pair(SOCK_STREAM, "start a process");
  auto parent = getpid();
  auto bound = descriptor_bound();
  pid_ = fork();
  if (pid_ == 0)
    exec_child(raw.data(), environment.data(), parent, there.get(), output,
               errors, inherited, bound);
  if (pid_ < 0)
    throw error(
      fmt::format("cannot start a process: {}", std::strerror(errno)));
  // Close the child's end here, so that the socket closes when the child exits.
  there = {};
  pause_ = suspend_forwarder{pid_}; // passes Ctrl-Z on to the child
  heartbeat_ = std::make_unique<heartbeat>(
    here.release(), std::function<void()>{}, std::move(detector), pid_);
}

/// Adopts a child that is already running, such as one from the fork server.
child_process::child_process(pid_t pid, int heartbeat_fd,
                             failure_detector detector)
  : pid_(pid), pause_(pid),
    heartbeat_(std::make_unique<heartbeat>(
      heartbeat_fd, std::function<void()>{}, std::move(detector), pid)) {}

child_process::~child_process() {
  if (pid_ > 0)
    finish(std::chrono::milliseconds{0});
}

child_process::child_process(child_process&& other) noexcept
  : pid_(std::exchange(other.pid_, -1)), pause_(std::move(other.pause_)),
    heartbeat_(std::move(other.heartbeat_)), ended_(std::move(other.ended_)),
    failed_(other.failed_) {}

std::optional<std::string> child_process::ended() {
  if (ended_)
    return ended_;
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) != pid_)
    return std::nullopt;
  pause_ = {};
  if (WIFSIGNALED(status))
    ended_ = fmt::format("was killed by signal {}", WTERMSIG(status));
  else
    ended_ = fmt::format("exited with code {}", WEXITSTATUS(status));
  auto code = static_cast<exit_code>(WEXITSTATUS(status));
  failed_ = WIFEXITED(status) && code != exit_code::success
            && code != exit_code::lost && code != exit_code::interrupted;
  return ended_;
}

std::optional<std::string> child_process::loss() {
  if (auto exit_status = ended())
    return exit_status;
  if (!heartbeat_->lost())
    return std::nullopt;
  // Kill the process so that it cannot resume after being declared lost.
  finish(std::chrono::milliseconds{0});
  return fmt::format(
    "sent no heartbeat for {:.2g} s",
    std::chrono::duration<double>{heartbeat_->silent_for()}.count());
}

void child_process::interrupt() {
  if (!ended())
    kill(pid_, SIGINT);
}

void child_process::finish(std::chrono::milliseconds grace) {
  auto deadline = std::chrono::steady_clock::now() + grace;
  while (!ended() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(exit_poll_interval);
  if (ended())
    return;
  kill(pid_, SIGKILL);
  int status = 0;
  waitpid(pid_, &status, 0);
  pause_ = {};
  ended_ = "was killed";
}

} // namespace caps
