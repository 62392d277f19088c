// Starts the node processes of one host and kills them on destruction. If the
// whole run is on this host, it also connects them with Unix sockets. A
// process's incarnation counts its restarts.

#include "runtime/cluster/control/process_launcher.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "runtime/os/fd_passing.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <utility>

#include <sys/socket.h>

namespace caps {

namespace {

constexpr auto socket_purpose = "connect processes";

} // namespace

failure_detector make_failure_detector(caf::timespan timeout) {
  return timeout.count() > 0 ? failure_detector{timeout} : failure_detector{};
}

unique_fd process_launcher::connect(const launch_spec& spec, uint32_t peer) {
  // At the start of a run, the lower index of each pair is launched first and
  // creates the sockets. The other end is kept until its process is launched.
  if (spec.incarnation == 0 && peer < spec.process)
    return std::move(reserved_[{spec.process, peer}]);
  auto pair = make_socket_pair(SOCK_STREAM, socket_purpose);
  if (spec.incarnation == 0) {
    reserved_[{peer, spec.process}] = std::move(pair.remote);
    return std::move(pair.local);
  }
  // After a restart the peer is already running, so send it its end.
  auto i = launched_.find(peer);
  auto sent
    = i != launched_.end()
      && send_fd(i->second.streams.get(), pair.remote.get(), spec.process);
  return sent ? std::move(pair.local) : unique_fd{};
}

child_process
process_launcher::start(const launch_request& request,
                        const std::filesystem::path& scenario_file) {
  auto detector = make_failure_detector(request.failure_timeout);
  // Prefer the fork server, which is faster. Once it fails, use exec instead.
  if (settings_.forkserver)
    try {
      return settings_.forkserver->start(scenario_file, request.threads,
                                         request.spec, detector);
    } catch (const fork_timeout_error&) {
      settings_.forkserver.reset();
      throw; // a second process must not share the sockets
    } catch (const error&) {
      settings_.forkserver.reset();
    }
  // The process inherits its specification, and the sockets named in it.
  auto spec_file = write_launch_spec(request.spec);
  auto files = files_of(request.spec);
  files.push_back(spec_file.get());
  return child_process{{"caps_runtime", "--scenario", scenario_file.string(),
                        "--processes",
                        std::to_string(request.spec.placement.processes()),
                        "--threads", std::to_string(request.threads), "--join",
                        std::to_string(spec_file.get())},
                       files,
                       std::move(detector)};
}

void process_launcher::launch(launch_request request,
                              const std::filesystem::path& scenario_file) {
  auto& spec = request.spec;
  launched_.erase(spec.process);
  // The process inherits one socket per process index, with the head's last.
  // Only a run on one host has sockets between node processes. Across hosts,
  // the processes dial each other.
  std::vector<unique_fd> sockets(spec.placement.processes());
  unix_socket_pair streams;
  if (!spec.network) {
    for (uint32_t peer = 0; peer < sockets.size(); ++peer)
      if (peer != spec.process)
        sockets[peer] = connect(spec, peer);
    // Over this socket, the process later receives its connections to restarted
    // peers. SOCK_SEQPACKET keeps each descriptor in a message of its own.
    streams = make_socket_pair(SOCK_SEQPACKET, socket_purpose);
  }
  auto head = settings_.attach ? make_socket_pair(SOCK_STREAM, socket_purpose)
                               : unix_socket_pair{};
  sockets.push_back(std::move(head.remote));
  spec.streams = streams.remote.get();
  spec.sockets.clear();
  for (const auto& socket : sockets)
    spec.sockets.push_back(socket.get());
  launched_.emplace(
    spec.process,
    launched_process{start(request, scenario_file), spec.incarnation,
                     std::move(streams.local),
                     scenario_file.parent_path() / exit_reason_file});
  if (head.local)
    settings_.attach(spec.process,
                     std::make_unique<plain_stream>(head.local.release()));
}

void process_launcher::kill(uint32_t process) {
  if (auto i = launched_.find(process); i != launched_.end())
    i->second.child.finish({});
}

void process_launcher::kill_all(std::chrono::milliseconds grace) {
  for (auto& [process, entry] : launched_)
    entry.child.finish(grace);
}

std::vector<process_exited> process_launcher::take_exited() {
  std::vector<process_exited> result;
  for (auto& [process, entry] : launched_) {
    auto reason = entry.child.loss();
    if (!reason)
      continue;
    if (auto text = text_of_file(entry.exit_reason); !text.empty())
      *reason += ": " + text;
    std::error_code ignored;
    remove(entry.exit_reason, ignored);
    result.push_back({process, entry.incarnation, entry.child.pid(), *reason,
                      entry.child.failed(), entry.child.silent_for()});
  }
  for (const auto& exited : result)
    launched_.erase(exited.process);
  return result;
}

} // namespace caps
