// The fork server as a shared library; see request.hpp. Preloaded into a
// program, it serves in place of that program's `main`. python_server.py loads
// it into an interpreter.

#include "tests/support/forking/request.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace caps::test::forking;

namespace {

using main_function = int(int, char**, char**);

main_function* program_main = nullptr;

/// The arguments of a forked program, terminated by null.
std::vector<char*> forked_arguments;

/// Gives the received descriptors the numbers that they have in the client.
void adopt_files(request& command) {
  if (fchdir(command.descriptors.back()) != 0)
    _exit(127);
  close(command.descriptors.back());
  command.descriptors.pop_back();
  // Go through unused numbers, because a source may also be a target.
  auto unused = STDERR_FILENO + 1;
  for (auto number : command.numbers)
    unused = std::max(unused, number + 1);
  for (auto& descriptor : command.descriptors) {
    auto copy = fcntl(descriptor, F_DUPFD, unused);
    close(descriptor);
    descriptor = copy;
  }
  for (int stream = 0; stream <= STDERR_FILENO; ++stream)
    close(stream);
  for (size_t i = 0; i < command.numbers.size(); ++i) {
    dup2(command.descriptors[i], command.numbers[i]);
    close(command.descriptors[i]);
  }
}

void adopt_signals(const request& command) {
  sigset_t blocked;
  sigemptyset(&blocked);
  for (int number = 1; number < 32; ++number) {
    if ((command.ignored_signals >> number & 1) != 0)
      signal(number, SIG_IGN);
    if ((command.blocked_signals >> number & 1) != 0)
      sigaddset(&blocked, number);
  }
  sigprocmask(SIG_SETMASK, &blocked, nullptr);
}

void adopt(request& command) {
  adopt_files(command);
  adopt_signals(command);
  clearenv();
  for (const auto& entry : command.environment)
    putenv(strdup(entry.c_str()));
  for (const auto& argument : command.arguments)
    forked_arguments.push_back(strdup(argument.c_str()));
  forked_arguments.push_back(nullptr);
}

/// Reports the program's process id to the client, and later its wait status.
[[noreturn]] void supervise(pid_t program, int client) {
  setpgid(program, program);
  // The client sends nothing more, so the only event is that it has died.
  fcntl(client, F_SETOWN, -program);
  fcntl(client, F_SETSIG, SIGKILL);
  fcntl(client, F_SETFL, O_ASYNC);
  if (send(client, &program, sizeof program, MSG_NOSIGNAL) < 0)
    kill(-program, SIGKILL);
  auto status = 0;
  waitpid(program, &status, 0);
  fcntl(client, F_SETFL, 0);
  send(client, &status, sizeof status, MSG_NOSIGNAL);
  _exit(0);
}

/// Returns a client's connection in a new process, for each client.
int fork_supervisors() {
  signal(SIGCHLD, SIG_IGN); // reaps the supervisors
  for (;;) {
    auto client = accept(listener_fd, nullptr, nullptr);
    if (client < 0)
      _exit(1);
    if (fork() == 0) {
      signal(SIGCHLD, SIG_DFL);
      close(listener_fd);
      return client;
    }
    close(client);
  }
}

} // namespace

/// Serves requests. Returns only in a forked program, with its arguments.
/// @pre this process has one thread
extern "C" char** caps_serve_forks() {
  auto client = fork_supervisors();
  auto command = receive_request(client);
  auto program = command ? fork() : -1;
  if (program < 0)
    _exit(1);
  if (program > 0) {
    for (auto descriptor : command->descriptors)
      close(descriptor);
    supervise(program, client);
  }
  setpgid(0, 0);
  close(client);
  adopt(*command);
  return forked_arguments.data();
}

/// Replaces the C library's start-up, so that the program's libraries are
/// initialized before the first fork.
extern "C" int __libc_start_main(main_function* entry, int argc, char** argv,
                                 void* init, void* fini, void* loader_fini,
                                 void* stack_end) {
  program_main = entry;
  auto serving_main = [](int, char**, char**) {
    auto arguments = caps_serve_forks();
    return program_main(static_cast<int>(forked_arguments.size()) - 1,
                        arguments, environ);
  };
  auto start = reinterpret_cast<decltype(&__libc_start_main)>(
    dlsym(RTLD_NEXT, "__libc_start_main"));
  return start(serving_main, argc, argv, init, fini, loader_fini, stack_end);
}

/// The program re-executes itself with the arguments in /proc/self/cmdline. In
/// a fork, those are the server's, which has only its name.
extern "C" int execv(const char* path, char* const arguments[]) noexcept {
  auto is_reexecution
    = std::string_view{path} == "/proc/self/exe" && arguments[1] == nullptr;
  return execve(path, is_reexecution ? forked_arguments.data() : arguments,
                environ);
}
