#pragma once

#include "actors/protocols/federated/federated_algorithm.hpp"
#include "actors/protocols/federated/upload_compressor.hpp"
#include "messages/generic_message.hpp"

#include <optional>

namespace caps {

/// Runs a `federated_algorithm` on a client:
///
///   idle ──broadcast──> compute, local_step, ... ──upload──> idle
///
/// An idle client holds only its declared state, has no timers and waits for
/// nothing; the coordinator stops it when the server has finished. A newer
/// broadcast cancels the current round.
///
/// The client keeps its state from before a round until the next broadcast says
/// whether the server took the upload. The states of server and clients
/// therefore stay consistent after late and dropped uploads.
class client_runner final : public protocol, private federated_client {
public:
  /// @param algorithm must outlive this object
  client_runner(node_context& node, const federated_algorithm& algorithm);

  caf::behavior behavior() override;
  bool on_gradient(const gradient_ready& x) override;
  std::vector<metric_value> metrics() override;
  bool neighbors_changed(const edge_changes&) override { return true; }
  void visit_retained_state(state_visitor& visitor) override;
  bool visit_state(state_visitor& visitor) override;

private:
  caps::optimizer& optimizer() const override { return context_.optimizer(); }

  void take(const generic_message& x);
  void begin_round();
  void load_model(const generic_message& broadcast);
  void prepare_state(const generic_message& broadcast);
  generic_message make_upload();
  void end_round();
  void require_optimizer_use() const;
  void visit_received(state_visitor& visitor);

  const federated_algorithm& algorithm_;
  federated_rounds rounds_;
  /// The newest assignment received, and the last one started.
  int64_t newest_ = 0;
  int64_t started_ = 0;
  /// Whether a gradient is being computed.
  bool training_ = false;
  /// A broadcast that waits for the pending gradient of a canceled round.
  std::optional<generic_message> next_;
  /// The state when `started_` began, and the server's state resets until then.
  state_table state_before_;
  int64_t generation_ = 0;
  /// Sums over the samples of the round.
  gradient_ready totals_;
  std::optional<upload_compressor> compressor_;
};

} // namespace caps
