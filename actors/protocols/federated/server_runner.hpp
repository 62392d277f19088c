#pragma once

#include "actors/protocols/base/deadline.hpp"
#include "actors/protocols/federated/client_pool.hpp"
#include "actors/protocols/federated/federated_algorithm.hpp"
#include "messages/generic_message.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace caps {

/// Runs a `federated_algorithm` on the server, whose step is the round.
///
/// A synchronous round ends when every sampled client has uploaded or is lost,
/// or at the deadline. If no client is left, the round samples again. An
/// asynchronous algorithm keeps a fixed number of clients training instead.
///
/// Clients keep no copy of an upload. If a poll shows that a broadcast or an
/// upload was dropped, the client repeats the round under a new assignment.
class server_runner final : public protocol, private federated_server {
public:
  /// @param algorithm must outlive this object
  server_runner(node_context& node, const federated_algorithm& algorithm);

  caf::behavior behavior() override;
  std::vector<waiting> waits() const override { return pool_.waits(); }
  std::vector<metric_value> metrics() override;
  bool neighbors_changed(const edge_changes& x) override;
  void visit_retained_state(state_visitor& visitor) override;
  bool visit_state(state_visitor& visitor) override;

private:
  /// An upload that waits for aggregation.
  struct buffered_upload {
    client_upload upload{};
    at::Tensor buffers{};
  };

  caps::optimizer& optimizer() const override { return *optimizer_; }

  void start(bool rejoins);
  void take(const generic_message& x);
  void take_upload(const generic_message& x);
  void tick();
  /// Aggregates if the round is complete, and samples clients if any are due.
  void proceed();
  bool is_round_complete() const;
  void send_broadcast(const std::vector<node_id>& clients);
  void aggregate();
  /// Moves the buffered uploads to `uploads_` and returns their model buffers.
  std::vector<at::Tensor> take_buffered();
  void require_optimizer_use() const;
  /// Visits what both kinds of state have.
  void visit_training_state(state_visitor& visitor);

  const federated_algorithm& algorithm_;
  const federated_options& options_;
  bool asynchronous_;
  std::unique_ptr<caps::optimizer> optimizer_;
  client_pool pool_;
  deadline poll_timer_;
  deadline round_timer_;
  std::vector<buffered_upload> buffered_;
  std::optional<message_schema> broadcast_schema_;
  std::optional<message_schema> upload_schema_;
  bool has_started_ = false;
  /// Whether the round's deadline has passed.
  bool overdue_ = false;
  /// Number of times that the state was reset after a membership change.
  int64_t generation_ = 0;
  /// Totals for the metrics.
  int64_t aggregated_ = 0;
  int64_t staleness_sum_ = 0;
  int64_t late_ = 0;
  int64_t repeated_ = 0;
};

} // namespace caps
