#pragma once

#include "runtime/cluster/transport/connection_slot.hpp"

#include <boost/asio/executor_work_guard.hpp>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/meta/type_name.hpp>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace caps {

/// Tells a worker that the head has declared a process lost. Sessions between
/// workers do not expire, so that the head's failure detector alone decides.
struct peer_evicted {
  uint32_t process = 0;
  /// Later incarnations are not affected.
  uint32_t incarnation = 0;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, peer_evicted& x) {
  return f(caf::meta::type_name("peer_evicted"), x.process, x.incarnation);
}

/// Routes messages between local actors and those in the run's other processes.
/// One I/O thread serves all links and never runs protocol or model code.
class data_plane {
public:
  struct settings {
    /// Streams by process index; null for this process and for disconnected
    /// ones.
    std::vector<std::unique_ptr<byte_stream>> streams;
    /// Link limits by process index.
    std::vector<wire_limits> limits;
    /// Called on the I/O thread for each incoming message. Returns the reason
    /// to reject it, or an empty string.
    std::function<std::string(size_t process, node_id from, node_id to,
                              const caf::message& content)>
      authorize;
    /// Called from any thread when a peer violates the wire protocol.
    std::function<void(size_t process, const std::string& text)> broken;
    /// Called on the I/O thread when a peer closes its link; may be empty.
    std::function<void(size_t process)> closed;
    /// Called once per edge when a receiver falls behind.
    std::function<void(const std::string& text)> note;
    /// Index of the head, which may send `peer_evicted`; unset at the head.
    std::optional<size_t> head{};
    /// The peers' incarnation numbers by process index; 0 if omitted.
    std::vector<uint32_t> incarnations{};
  };

  data_plane(caf::actor_system& system, settings all);

  /// Stops the I/O thread and discards unsent messages.
  ~data_plane();

  data_plane(const data_plane&) = delete;
  data_plane& operator=(const data_plane&) = delete;

  /// Creates a proxy through which local actor `from` sends to actor `to` in
  /// `process`.
  caf::actor make_proxy(node_id from, node_id to, size_t process);

  /// Registers the local receivers by address and starts receiving. Call once.
  void start(std::map<node_id, caf::actor> receivers);

  /// Closes the link to a process that was declared lost, even if it is still
  /// running. Thread-safe.
  void end(size_t process);

  /// Tells all workers to close their links to a lost process. Has no effect in
  /// a run on one host. Thread-safe.
  void announce(const peer_evicted& x);

  /// Replaces the link to a restarted process. Thread-safe after `start`.
  void replace(size_t process, std::unique_ptr<byte_stream> stream,
               uint32_t incarnation = 0);

  /// Receives connections to restarted processes from `socket`, as descriptors
  /// tagged with the process index (see `send_fd`). Takes ownership of the
  /// socket. Call once, after `start`.
  void take_streams_from(int socket);

  /// Whether the link is established.
  bool is_open(size_t process) const;

  /// Whether the current link is still being established.
  bool is_opening(size_t process) const;

  /// Waits until every link is open or closed, up to the given timeout.
  void wait_until_open(std::chrono::milliseconds patience);

  /// Returns the cumulative traffic of all links. Thread-safe.
  link_report traffic() const;

private:
  /// The state of the link to a process. `link` is a generation number, because
  /// a link may close after it has been replaced.
  struct link_status {
    enum class phase : uint8_t { none, opening, open, closed };
    phase now = phase::none;
    uint64_t link = 0;
  };

  std::shared_ptr<wire_link> make_link(size_t process,
                                       std::unique_ptr<byte_stream> stream);
  wire_events events_of(size_t process, uint64_t link);
  /// Updates the status; returns false if the link has been replaced.
  bool set(size_t process, const link_status& x);
  void wait_for_streams();
  void evict(const peer_evicted& x);

  caf::actor_system& system_;
  settings settings_;
  bool spans_hosts_ = false;
  std::map<node_id, caf::actor> receivers_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type>
    work_guard_{io_.get_executor()};
  std::optional<boost::asio::posix::stream_descriptor> streams_;
  std::vector<std::shared_ptr<connection_slot>> connection_slots_;
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  /// By process index; guarded by `mutex_`.
  std::vector<link_status> statuses_;
  /// Accessed only on the I/O thread while it runs.
  std::vector<std::weak_ptr<wire_link>> replaced_links_;
  std::thread thread_;
};

} // namespace caps
