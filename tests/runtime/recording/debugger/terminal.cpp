#include "tests/runtime/recording/debugger/terminal.hpp"

#include <poll.h>
#include <pty.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <stdexcept>

namespace caps::test {

namespace {

constexpr auto read_timeout = std::chrono::seconds{10};

/// Delay between repeated key presses.
constexpr auto key_pause = std::chrono::milliseconds{300};

} // namespace

terminal::terminal(const std::function<int()>& program) {
  process_ = ::forkpty(&screen_descriptor_, nullptr, nullptr, nullptr);
  if (process_ < 0)
    throw std::runtime_error("cannot create a pseudo-terminal");
  if (process_ == 0) {
    ::setenv("TERM", "vt100", 1);
    ::_exit(program());
  }
}

terminal::~terminal() {
  if (process_ > 0) {
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }
  ::close(screen_descriptor_);
}

void terminal::type(std::string_view keys) {
  if (::write(screen_descriptor_, keys.data(), keys.size())
      != static_cast<ssize_t>(keys.size()))
    throw std::runtime_error("cannot write to the pseudo-terminal");
}

bool terminal::read_some() {
  pollfd waiting{screen_descriptor_, POLLIN, 0};
  if (::poll(&waiting, 1, 100) <= 0)
    return true;
  char block[4096];
  auto n = ::read(screen_descriptor_, block, sizeof block);
  if (n <= 0)
    return false; // the process has exited
  screen_.append(block, static_cast<size_t>(n));
  return true;
}

bool terminal::shows(std::string_view text) {
  auto end = std::chrono::steady_clock::now() + read_timeout;
  do {
    if (auto at = screen_.find(text, consumed_); at != std::string::npos) {
      consumed_ = at + text.size();
      return true;
    }
  } while (std::chrono::steady_clock::now() < end && read_some());
  return screen_.find(text, consumed_) != std::string::npos;
}

int terminal::leave(std::string_view key) {
  using clock = std::chrono::steady_clock;
  auto end = clock::now() + read_timeout;
  for (auto next = clock::now(); clock::now() < end;) {
    int status = 0;
    if (::waitpid(process_, &status, WNOHANG) == process_) {
      process_ = -1;
      return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    }
    if (clock::now() >= next) {
      // The write fails once the process has exited.
      static_cast<void>(!::write(screen_descriptor_, key.data(), key.size()));
      next = clock::now() + key_pause;
    }
    if (!read_some())
      ::poll(nullptr, 0, 10);
  }
  return -1;
}

} // namespace caps::test
