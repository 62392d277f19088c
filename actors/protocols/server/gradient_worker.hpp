#pragma once

#include "actors/protocols/base/adaptive_timeout.hpp"
#include "actors/protocols/base/deadline.hpp"
#include "actors/protocols/server/parameter_server_options.hpp"
#include "messages/compressed.hpp"

#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace caps {

/// A non-blocking push to one server that awaits its reply.
struct pending_push {
  gradient_ready batch_summary;
  at::Tensor values;
  node_context::duration since{0};
  /// Time of the latest transmission.
  node_context::duration sent{0};
};

/// Worker side of all parameter server protocols:
///
///   pull ──parameters of all servers──> compute ──gradient_ready──> push the
///                 ^                                                 gradient
///                 └─────────────────────────────────────────────────────┘
///
/// A request without a reply is resent after `communication.timeout`; servers
/// detect duplicates. Adaptive timeouts start shorter and double up to that
/// limit. After `communication.max_missed` + 2 full timeouts, the run fails
/// with an error that names the server. (One timeout is inconclusive, because
/// the server may itself wait that long for other workers.) Requests to a
/// server that is unreachable in the current view are deferred until it is
/// reachable.
class gradient_worker : public protocol {
public:
  gradient_worker(node_context& context,
                  const parameter_server_options& options);

  caf::behavior behavior() override;
  std::vector<waiting> waits() const override;
  std::vector<metric_value> metrics() override;

  bool neighbors_changed(const edge_changes& x) override;

  /// Overrides must call this implementation first.
  bool visit_state(state_visitor& visitor) override;

protected:
  node_context& context() noexcept { return context_; }

  // -- subclass hooks ---------------------------------------------------------

  /// Called for each computed gradient. Returns the batch metrics to push along
  /// with the node's gradient buffer, or `nullopt` to skip the push, in which
  /// case the subclass must continue training.
  virtual std::optional<gradient_ready>
  process_gradient(const gradient_ready& x) {
    return x;
  }

  /// Called after the node's parameters were replaced with the servers'.
  virtual void on_weights_pulled() {}

  /// Called when server `index` replies.
  virtual void on_reply(size_t index);

  /// Whether the servers have signaled the end of training.
  virtual bool is_over() const;

  /// Learning rate that the servers apply to pushed values.
  virtual double server_learning_rate() {
    return context_.optimizer().learning_rate();
  }

  // -- non-blocking pushes ----------------------------------------------------

  /// Pushes `values` to server `index` without blocking. `on_reply` is called
  /// when the reply arrives.
  void push_async(size_t index, const gradient_ready& batch_summary,
                  at::Tensor values);

  /// Whether server `index` has replied to all requests.
  bool answered(size_t index) const { return servers_[index].answered; }

  /// Latest parameter shard of server `index`, and its version.
  const at::Tensor& newest(size_t index) const {
    return servers_[index].weights;
  }
  uint64_t version(size_t index) const { return *servers_[index].version; }

  /// Starts the next gradient computation unless training is complete.
  /// @param updated whether to count a completed step first
  void next_step(bool updated);

  /// Total number of workers.
  int64_t workers() const {
    return context_.nodes() - std::ssize(context_.servers());
  }

  /// Adds to the `waiting_seconds` metric.
  void add_wait_time(node_context::duration x) { wait_time_ += x; }

private:
  /// A server and its latest parameter shard.
  struct server_state {
    node_id server = no_node;
    element_range part;
    std::optional<uint64_t> version;
    at::Tensor weights;
    bool answered = false;
    adaptive_timeout reply_timeout;
    /// Null without compression.
    std::unique_ptr<stream_compressor> compression{};
    /// Compressed gradient of the pending push.
    compressed_payload compressed{};
    std::optional<pending_push> async_push{};
  };

  std::unique_ptr<stream_compressor> compressor_for(const element_range& part);
  /// Sends the last received shard back to a server that restarted without
  /// state.
  void send_recovery_state(node_id server);
  void send_requests();
  void start_waiting();
  void stop_waiting();
  void rearm_deadline();
  /// Handles a server's reply. `weights` decodes the shard and returns an
  /// undefined tensor if it is unusable.
  void
  handle_reply(const message_stamp& stamp,
               const std::function<at::Tensor(const server_state&)>& weights);
  at::Tensor apply_partial_update(const server_state& from,
                                  const partial_parameters& x);
  void handle_gradient(const gradient_ready& x);
  at::Tensor values_for(const server_state& to);
  void send_request(const server_state& from);
  void compress(server_state& to);
  template <class Gradient>
  void push(const server_state& to, Gradient content);
  void proceed();
  void assemble();
  void retry_request();
  node_context::duration wait_timeout() const;
  bool is_reachable(node_id server) const;

  node_context& context_;
  compressor_choice compression_;
  /// Whether all workers share one step budget.
  bool shared_steps_;
  deadline deadline_;
  std::vector<server_state> servers_;
  /// Batch metrics of the pending push; unset during the initial pull.
  std::optional<gradient_ready> pushed_;
  /// The next gradient belongs to this step at least.
  int64_t skip_to_ = 0;
  bool waiting_ = false;
  /// Start time and timeout count of the current wait.
  node_context::duration since_{0};
  int64_t timeouts_ = 0;
  node_context::duration wait_time_{0};
};

void visit_value(state_visitor& visitor, std::string_view name,
                 gradient_ready& x);

void visit_value(state_visitor& visitor, std::string_view name,
                 pending_push& x);

} // namespace caps
