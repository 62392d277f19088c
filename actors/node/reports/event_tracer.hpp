#pragma once

#include "actors/node/node_topology.hpp"
#include "actors/node/reports/message_digest.hpp"
#include "actors/observation/event_sink.hpp"
#include "models/io/safetensors.hpp"
#include "models/tensor/flat_buffer.hpp"

#include <caf/fwd.hpp>
#include <caf/message.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

class state_visitor;

/// Reports a node's events to an `event_sink`, such as the recorder. An event
/// is the handling of one message, timer or completed computation.
///
/// The node calls `begin` and `end` around each event. In between, the tracer
/// collects the messages sent and the digests of the gradient and parameters,
/// which a replay compares. Without a sink, it tracks only the event time.
///
/// Hashing a vector on a GPU would make each event wait for that GPU. There,
/// each gradient's loss and norm stand for the vectors that have led to it, and
/// only the final parameters are hashed.
class event_tracer {
public:
  using duration = std::chrono::nanoseconds;

  /// @param sink null disables tracing; must outlive this object
  /// @param device where the run keeps its vectors
  event_tracer(event_sink* sink, node_id id, node_role role, c10::Device device)
    : sink_(sink), id_(id), role_(role), digest_(device.is_cpu()) {}

  /// Begins an event at clock time `now`, after `step` updates.
  /// @param content the neighbor's message; empty for other events
  void begin(const event_origin& origin, const caf::message& content,
             duration now, int64_t step, const flat_buffer& weights) {
    time_ = now;
    if (sink_ != nullptr)
      begin_traced(origin, content, step, weights);
  }

  /// Ends the current event.
  /// @param origin, content as passed to `begin`
  /// @param step updates made at the node so far
  /// @param replaced whether the event changed `weights`
  void end(const event_origin& origin, const caf::message& content,
           int64_t step, const flat_buffer& weights, bool replaced) {
    if (event_)
      end_traced(origin, content, step, weights, replaced);
  }

  /// Whether the current event is traced.
  bool is_traced() const noexcept { return event_.has_value(); }

  /// The number of the current event; 0 if it is not traced.
  int64_t sequence() const noexcept {
    return event_ ? event_->ticket.sequence : 0;
  }

  /// Returns the number of the run snapshot for which the node must save its
  /// state before handling the event; 0 for none.
  int64_t pending_snapshot() const noexcept {
    return event_ && event_->ticket.states > last_snapshot_
             ? event_->ticket.states
             : 0;
  }

  /// Whether the node has yet to be saved for run snapshot `number`.
  bool lacks_snapshot(int64_t number) const noexcept {
    return sink_ != nullptr && number > last_snapshot_;
  }

  /// Forwards to `event_sink::save_node`.
  void save_node(saved_node saved) {
    last_snapshot_ = saved.number;
    sink_->save_node(std::move(saved));
  }

  /// Forwards to `event_sink::latest_snapshot`.
  int64_t latest_snapshot() const {
    return sink_ != nullptr ? sink_->latest_snapshot() : 0;
  }

  /// Forwards to `event_sink::has_remote_nodes`.
  bool has_remote_nodes() const {
    return sink_ != nullptr && sink_->has_remote_nodes();
  }

  /// Forwards to `event_sink::discard`.
  void discard(const observed_message& message) {
    if (sink_ != nullptr)
      sink_->discard(id_, message);
  }

  /// Clock time of the current event; constant until the next event.
  duration time() const noexcept { return time_; }

  /// Forwards to `event_sink::snapshots`.
  std::optional<snapshot_frequency> snapshots() const;

  // -- annotations of a traced event ------------------------------------------

  /// Records a locally computed gradient. Without a loss, as under [privacy],
  /// it records only the digest.
  /// @param may_be_sent whether a message of this event may carry `values`,
  ///   whose digest is then cached
  void add_gradient(std::optional<double> loss, const at::Tensor& values,
                    bool may_be_sent);

  /// Records a gradient on a GPU, whose job has measured its norm. A hash of
  /// the arguments replaces its digest.
  void add_gradient_norm(int64_t step, std::optional<double> loss, double norm);

  /// Records a local step whose tensors may have stayed in the Python executor
  /// (see `local_trainer`). Those cannot be hashed here, so a hash of the
  /// arguments replaces the digests of both gradient and weights.
  /// @param norm the gradient's norm; ignored without a loss
  void add_inner_step(int64_t step, std::optional<double> loss, double norm);

  /// Records the result of a protocol's function.
  void add_function(std::optional<double> loss, double norm,
                    const std::vector<named_tensor>& values);

  /// Whether `add_final_weights` is needed, because `end` does not hash them.
  bool needs_final_weights() const noexcept {
    return event_ && !digest_.hashes_tensors();
  }

  void add_final_weights(const at::Tensor& weights);

  /// Records the loss of a received gradient.
  void add_loss(double loss) { event_->loss = loss; }

  /// Attaches the node's model to the event. The buffers are added to
  /// `snapshot` now, and the parameters when the event ends.
  void attach_snapshot(parameter_snapshot snapshot, const flat_buffer& buffers);

  /// Records a line of the log, or the node's error if `failure` is set.
  void note(bool failure, const std::string& text);

  // -- messages, computations and timers caused by an event -------------------

  /// Starts the digest of the next message; null if the event is not traced.
  message_digest* begin_digest() {
    if (!event_)
      return nullptr;
    digest_.begin();
    return &digest_;
  }

  /// Counts a new computation and, if tracing, sets `answer` to the origin of
  /// its completion event.
  void begin_computation(int64_t step, event_origin& answer);

  /// Wraps an outgoing message in an `observed_message`, which names the
  /// current event as its cause. Does nothing if the event is not traced.
  /// @returns true if the sink delivers the message; otherwise the caller must
  ///   send `content`
  bool pass(node_id to, const message_stamp& stamp, bool versioned,
            size_t bytes, caf::message& content);

  /// Like `pass`, for a new timer.
  bool trace_timer(int64_t step, duration delay, caf::message& content);

  /// Saves or restores the event time and counters.
  void visit_state(state_visitor& visitor);

private:
  /// Data collected for the current event.
  struct open_event {
    explicit open_event(const event_ticket& issued) : ticket(issued) {}

    event_ticket ticket;
    std::optional<int64_t> staleness;
    std::optional<double> loss;
    std::optional<double> norm;
    std::optional<uint64_t> digest;
    std::optional<uint64_t> state;
    std::optional<parameter_snapshot> snapshot;
  };

  /// The digest of a version of the weights, and the event that computed it.
  struct hashed_weights {
    int64_t event;
    uint64_t version;
    uint64_t digest;
  };

  void begin_traced(const event_origin& origin, const caf::message& content,
                    int64_t step, const flat_buffer& weights);
  void end_traced(const event_origin& origin, const caf::message& content,
                  int64_t step, const flat_buffer& weights, bool replaced);
  bool pass(node_id to, observed_message&& msg, caf::message& content,
            duration delay);
  std::optional<int64_t> staleness_of(const event_origin& origin,
                                      int64_t step) const;
  event_origin local_origin(std::string_view kind, int64_t step,
                            uint64_t number) const;

  event_sink* sink_;
  node_id id_;
  node_role role_;
  duration time_{0};
  /// Number of computations and timers started so far.
  uint64_t computations_ = 0;
  uint64_t timers_ = 0;
  /// The last run snapshot for which the node saved its state.
  int64_t last_snapshot_ = 0;
  std::optional<open_event> event_;
  /// Messages and tensors hashed during the event. Holding them keeps the
  /// addresses in the digest cache valid.
  std::vector<caf::message> sent_;
  std::vector<at::Tensor> seen_;
  message_digest digest_;
  std::optional<hashed_weights> hashed_;
};

} // namespace caps
