#pragma once

#include "messages/message_limits.hpp"
#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/clock_offset_estimator.hpp"
#include "runtime/cluster/transport/link_meter.hpp"
#include "runtime/cluster/transport/receive_pool.hpp"
#include "runtime/cluster/transport/wire_frame.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <caf/actor_system.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace caps {

/// The size limits of a link, identical at both ends.
struct wire_limits {
  /// An upper bound on the bytes of the model's parameter or buffer vector.
  size_t vector_bytes = 0;
  /// The shared-memory slots that the receiver may hold; none between hosts.
  slot_shape slots;
  /// Capacity of the send queue, in bytes.
  size_t waiting_bytes = 0;
  /// Number of nodes in the run, which bounds the deduplication cache.
  node_id nodes = 0;
  /// Limit on all payloads of one message together.
  size_t message_bytes = message_payload_bytes_max(vector_bytes);
  /// A message that is still arriving this long after it was sent is slow.
  std::chrono::nanoseconds progress_interval = std::chrono::seconds{1};

  bool has_node(node_id id) const noexcept {
    return id > no_node && id < nodes;
  }
};

/// The callbacks of a link, invoked on its I/O thread unless noted.
struct wire_events {
  /// Delivers a message. Returning a nonempty, one-line error closes the link.
  std::function<std::string(node_id from, node_id to, caf::message content)>
    arrived;
  /// Reports a protocol violation by the peer in one line; the link is then
  /// closed.
  std::function<void(const std::string& why)> broken;
  /// Called when the link has closed; may be empty. The data plane passes this
  /// on to its own `closed` callback.
  std::function<void()> closed;
  /// Called while bytes of a slow message arrive, at most once per
  /// `progress_interval`; may be empty. All later messages wait behind it.
  std::function<void()> advanced{};
};

/// A message connection between two processes: a byte stream plus, within one
/// host, shared-memory slots in each direction. Messages from one thread arrive
/// in order. A process's `data_plane` has one link per other process. A payload
/// that is sent repeatedly stays in the receiver's cache, so that later
/// messages only refer to it.
///
/// Node addresses start at 0; other actors have addresses below `no_node`.
class wire_link : public std::enable_shared_from_this<wire_link> {
public:
  /// @param slots the pool to send from; null to give the link its own
  wire_link(boost::asio::io_context& io, std::unique_ptr<byte_stream> stream,
            caf::actor_system& system, const wire_limits& limits,
            wire_events events,
            std::shared_ptr<link_meter> meter = std::make_shared<link_meter>(),
            std::shared_ptr<slot_pool> slots = nullptr);
  ~wire_link();

  wire_link(const wire_link&) = delete;
  wire_link& operator=(const wire_link&) = delete;

  /// Passes the shared-memory descriptors to the peer and starts receiving.
  void start();

  /// Sends or queues a message. If the queue is full and `may_block` is set,
  /// waits until there is space or the link closes, except on the I/O thread.
  /// Thread-safe.
  /// @returns false if the link is closed
  bool send(node_id from, node_id to, const caf::message& content,
            bool may_block = true);

  /// Sends a route message over `next`, which must share the I/O thread. This
  /// link then reads nothing while that link's queue is full.
  /// Call only from `wire_events::arrived`.
  void forward(const std::shared_ptr<wire_link>& next,
               const caf::message& content);

  /// Whether the link is still being established. Thread-safe.
  bool is_opening() const noexcept { return opening_; }

  /// Returns the time since bytes of a slow message last arrived. Thread-safe.
  std::chrono::nanoseconds time_since_progress() const noexcept {
    return std::chrono::nanoseconds{wire_time() - advanced_at_};
  }

  /// Closes the link as if the peer had disconnected. Thread-safe.
  void end();

  /// Stops all I/O. Call after the I/O thread has exited, since links may
  /// outlive it.
  void stop();

private:
  struct queued_frame {
    node_id from;
    node_id to;
    wire_frame frame;
    /// Whether transmission has started.
    bool begun = false;
  };

  // -- sending (guarded by mutex_) --------------------------------------------

  void send_probe(const wire_probe& probe, int64_t now);
  void push(node_id from, node_id to, wire_frame frame);
  bool has_room(size_t bytes) const;
  /// Whether data is waiting for the stream to become writable.
  bool has_more() const;
  /// Prepares a frame for its transmission.
  void begin(queued_frame& frame);
  /// Writes as much as the stream accepts.
  void write();
  /// Stops sending and discards the queue.
  void give_up();
  void wait_to_write();

  // -- receiving (I/O thread only) --------------------------------------------

  /// A step of the receive state machine, called when the expected bytes have
  /// arrived. Sets up the next read, or returns false to stop reading.
  using step = bool (wire_link::*)();

  void expect_bytes(void* data, size_t bytes, step next);
  void read_handshake();
  void open();
  void read();
  void wait_to_read();
  /// Whether the current frame carries data and is slow.
  bool is_frame_slow() const;
  void report_progress();
  bool read_frame_header();
  /// Whether `downstream_` has no room for further messages.
  bool is_throttled() const;
  bool on_header();
  bool on_body();
  bool expect_inline_payload(const wire_entry& entry);
  bool on_payloads();
  bool on_probe();
  bool fail(const std::string& reason);
  void close();

  /// Sends a clock probe and schedules the next one.
  void probe_peer_clock();
  /// When the current frame was sent, on this host's clock, if that is known.
  std::optional<int64_t> send_time() const;

  boost::asio::io_context& io_;
  std::optional<boost::asio::posix::stream_descriptor> socket_;
  std::optional<boost::asio::steady_timer> probe_timer_;
  std::optional<boost::asio::steady_timer> throttle_timer_;
  std::unique_ptr<byte_stream> stream_;
  caf::actor_system& system_;
  wire_limits limits_;
  wire_events events_;
  std::shared_ptr<slot_writer> writer_;
  std::shared_ptr<slot_reader> reader_;
  std::shared_ptr<receive_pool> pool_ = std::make_shared<receive_pool>();

  std::mutex mutex_;
  std::condition_variable emptied_;
  std::list<queued_frame> queue_;
  size_t queued_bytes_ = 0;
  bool writing_ = false;
  bool closed_ = false;
  std::vector<iovec> parts_;
  dedup_cache dedup_{dedup_budget{limits_.vector_bytes}};
  std::shared_ptr<link_meter> meter_;

  std::atomic<bool> opening_{true};
  /// The link that the latest message was forwarded to.
  std::weak_ptr<wire_link> downstream_;
  /// The buffers to fill, the first that is not full, and the step to call
  /// then.
  std::vector<iovec> wanted_;
  size_t next_buffer_ = 0;
  step next_ = nullptr;
  wire_header head_;
  /// When `head_` arrived, and when `wire_events::advanced` was last due.
  int64_t head_arrived_at_ = 0;
  std::atomic<int64_t> advanced_at_{0};
  /// `byte_stream::withheld_bytes` at the last clock probe.
  size_t withheld_bytes_ = 0;
  wire_probe probe_;
  /// The offset of the peer's clock, for measuring the latency of messages.
  clock_offset_estimator clock_;
  int64_t probe_sent_at_ = 0;
  /// The current frame's serialized message, followed by its payload entries.
  std::vector<char> text_;
  std::vector<payload_segment> payloads_;
  /// The receiver's side of the `dedup_cache`.
  std::map<dedup_key, payload_segment> kept_;
  dedup_budget kept_budget_{limits_.vector_bytes};
};

} // namespace caps
