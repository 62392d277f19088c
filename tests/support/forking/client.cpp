// Stands in for CAPS_FORK_PROGRAM: runs it as a fork of its server, or as a new
// process if no server matches; see request.hpp. The client forwards signals
// and ends as the program does. Killing the client kills the program.

#include "tests/support/forking/request.hpp"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <ranges>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace caps::test::forking;

namespace {

constexpr int forwarded_signals[]
  = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};

pid_t program_pid = -1;

void forward_signal(int number) {
  kill(program_pid, number);
}

/// Describes what this process would pass on through `exec`.
request own_state(std::vector<std::string> arguments) {
  request result;
  result.arguments = std::move(arguments);
  for (auto entry = environ; *entry != nullptr; ++entry)
    result.environment.emplace_back(*entry);
  sigset_t blocked;
  sigprocmask(SIG_BLOCK, nullptr, &blocked);
  for (int number = 1; number < 32; ++number) {
    struct sigaction action{};
    sigaction(number, nullptr, &action);
    if (action.sa_handler == SIG_IGN)
      result.ignored_signals |= 1u << number;
    if (sigismember(&blocked, number) == 1)
      result.blocked_signals |= 1u << number;
  }
  for (const auto& file : std::filesystem::directory_iterator{"/proc/self/fd"})
    if (auto number = std::stoi(file.path().filename());
        fcntl(number, F_GETFD) == 0)
      result.numbers.push_back(number);
  result.descriptors = result.numbers;
  result.descriptors.push_back(open(".", O_PATH | O_CLOEXEC));
  return result;
}

/// Returns the supervisor's next number, or `nullopt` if it has gone.
std::optional<int> receive_report(int server) {
  auto result = 0;
  auto size = ssize_t{0};
  do
    size = recv(server, &result, sizeof result, 0);
  while (size < 0 && errno == EINTR);
  return size == sizeof result ? std::optional{result} : std::nullopt;
}

/// Starts the program, or returns false if the server does not.
bool start_fork(int server, const request& command) {
  // Signals stay pending until there is a process to forward them to.
  sigset_t forwarded, previous;
  sigemptyset(&forwarded);
  for (auto number : forwarded_signals)
    sigaddset(&forwarded, number);
  sigprocmask(SIG_BLOCK, &forwarded, &previous);
  if (send_request(server, command))
    program_pid = receive_report(server).value_or(-1);
  if (program_pid < 0) {
    sigprocmask(SIG_SETMASK, &previous, nullptr);
    return false;
  }
  for (auto number : forwarded_signals)
    signal(number, forward_signal);
  sigprocmask(SIG_UNBLOCK, &forwarded, nullptr);
  // A pipe must close when the program closes it.
  for (auto descriptor : command.descriptors)
    close(descriptor);
  return true;
}

[[noreturn]] void end_like(int wait_status) {
  if (WIFSIGNALED(wait_status)) {
    prctl(PR_SET_DUMPABLE, 0);
    signal(WTERMSIG(wait_status), SIG_DFL);
    raise(WTERMSIG(wait_status));
  }
  _exit(WEXITSTATUS(wait_status));
}

/// Whether Python's arguments begin with no option but -B and -u. Others, such
/// as -I, change how an interpreter starts.
bool is_plain_python_command(const std::vector<std::string>& arguments) {
  for (const auto& argument : arguments | std::views::drop(1))
    if (argument != "-B" && argument != "-u")
      return argument == "-c" || argument == "-m" || !argument.starts_with('-');
  return false;
}

bool can_fork(const std::vector<std::string>& arguments) {
  // A fork belongs to another session, so it could not use the terminal.
  auto has_terminal = isatty(0) != 0 || isatty(1) != 0 || isatty(2) != 0;
  return !has_terminal
         && (!CAPS_FORK_IS_PYTHON || is_plain_python_command(arguments));
}

} // namespace

int main(int argc, char** argv) {
  char program[] = CAPS_FORK_PROGRAM;
  argv[0] = program;
  std::vector<std::string> arguments{argv, argv + argc};
  auto server
    = can_fork(arguments) ? connect_to(CAPS_FORK_SOCKETS, program) : -1;
  if (server >= 0 && start_fork(server, own_state(arguments)))
    end_like(receive_report(server).value_or(W_EXITCODE(0, SIGKILL)));
  execv(program, argv);
  std::perror(program);
  return 127;
}
