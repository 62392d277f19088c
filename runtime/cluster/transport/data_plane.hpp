#pragma once

#include "runtime/cluster/transport/route_messages.hpp"
#include "runtime/cluster/transport/wire_link.hpp"

#include <boost/asio/executor_work_guard.hpp>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace caps {

/// Routes messages between local actors and those in the run's other processes.
/// One I/O thread serves all links and never runs protocol or model code.
///
/// The head relays the bytes of sessions between node processes that have no
/// direct connection. It stops reading from a sender while the receiver's queue
/// is full. This cannot deadlock, because node processes always read, and the
/// head's own sends never block.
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
    /// Called on the I/O thread when a peer closes a link; may be empty. A node
    /// process ends its run if that peer is the head.
    std::function<void(size_t process)> closed;
    /// Called at the head when the direct route between two hosts is cut or
    /// restored.
    std::function<void(const std::string& text)> note;
    /// Index of the head; unset at the head.
    std::optional<size_t> head{};
    /// Called on a node process's I/O thread with the head's route messages.
    std::function<void(const caf::message& content)> route{};
    /// Called on the I/O thread, for each local receiver, while a slow transfer
    /// from `process` advances; may be empty.
    std::function<void(size_t process, node_id to, const caf::actor& receiver)>
      advanced{};
  };

  using stream_factory = std::function<std::unique_ptr<byte_stream>()>;

  data_plane(caf::actor_system& system, settings all);

  /// Stops the I/O thread and discards unsent messages.
  ~data_plane();

  data_plane(const data_plane&) = delete;
  data_plane& operator=(const data_plane&) = delete;

  /// Creates a proxy through which local actor `from` sends to actor `to` in
  /// `process`. It drops messages while there is no route. It sends on the
  /// sender's thread, so that an actor's messages to several actors of one
  /// process arrive in order, as they do locally.
  caf::actor make_proxy(node_id from, node_id to, size_t process);

  /// Registers the local receivers by address and starts receiving. Call once.
  void start(std::map<node_id, caf::actor> receivers);

  /// Closes the route to a process that was declared lost, even if it is still
  /// running. Thread-safe.
  void end(size_t process);

  /// Stops relaying for a lost process, and tells the node processes on other
  /// hosts to close their routes to it. Thread-safe.
  void announce(const peer_evicted& message);

  /// Replaces the route to a process with a new link. Thread-safe after
  /// `start`, and immediate on the I/O thread.
  void replace(size_t process, std::unique_ptr<byte_stream> stream);

  /// Replaces the route to a process on another host with a link that is made
  /// for the first message, on the sender's thread, or by `open`. `make_stream`
  /// must not change or use a route. Thread-safe after `start`.
  void open_on_demand(size_t process, stream_factory make_stream);

  /// Makes the link that `open_on_demand` has deferred, if any. Thread-safe.
  void open(size_t process);

  /// Returns a function that sends route messages to a process without
  /// blocking. It is thread-safe and may outlive this object.
  std::function<void(const caf::message&)> route_sender(size_t process) const;

  /// Receives connections to restarted processes from `socket`, as descriptors
  /// tagged with the process index (see `send_fd`). Takes ownership of the
  /// socket. Call once, after `start`.
  void take_streams_from(int socket);

  /// Whether the current link is still being established.
  bool is_opening(size_t process) const;

  /// Whether a slow transfer from `process` has advanced within `time`.
  /// Thread-safe.
  bool is_receiving(size_t process, std::chrono::nanoseconds time) const;

  /// Returns the cumulative traffic of all links. Thread-safe.
  link_report traffic() const;

  /// Returns a function that tells `link_meter::payload_bytes`. It is
  /// thread-safe and may outlive this object.
  std::function<uint64_t()> payload_counter() const {
    return [meter = meter_] { return meter->payload_bytes(); };
  }

  /// Runs handlers on the I/O thread.
  auto executor() { return io_.get_executor(); }

private:
  class route_table;
  class remote_proxy;

  /// What the head's I/O thread knows about a process.
  struct peer_state {
    /// The number of the current link to the process. A replaced link can still
    /// deliver messages, and this number tells them apart.
    uint64_t generation = 0;
    /// The authenticated other end of the current link; empty if it is local.
    std::string host;
    std::string address;
    /// Set while the process is running and has routes.
    std::optional<peer_started> started;
    /// Earlier incarnations have been declared lost, and get no routes.
    uint64_t incarnation_min = 0;
  };

  std::shared_ptr<wire_link> make_link(size_t process,
                                       std::unique_ptr<byte_stream> stream);
  void wait_for_streams();

  // The functions below handle a message from a link, and return the reason to
  // reject it.
  std::string receive(size_t process, uint64_t generation, node_id from,
                      node_id to, caf::message content);
  std::string route_at_head(size_t process, const caf::message& content);

  /// Relays bytes from one node process to another.
  void forward(size_t source, relayed_bytes message);
  /// Tells the user when two hosts lose or regain their direct connection.
  void note_route(size_t source, const route_report& report);
  /// Tells a new node process and the running ones how to reach each other.
  void introduce(peer_started message);
  void broadcast(const caf::message& content);

  caf::actor_system& system_;
  settings settings_;
  std::map<node_id, caf::actor> receivers_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type>
    work_guard_{io_.get_executor()};
  std::optional<boost::asio::posix::stream_descriptor> streams_;
  /// Shared with the proxies, which may outlive this object.
  std::shared_ptr<route_table> routes_;
  std::shared_ptr<link_meter> meter_ = std::make_shared<link_meter>();
  /// Serializes `make_link`, which a node process calls from any thread.
  std::mutex make_link_mutex_;
  std::vector<peer_state> peers_;
  /// The pool that the local links share.
  std::shared_ptr<slot_pool> slots_;
  std::vector<std::weak_ptr<wire_link>> links_;
  /// At the head: the (sender, receiver) pairs whose direct route is cut.
  std::set<std::pair<size_t, size_t>> cut_routes_;
  std::thread thread_;
};

} // namespace caps
