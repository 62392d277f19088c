// Runs external programs without a shell: in the background, to their end with
// captured output, or in place of this process. A child gets its own process
// group, so that Ctrl-C reaches only the caller. The file also quotes words for
// commands that are printed for the user.

#include "runtime/os/subprocess.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <thread>
#include <utility>

#include <algorithm>
#include <fcntl.h>
#include <iterator>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace caps {

namespace {

/// Returns what a program has written to a memory file.
std::string captured_output(const unique_fd& file) {
  std::string result(static_cast<size_t>(::lseek(file.get(), 0, SEEK_END)),
                     '\0');
  if (::pread(file.get(), result.data(), result.size(), 0)
      != std::ssize(result))
    throw error("cannot read the output of a subprocess");
  return result;
}

/// Starts a program in a process group of its own.
/// @param inherited descriptors that become 0, 1, 2 and so on
pid_t spawn_program(const std::vector<std::string>& arguments,
                    const std::vector<int>& inherited,
                    const std::vector<std::string>& environment,
                    std::string_view package = {}) {
  auto argv = argument_vector(arguments);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  // Go through unused numbers, because a source may also be a target.
  auto count = static_cast<int>(inherited.size());
  auto unused = std::max(count, std::ranges::max(inherited) + 1);
  for (auto target = unused; auto file : inherited)
    posix_spawn_file_actions_adddup2(&files, file, target++);
  for (int i = 0; i < count; ++i)
    posix_spawn_file_actions_adddup2(&files, unused + i, i);
  for (auto file = count, end = descriptor_bound() + count; file < end; ++file)
    posix_spawn_file_actions_addclose(&files, file);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t pid = -1;
  auto code = posix_spawnp(&pid, argv[0], &files, &attributes, argv.data(),
                           environment_with(environment).data());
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

/// Makes the kernel kill `group` when the write end of a pipe closes. Unlike
/// PR_SET_PDEATHSIG, this covers grandchildren and does not fire when the
/// spawning thread exits.
void kill_group_on_hangup(int read_end, pid_t group) {
  ::fcntl(read_end, F_SETOWN, -group);
  ::fcntl(read_end, F_SETSIG, SIGKILL);
  ::fcntl(read_end, F_SETFL, O_ASYNC);
}

} // namespace

subprocess::subprocess(const std::vector<std::string>& arguments,
                       const subprocess_options& options) {
  auto input = make_memory_file("subprocess input", options.input);
  std::vector inherited{input.get(), STDERR_FILENO, STDERR_FILENO};
  std::ranges::copy(options.files, std::back_inserter(inherited));
  unique_fd watched;
  if (options.dies_with_parent) {
    auto ends = make_pipe("start " + arguments[0]);
    watched = std::move(ends.read_end);
    lifeline_ = std::move(ends.write_end);
    inherited.push_back(watched.get());
  }
  pid_ = spawn_program(arguments, inherited, options.environment);
  if (watched)
    kill_group_on_hangup(watched.get(), pid_);
}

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
  : pid_(std::exchange(other.pid_, -1)), status_(other.status_),
    lifeline_(std::move(other.lifeline_)) {}

bool subprocess::ended() {
  if (pid_ > 0 && ::waitpid(pid_, &status_, WNOHANG) == pid_)
    pid_ = -1;
  return pid_ < 0;
}

std::string subprocess::exit_text() const {
  return wait_status_text(status_);
}

void subprocess::wait(std::chrono::milliseconds timeout) {
  auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!ended() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
}

subprocess_result
capture_subprocess(const std::vector<std::string>& arguments,
                   const std::vector<std::string>& environment,
                   std::string_view input, std::string_view package) {
  // Unlike pipes, memory files cannot deadlock or raise SIGPIPE.
  constexpr auto name = "subprocess stream";
  auto in = make_memory_file(name, input);
  auto out = make_memory_file(name), err = make_memory_file(name);
  auto lifeline = make_pipe("start " + arguments[0]);
  auto pid = spawn_program(
    arguments, {in.get(), out.get(), err.get(), lifeline.read_end.get()},
    environment, package);
  kill_group_on_hangup(lifeline.read_end.get(), pid);
  lifeline.read_end = {};
  auto status = reap_program(pid);
  if (WIFSIGNALED(status))
    throw error(fmt::format("{} {}", arguments[0], wait_status_text(status)));
  return {WEXITSTATUS(status), captured_output(out), captured_output(err)};
}

std::vector<char*> argument_vector(const std::vector<std::string>& arguments) {
  std::vector<char*> result;
  for (const auto& argument : arguments)
    result.push_back(const_cast<char*>(argument.c_str()));
  result.push_back(nullptr);
  return result;
}

std::vector<char*> environment_with(const std::vector<std::string>& overrides) {
  std::vector<char*> result;
  for (auto entry = environ; *entry != nullptr; ++entry)
    result.push_back(*entry);
  for (const auto& assignment : overrides) {
    auto prefix = assignment.substr(0, assignment.find('=') + 1);
    std::erase_if(result,
                  [&](std::string_view y) { return y.starts_with(prefix); });
    result.push_back(const_cast<char*>(assignment.c_str()));
  }
  result.push_back(nullptr);
  return result;
}

std::string shell_quote(std::string_view text) {
  constexpr std::string_view harmless = "abcdefghijklmnopqrstuvwxyz"
                                        "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                        "0123456789/._-+=,:@";
  if (!text.empty()
      && text.find_first_not_of(harmless) == std::string_view::npos)
    return std::string{text};
  std::string result = "'";
  for (auto c : text) {
    result += c;
    if (c == '\'') // this ended the quotation: add an escaped quote and reopen
      result += "\\''";
  }
  result += '\'';
  return result;
}

std::string wait_status_text(int status) {
  if (WIFSIGNALED(status))
    return fmt::format("was killed by signal {}", WTERMSIG(status));
  return fmt::format("failed with exit code {}", WEXITSTATUS(status));
}

void replace_process(const std::vector<std::string>& arguments,
                     const std::vector<std::string>& environment) {
  ::execvpe(arguments[0].c_str(), argument_vector(arguments).data(),
            environment_with(environment).data());
  throw error(
    fmt::format("cannot start {}: {}", arguments[0], std::strerror(errno)));
}

std::string run_subprocess(const std::vector<std::string>& arguments,
                           std::string_view package, std::string_view input) {
  auto result = capture_subprocess(arguments, {}, input, package);
  if (result.code != 0)
    throw error(fmt::format("{} failed with exit code {}: {}", arguments[0],
                            result.code, boost::trim_copy(result.err)));
  return result.out;
}

} // namespace caps
