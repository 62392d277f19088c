#include "runtime/os/subprocess.hpp"

#include "models/base/errors.hpp"
#include "runtime/os/unique_fd.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <thread>
#include <utility>

#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace caps {

namespace {

/// An in-memory file for a standard stream. Unlike a pipe, it cannot deadlock
/// or raise SIGPIPE.
class stream_buffer {
public:
  explicit stream_buffer(std::string_view content = {})
    : file_(::memfd_create("subprocess", MFD_CLOEXEC)) {
    if (!file_
        || ::pwrite(fd(), content.data(), content.size(), 0)
             != std::ssize(content))
      throw error(fmt::format("cannot buffer the streams of a subprocess: {}",
                              std::strerror(errno)));
  }

  int fd() const noexcept { return file_.get(); }

  std::string content() const {
    std::string result(static_cast<size_t>(::lseek(fd(), 0, SEEK_END)), '\0');
    if (::pread(fd(), result.data(), result.size(), 0) != std::ssize(result))
      throw error("cannot read the output of a subprocess");
    return result;
  }

private:
  unique_fd file_;
};

/// @param streams descriptors for standard input, output and error
pid_t spawn_program(const std::vector<std::string>& arguments,
                    std::array<int, 3> streams, std::string_view package = {}) {
  std::vector<char*> argv;
  for (const auto& x : arguments)
    argv.push_back(const_cast<char*>(x.c_str()));
  argv.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  int target = 0;
  for (auto stream : streams)
    posix_spawn_file_actions_adddup2(&files, stream, target++);
  posix_spawn_file_actions_addclosefrom_np(&files, target);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t pid = -1;
  auto code
    = posix_spawnp(&pid, argv[0], &files, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (code == ENOENT && !package.empty())
    throw input_error(fmt::format("{} is not installed (Debian package {})",
                                  arguments[0], package));
  if (code != 0)
    throw error(
      fmt::format("cannot start {}: {}", arguments[0], std::strerror(code)));
  return pid;
}

/// Waits for a child and returns its wait status, or -1 on error.
int reap_program(pid_t pid) {
  int status = -1;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR)
    continue;
  return status;
}

} // namespace

subprocess::subprocess(const std::vector<std::string>& arguments)
  : pid_(spawn_program(arguments,
                       {stream_buffer{}.fd(), STDERR_FILENO, STDERR_FILENO})) {}

subprocess::~subprocess() {
  if (ended())
    return;
  ::kill(-pid_, SIGTERM);
  wait(std::chrono::seconds{2});
  if (ended())
    return;
  ::kill(-pid_, SIGKILL);
  reap_program(pid_);
}

subprocess::subprocess(subprocess&& other) noexcept
  : pid_(std::exchange(other.pid_, -1)) {}

bool subprocess::ended() {
  if (pid_ > 0 && ::waitpid(pid_, nullptr, WNOHANG) == pid_)
    pid_ = -1;
  return pid_ < 0;
}

void subprocess::wait(std::chrono::milliseconds timeout) {
  auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!ended() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
}

std::string run_subprocess(const std::vector<std::string>& arguments,
                           std::string_view package, std::string_view input) {
  stream_buffer in{input}, out, err;
  auto status = reap_program(
    spawn_program(arguments, {in.fd(), out.fd(), err.fd()}, package));
  if (WIFSIGNALED(status))
    throw error(fmt::format("{} was killed by signal {}", arguments[0],
                            WTERMSIG(status)));
  if (status != 0)
    throw error(fmt::format("{} failed with exit code {}: {}", arguments[0],
                            WEXITSTATUS(status),
                            boost::trim_copy(err.content())));
  return out.content();
}

} // namespace caps
