// Offers a fork server for PROGRAM until the process OWNER has ended; see
// request.hpp:
//
//   fork_standby OWNER FOLDER PROGRAM COMMAND...
//
// It returns at once. COMMAND becomes the server when the first client
// connects, so an unused server costs nothing.

#include "tests/support/forking/request.hpp"

#include <csignal>
#include <cstdio>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace caps::test::forking;

namespace {

constexpr int poll_milliseconds = 100;

/// Keeps no descriptor but the listener, because ctest waits for the output of
/// a test to close.
void detach(int listener) {
  setsid();
  dup2(listener, listener_fd);
  fcntl(listener_fd, F_SETFD, 0);
  auto null = open("/dev/null", O_RDWR);
  for (int stream = 0; stream < listener_fd; ++stream)
    dup2(null, stream);
  for (int other = listener_fd + 1; other < 1024; ++other)
    close(other);
}

pid_t start_server(char** command) {
  auto result = fork();
  if (result == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execvp(command[0], command);
    _exit(127);
  }
  return result;
}

} // namespace

int main(int argc, char** argv) {
  if (argc < 5) {
    std::fputs("usage: fork_standby OWNER FOLDER PROGRAM COMMAND...\n", stderr);
    return 2;
  }
  auto owner = std::stoi(argv[1]);
  auto listener = listen_for(argv[2], argv[3]);
  if (listener < 0) {
    std::perror(argv[2]);
    return 1;
  }
  if (fork() != 0)
    return 0;
  detach(listener);
  pollfd first_client{listener_fd, POLLIN, 0};
  while (poll(&first_client, 1, poll_milliseconds) <= 0)
    if (kill(owner, 0) != 0)
      return 0;
  // If the server fails, the listener closes, and clients start new processes.
  auto server = start_server(argv + 4);
  while (kill(owner, 0) == 0 && waitpid(server, nullptr, WNOHANG) == 0)
    poll(nullptr, 0, poll_milliseconds);
  return 0;
}
