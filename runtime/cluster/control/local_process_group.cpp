#include "runtime/cluster/control/local_process_group.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/control/file_state_store.hpp"
#include "runtime/cluster/control/local_member.hpp"
#include "runtime/cluster/control/socket_mesh.hpp"
#include "runtime/cluster/transport/fd_passing.hpp"
#include "runtime/os/unique_fd.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <sys/socket.h>
#include <unistd.h>

namespace caps {

namespace {

struct socket_pair {
  unique_fd here;
  unique_fd there;
};

socket_pair make_socket_pair(int type) {
  int ends[2];
  if (::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) != 0)
    throw error(
      fmt::format("cannot connect processes: {}", std::strerror(errno)));
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

/// Starts and restarts local worker processes.
class local_launcher {
public:
  explicit local_launcher(local_group_settings settings)
    : settings_(std::move(settings)), stream_sockets_(count()),
      incarnations_(count()) {}

  /// Deletes the node state files left by killed processes.
  ~local_launcher() {
    if (!settings_.restartable)
      return;
    file_state_store left{order_of(0, {}).states};
    for (size_t i = 0; i < settings_.where.processes_of_nodes().size(); ++i)
      static_cast<void>(left.find(static_cast<node_id>(i)));
  }

  local_launcher(const local_launcher&) = delete;
  local_launcher& operator=(const local_launcher&) = delete;

  process_group start() {
    process_group result;
    result.where = settings_.where;
    // The mesh includes the head.
    socket_mesh mesh{count() + 1};
    for (size_t i = 0; i < count(); ++i) {
      result.members.push_back(start_one(i, mesh.of(i)));
      mesh.close(i);
    }
    for (size_t i = 0; i < count(); ++i)
      result.streams.push_back(
        std::make_unique<plain_stream>(mesh.take(count(), i)));
    return result;
  }

  /// Restarts a process and sends each peer its end of a new connection. Lost
  /// peers get theirs when they are restarted.
  void restart_process(process_group& all, size_t process) {
    std::vector<unique_fd> ends;
    for (size_t i = 0; i < count(); ++i) {
      auto pair = i == process ? socket_pair{} : make_socket_pair(SOCK_STREAM);
      auto sent = i != process
                  && send_fd(stream_sockets_[i].get(), pair.here.get(),
                             static_cast<uint32_t>(process));
      ends.push_back(sent ? std::move(pair.there) : unique_fd{});
    }
    auto head = make_socket_pair(SOCK_STREAM);
    ends.push_back(std::move(head.there));
    std::vector<int> sockets;
    for (const auto& x : ends)
      sockets.push_back(x.get());
    ++incarnations_[process];
    all.members[process] = start_one(process, std::move(sockets));
    arrivals_.push_back(
      {process, std::make_unique<plain_stream>(head.here.release())});
  }

  std::optional<process_group::arrival> next_arrival() {
    if (arrivals_.empty())
      return std::nullopt;
    auto result = std::move(arrivals_.front());
    arrivals_.pop_front();
    return result;
  }

private:
  size_t count() const noexcept { return settings_.where.processes(); }

  static std::string name_of(size_t process) {
    return fmt::format("process {}", process);
  }

  launch_spec order_of(size_t process, std::vector<int> sockets) const {
    launch_spec result{static_cast<uint32_t>(process), settings_.where,
                       std::move(sockets)};
    if (settings_.parts) {
      result.part = settings_.parts.file(process);
      result.run = settings_.parts.run;
    }
    result.states = state_file_prefix(settings_.scenario_file.parent_path());
    result.resume_time = settings_.resume_time;
    return result;
  }

  /// Uses the fork server if possible, and `exec` otherwise.
  child_process start_process(const launch_spec& order, size_t threads) {
    if (settings_.forkserver)
      try {
        return settings_.forkserver->start(settings_.scenario_file, threads,
                                           order, settings_.detector);
      } catch (const error&) {
        settings_.forkserver.reset();
      }
    return spawn_worker_process(settings_.scenario_file, threads, order,
                                settings_.detector);
  }

  std::unique_ptr<group_member> start_one(size_t process,
                                          std::vector<int> sockets) {
    auto order = order_of(process, std::move(sockets));
    order.incarnation = incarnations_[process];
    socket_pair streams;
    if (settings_.restartable) {
      // Each passed descriptor is a separate message.
      streams = make_socket_pair(SOCK_SEQPACKET);
      order.streams = streams.there.get();
    }
    auto child = start_process(order, settings_.threads);
    stream_sockets_[process] = std::move(streams.here);
    return std::make_unique<local_member>(name_of(process), std::move(child));
  }

  local_group_settings settings_;
  /// By process index; the other end is `launch_spec::streams`.
  std::vector<unique_fd> stream_sockets_;
  std::vector<uint32_t> incarnations_;
  std::deque<process_group::arrival> arrivals_;
};

} // namespace

process_group start_local_group(local_group_settings settings) {
  auto restartable = settings.restartable;
  auto starter = std::make_shared<local_launcher>(std::move(settings));
  auto result = starter->start();
  if (restartable) {
    result.restart_member = [starter](process_group& all, size_t process) {
      starter->restart_process(all, process);
      return true;
    };
    result.next_arrival = [starter] { return starter->next_arrival(); };
  }
  return result;
}

size_t local_group_descriptor_count(size_t processes) {
  // Heartbeats, shared memory, reconnection sockets and the socket mesh.
  return 6 * processes + socket_mesh::descriptor_count(processes + 1);
}

} // namespace caps
