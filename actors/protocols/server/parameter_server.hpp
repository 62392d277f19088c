#pragma once

#include "actors/protocols/base/partner.hpp"
#include "actors/protocols/server/parameter_server_options.hpp"
#include "messages/compressed.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Base class for the server side of parameter server protocols. It tracks each
/// worker's liveness and outstanding gradient. A worker whose gradient takes
/// longer than `communication.timeout` is marked lost, and training continues
/// while at least `min_workers` remain. A lost worker rejoins with its next
/// message.
///
/// In asynchronous protocols, a worker that was outside the view skips to the
/// step of the slowest other worker. Otherwise it would train alone at the end,
/// which biases the model toward its shard.
///
/// A server that restarts without state requests the parameters it last sent to
/// each worker and resumes from the newest version. Its optimizer state is
/// lost. Messages that arrive during recovery are deferred.
///
/// Sent parameters are shared by reference and never modified, so a pull always
/// returns one consistent version. With several servers this holds per shard;
/// under asynchronous updates, shards may differ in version.
class parameter_server : public protocol {
public:
  caf::behavior behavior() override;
  std::vector<waiting> waits() const override;
  std::vector<metric_value> metrics() override;
  bool neighbors_changed(const edge_changes& x) override;

  /// Visits the common server state. Overrides must call this implementation
  /// first.
  bool visit_state(state_visitor& visitor) override;

protected:
  struct client {
    explicit client(node_id worker) : from(worker) {}

    /// The step at which the worker continues after its next reply.
    int64_t next_step() const { return std::max(newest_step + 1, skip_to); }

    partner from;
    /// The worker timed out or left.
    bool lost = false;
    /// The worker has been outside the view since its last message.
    bool away = false;
    /// The step to which it last had to skip, and all steps skipped so far.
    int64_t skip_to = 0;
    int64_t skipped = 0;
    /// The worker's final gradient was processed.
    bool done = false;
    /// Set while the server waits for a gradient from this worker.
    std::optional<node_context::duration> awaited_since;
    /// Step of the worker's latest gradient.
    int64_t newest_step = -1;
    /// Local steps covered by that gradient.
    int64_t steps = 1;
    /// Parameter version that it was computed on.
    std::optional<uint64_t> newest_version{};
    at::Tensor buffers;
    /// EF21 accumulator: the sum of the received gradient deltas.
    at::Tensor sum{};
    /// Null if pulls are uncompressed.
    std::unique_ptr<stream_compressor> compression{};
    /// Version last sent to the worker.
    std::optional<uint64_t> sent{};
  };

  parameter_server(node_context& context,
                   const parameter_server_options& options);

  node_context& context() noexcept { return context_; }
  std::vector<client>& clients() noexcept { return clients_; }
  const std::vector<client>& clients() const noexcept { return clients_; }

  /// Sends the latest parameters to a worker and, unless it is done, starts
  /// waiting for its next gradient.
  /// @param uncompressed bypass compression, because an earlier reply may have
  ///   been dropped
  void send_parameters(client& to, bool uncompressed = false);

  /// Steps per worker in an asynchronous run; an upper bound if the step budget
  /// is shared.
  int64_t steps_per_worker() const {
    return shared_steps_
             ? context_.steps_total()
             : context_.steps_total() / static_cast<int64_t>(clients_.size());
  }

  /// Returns an immutable tensor with the parameters that the worker holds
  /// after a reply. With `compress_pulls`, they may lag behind the server's.
  at::Tensor weights_seen_by(const client& x);

  /// Unnormalized aggregation weights, in the order of `clients`.
  std::vector<int64_t> client_aggregation_weights() const {
    return aggregation_weights(context_, weighting_);
  }

  const aggregation_rule& aggregation() const noexcept { return aggregation_; }

  /// Scales an individually applied gradient by (sender's weight / mean weight
  /// of the live workers). Scaling the learning rate instead would also scale
  /// the other workers' contributions to the momentum.
  /// @pre `from` is not lost
  at::Tensor weighted(const client& from, const at::Tensor& gradient) const;

  /// Applies `gradient` at `rate_factor` times the learning rate. Returns false
  /// if this was the final update; all workers have then been notified.
  /// @param steps number of steps by which the version advances
  [[nodiscard]] bool update(const at::Tensor& gradient, double rate_factor = 1,
                            int64_t steps = 1);

  /// Ends training early and notifies the workers.
  void finish();

  /// Ends training if all workers are done or lost, and at least one is done.
  void finish_if_workers_done();

  // -- subclass hooks ---------------------------------------------------------

  /// Handles a new gradient from a worker.
  virtual void on_gradient_from(client& from, const gradient& x,
                                at::Tensor values) = 0;

  /// Called after parameters were sent to a worker.
  virtual void answered(client&) {}

  /// Called when training continues without a worker.
  virtual void on_worker_lost(client&) {}

  /// The optimizer that `update` uses; defaults to the scenario's.
  virtual caps::optimizer& server_optimizer() { return context_.optimizer(); }

private:
  void start(bool is_restart);
  void handle_recovery_reply(const parameters& x);
  void complete_recovery_from(node_id worker);
  client* find(node_id worker);
  client* accept_sender(const message_stamp& stamp);
  /// Lets a worker that was away skip from step `next` to the others' step.
  void skip_missed_steps(client& x, int64_t next);
  template <class Message>
  void receive_or_defer(const Message& x);
  void receive(const pull& x);
  void receive(const gradient& x);
  void receive(const compressed_gradient& x);
  void receive(const gradient& x, const std::function<at::Tensor()>& values);
  at::Tensor decompressed(const compressed_gradient& x);
  void check_worker_timeouts();
  void handle_worker_loss(client& x, const std::string& reason,
                          error_code code);
  void exclude_worker(client& x, const std::string& reason);
  void broadcast_finished();

  node_context& context_;
  bool sums_gradients_;
  bool shared_steps_;
  /// Whether this server tells returning workers where to continue.
  bool skips_missed_steps_;
  int64_t min_workers_;
  std::string weighting_;
  aggregation_rule aggregation_;
  bool finished_ = false;
  std::vector<client> clients_;
  /// Kept for the `gradient_norm` metric.
  at::Tensor last_gradient_;
  /// Workers whose recovery reply is outstanding, and the messages deferred
  /// until recovery completes.
  std::set<node_id> recovery_pending_;
  std::vector<std::function<void()>> deferred_;
};

} // namespace caps
