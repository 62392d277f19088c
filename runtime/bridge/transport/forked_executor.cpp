// Starts Python subprocesses (executors) by forking them from a server that has
// already imported PyTorch. The server reports each executor's process id, and
// later its exit status, on `reports_`. Closing the pipe `lifeline_` kills the
// executor's process group, so no executor outlives this process.

#include "runtime/bridge/transport/forked_executor.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/bridge/transport/executor_archive.hpp"
#include "runtime/os/fd_passing.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/python_fork_server.hpp"
#include "runtime/os/subprocess.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <deque>
#include <filesystem>
#include <mutex>
#include <utility>
#include <vector>

#include <atomic>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

namespace caps {

namespace {

/// The Python code with which an interpreter starts. It removes the working
/// directory from the module path, so that the user's files cannot shadow our
/// imports, and then imports the archive as a package. The arguments are
/// descriptors, of which the first is that of the archive.
constexpr auto executor_bootstrap
  = "import sys; sys.path[:] = filter(None, sys.path); "
    "import os; os.environ.pop('PYTHONSAFEPATH', None); "
    "package = sys.modules['_caps_runtime'] = type(sys)('_caps_runtime'); "
    "package.__path__ = ['{}/' + sys.argv[1]]; "
    "from _caps_runtime._executor.process.{} import main; "
    "main(*map(int, sys.argv[1:]))";

constexpr std::chrono::seconds termination_grace{2};

std::vector<std::string> fork_server_command() {
  return executor_command(python_interpreter(), "fork_server");
}

std::vector<std::string> fork_server_environment() {
  auto result = executor_environment();
  result.insert(
    result.end(),
    {// Keep freed activations instead of faulting them in at every step.
     "MALLOC_MMAP_THRESHOLD_=33554432", "MALLOC_TRIM_THRESHOLD_=1073741824",
     // Do not pass on the server that this process may have inherited.
     fmt::format("{}=", python_fork_server::variable)});
  return result;
}

/// Returns a file with the directory, command and environment that an executor
/// of this process needs. A running server compares them with its own; see
/// `Launch` in _executor/process/fork_request.py.
unique_fd make_launch_file() {
  std::error_code unknown;
  auto content = std::filesystem::current_path(unknown).string() + '\0';
  for (const auto& argument : fork_server_command())
    content += argument + '\0';
  auto overrides = fork_server_environment();
  for (const auto* entry : environment_with(overrides))
    if (entry != nullptr)
      content.append(1, '\0').append(entry);
  return make_memory_file("Python launch", content);
}

/// Starts a server that lives as long as this process, and makes it the current
/// one. Not thread-safe.
subprocess& start_python_fork_server() {
  static std::deque<subprocess> started;
  auto [here, remote]
    = make_socket_pair(SOCK_SEQPACKET, "connect to a Python executor");
  auto archive = make_archive_file();
  auto launch = make_launch_file();
  auto command = fork_server_command();
  // The child receives `files` as the descriptors 3, 4 and 5.
  command.insert(command.end(), {"3", "4", "5"});
  try {
    started.emplace_back(
      command,
      subprocess_options{.files = {archive.get(), launch.get(), remote.get()},
                         .environment = fork_server_environment(),
                         .dies_with_parent = true});
  } catch (const error& e) {
    throw input_error(fmt::format(
      "{}; set CAPS_PYTHON to a Python interpreter with PyTorch and NumPy",
      e.what()));
  }
  set_python_fork_server({here.release(), started.back().pid()});
  return started.back();
}

/// Returns whether `socket` has data or is closed within `timeout`.
bool becomes_readable(int socket, std::chrono::milliseconds timeout) {
  pollfd watched{socket, POLLIN, 0};
  auto ready = 0;
  do
    ready = ::poll(&watched, 1, static_cast<int>(timeout.count()));
  while (ready < 0 && errno == EINTR);
  return ready > 0;
}

/// The first report of an executor's supervisor; see `_supervise` in
/// fork_server.py. The second is the wait status, as an `int`.
struct executor_start_report {
  int pid;
  /// Ends with a null character.
  char pytorch_version[60];
};

/// Not guarded by a mutex, which could be locked when this process forks.
std::atomic<const char*> first_pytorch_version{""};

/// Returns `nullopt` if the socket is closed.
template <class Report>
std::optional<Report> receive_report(int socket) {
  Report result{};
  if (::recv(socket, &result, sizeof result, 0) != sizeof result)
    return std::nullopt;
  return result;
}

} // namespace

std::vector<std::string> executor_command(const std::string& interpreter,
                                          std::string_view module) {
  return {interpreter, "-u", "-c",
          fmt::format(executor_bootstrap, descriptor_directory, module)};
}

std::vector<std::string> executor_environment() {
  auto threads = std::to_string(intra_op_threads());
  // Results must depend neither on the core count nor on the order of sets.
  return {"OMP_NUM_THREADS=" + threads, "OPENBLAS_NUM_THREADS=" + threads,
          "MKL_NUM_THREADS=" + threads, "MKL_DYNAMIC=FALSE", "PYTHONHASHSEED=0",
          // Python imports `linecache` before the bootstrap code runs, and
          // must not take it from the working directory.
          "PYTHONSAFEPATH=1"};
}

unique_fd make_archive_file() {
  return make_memory_file("Python executor", python_executor_archive());
}

std::string executor_pytorch_version() {
  return first_pytorch_version.load();
}

forked_executor::forked_executor(const forked_executor_options& options)
  : stop_signal_(std::string_view{options.role} == "program" ? SIGTERM
                                                             : SIGALRM) {
  static std::mutex one_at_a_time; // so that only one thread starts a server
  std::lock_guard lock{one_at_a_time};
  if (auto server = current_python_fork_server();
      server && request(*server, options))
    return;
  auto& server = start_python_fork_server();
  if (request(*current_python_fork_server(), options))
    return;
  server.wait(termination_grace);
  exit_text_ = server.ended() ? server.exit_text() : "could not be forked";
}

forked_executor::~forked_executor() {
  if (pid_ < 0 || wait({}))
    return;
  // If the signal does not end the executor, closing the lifeline kills its
  // process group.
  ::kill(-pid_, stop_signal_);
  if (wait(termination_grace))
    return;
  lifeline_ = {};
  wait(termination_grace);
}

bool forked_executor::request(const python_fork_server& server,
                              const forked_executor_options& options) {
  // This scope closes our copies of the remote ends. Otherwise `reports_` would
  // stay open after the server has refused the request or exited.
  {
    auto [here, remote]
      = make_socket_pair(SOCK_SEQPACKET, "connect to a Python executor");
    auto [watched, held] = make_pipe("connect to a Python executor");
    reports_ = std::move(here);
    lifeline_ = std::move(held);
    auto directory = open_working_directory();
    // The descriptors are in the order of Python's `ForkRequest`.
    if (!send_fds(server.socket, fmt::format("{} {}", ::getpid(), options.role),
                  {make_archive_file().get(), make_launch_file().get(),
                   directory.get(), STDERR_FILENO, remote.get(), watched.get(),
                   options.socket, options.memory}))
      return false;
  }
  // Count poll intervals instead of reading a clock, so that a suspension of
  // this process does not cause a timeout.
  constexpr std::chrono::milliseconds interval{100};
  for (auto waited = interval; !becomes_readable(reports_.get(), interval);
       waited += interval)
    if (options.timeout.count() > 0 && waited >= options.timeout)
      return true; // `timed_out` tells the caller
  auto report = receive_report<executor_start_report>(reports_.get());
  if (!report)
    return false;
  // Keep the first report forever, so that the pointer stays valid.
  static const auto first_report = *report;
  first_pytorch_version = first_report.pytorch_version;
  pid_ = report->pid;
  return true;
}

const std::optional<std::string>&
forked_executor::wait(std::chrono::milliseconds timeout) {
  if (!exit_text_ && becomes_readable(reports_.get(), timeout)) {
    auto status = receive_report<int>(reports_.get());
    exit_text_ = status ? wait_status_text(*status) : "lost its parent process";
  }
  return exit_text_;
}

} // namespace caps
