// Starts node processes in milliseconds by forking this process as it was at
// construction, so they share its libraries and dataset copy-on-write. A
// single-threaded helper process does the forking, because a multithreaded
// process cannot fork safely.

#include "runtime/cluster/control/fork_server.hpp"

#include "runtime/os/fd_passing.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/program_exit.hpp"
#include "runtime/os/this_process.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <map>
#include <string>
#include <vector>

#include "runtime/os/idle_timeout.hpp"
#include "runtime/os/memory_meter.hpp"
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace caps {

namespace {

/// The process name shown by `ps`.
constexpr auto server_name = "caps_forks";

/// Far more than a request needs, apart from its paths.
constexpr size_t fork_request_bytes_max = size_t{64} << 10;

[[noreturn]] void throw_fork_server_error(const char* message) {
  throw error(fmt::format("cannot {}: {}", message, std::strerror(errno)));
}

/// Waits for the ID of the new process. Forking takes long if the server holds
/// a large dataset, so only idle time counts toward the timeout.
bool receive_pid(int channel, pid_t server, pid_t& pid) {
  idle_timeout timeout{std::chrono::seconds{10}, [server] {
                         return is_any_process_busy(process_tree_of(server));
                       }};
  pollfd answer{channel, POLLIN, 0};
  while (!timeout.has_expired())
    if (::poll(&answer, 1,
               static_cast<int>(idle_timeout::sample_interval.count()))
        > 0)
      return ::recv(channel, &pid, sizeof pid, 0) == sizeof pid && pid > 0;
  throw fork_timeout_error("the fork server did not answer within 10 s");
}

/// Waits for the intermediate process `intermediate` to exit, which reparents
/// this process to the subreaper `parent`. Any other new parent means that
/// `parent` has died.
void await_parent(pid_t parent, pid_t intermediate) {
  constexpr useconds_t pause = 1'000;
  while (::getppid() == intermediate)
    ::usleep(pause);
  if (::getppid() != parent)
    ::_exit(static_cast<int>(exit_code::lost));
}

/// Entry point of a forked node process.
[[noreturn]] void forked_process_main(const passed_fds& passed, pid_t parent,
                                      pid_t intermediate,
                                      const fork_server::task& task) {
  ::setpgid(0, 0);
  set_process_name("caps_runtime");
  exit_immediately(run_guarded_main([&] {
    auto fork_request = nlohmann::json::parse(passed.text);
    // The descriptors are the specification, the heartbeat socket, and then
    // those that the specification names. Passing them changed their numbers.
    std::map<int, int> own_number;
    const std::vector<int> sender_numbers = fork_request.at("files");
    for (size_t i = 0; i < sender_numbers.size(); ++i)
      own_number[sender_numbers[i]] = passed.files.at(i + 2);
    auto spec = read_launch_spec(passed.files.at(0));
    ::close(passed.files.at(0));
    remap_descriptors(spec, [&](int file) { return own_number.at(file); });
    ::dup2(passed.files.at(1), STDIN_FILENO);
    ::close(passed.files.at(1));
    // Dying with the intermediate process would be too early, so wait for it to
    // exit first. Then check again, in case `parent` has died meanwhile.
    await_parent(parent, intermediate);
    die_with_parent();
    await_parent(parent, intermediate);
    const std::vector<char> path = fork_request.at("scenario");
    return task(spec, fork_request.at("threads"), {path.begin(), path.end()});
  }));
}

/// The single-threaded server loop. Double-forks for each request, so that the
/// node process is reparented to `parent`, which can then wait for it.
[[noreturn]] void serve(int channel, pid_t parent,
                        const fork_server::task& task) {
  ::setpgid(0, 0);
  set_process_name(server_name);
  die_with_parent();
  if (::getppid() != parent)
    ::_exit(0);
  while (auto passed = receive_fds(channel, fork_request_bytes_max,
                                   fork_server::files_max)) {
    auto intermediate = ::fork();
    if (intermediate == 0) {
      auto own = ::getpid();
      auto child_pid = ::fork();
      if (child_pid == 0) {
        ::close(channel);
        forked_process_main(*passed, parent, own, task);
      }
      ::send(channel, &child_pid, sizeof child_pid, MSG_NOSIGNAL);
      ::_exit(0);
    }
    for (auto file : passed->files)
      ::close(file);
    if (intermediate > 0)
      ::waitpid(intermediate, nullptr, 0);
    else
      ::send(channel, &intermediate, sizeof intermediate, MSG_NOSIGNAL);
  }
  ::_exit(0);
}

} // namespace

fork_server::fork_server(const task& what) {
  auto [here, there] = make_socket_pair(SOCK_SEQPACKET, "connect to a process");
  channel_ = std::move(here);
  if (!become_subreaper())
    throw_fork_server_error("become a subreaper");
  std::fflush(nullptr); // children must not repeat buffered output
  auto parent = ::getpid();
  pid_ = ::fork();
  if (pid_ < 0)
    throw_fork_server_error("start a process");
  if (pid_ == 0) {
    channel_ = {};
    serve(there.get(), parent, what);
  }
}

fork_server::~fork_server() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

child_process fork_server::start(const std::filesystem::path& scenario_file,
                                 size_t threads, const launch_spec& spec,
                                 failure_detector detector) {
  auto [here, there] = make_socket_pair(SOCK_STREAM, "connect to a process");
  auto text = write_launch_spec(spec);
  auto files = files_of(spec);
  // The path travels as bytes, because a JSON string must be valid UTF-8.
  const auto& path = scenario_file.native();
  auto fork_request = nlohmann::json{
    {"threads", threads},
    {"scenario", std::vector<char>(path.begin(), path.end())},
    {"files", files}}.dump();
  files.insert(files.begin(), {text.get(), there.get()});
  pid_t child_pid = -1;
  if (files.size() > files_max || fork_request.size() > fork_request_bytes_max
      || !send_fds(channel_.get(), fork_request, files)
      || !receive_pid(channel_.get(), pid_, child_pid))
    throw error("cannot fork a node process");
  detector.expect_fast_start();
  return child_process{child_pid, here.release(), std::move(detector)};
}

} // namespace caps
