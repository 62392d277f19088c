#pragma once

#include "actors/protocols/base/peer_protocol.hpp"
#include "actors/protocols/server/parameter_server_options.hpp"
#include "models/optim/optimizer.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace caps {

/// Base class for peers that take H local steps and then average their
/// parameters:
///
///   compute, update ──┐ ×(H - 1)
///         ^───────────┘
///   compute, update, send parameters ──> average, end_round
///
/// Neighbors that sent nothing since the last average are excluded, because
/// their parameters are a round old. Sums run in node id order, so all nodes of
/// a complete graph get bit-identical results.
class local_rounds : public peer_protocol {
public:
  /// @param steps local steps per round
  /// @param final_sync whether the last step of the run also ends a round
  local_rounds(node_context& node, int64_t steps, bool final_sync,
               const aggregation_rule& aggregation);

  caf::behavior behavior() final;

  /// Overrides must call this implementation first.
  bool visit_state(state_visitor& visitor) override;

protected:
  /// Called once before the first round.
  virtual void begin_rounds() {}

  /// Called before the first update of each round.
  virtual void begin_round() {}

  /// Called after the node's parameters were replaced with the average.
  virtual void end_round() {}

private:
  void begin() final;
  void take(const parameters& x);
  int64_t scheduled_step(int64_t step) const final;
  void prepare() final;
  void send_to(size_t index) final;
  void update() final;
  void average_buffers(const at::Tensor& own,
                       const received_buffers& neighbor_buffers,
                       const at::Tensor& next) final;
  bool edges_changed(const edge_changes& x) final;

  int64_t steps_;
  bool final_sync_;
  aggregation_rule aggregation_;
  /// Latest parameters of each neighbor.
  std::vector<at::Tensor> received_;
  /// Per neighbor: whether a message arrived since the last average.
  std::vector<bool> fresh_;
};

/// Declares the `local_steps` option.
void describe_local_steps(option_visitor& visitor, int64_t& steps);

/// Declares the `final_sync` option.
void describe_final_sync(option_visitor& visitor, bool& final_sync);

/// Returns the scenario settings that local-update peers use.
used_settings used_in_local_rounds(const exchange_plan& communication,
                                   const aggregation_rule& aggregation);

/// Options of local-update protocols that run with or without servers.
struct local_rounds_options {
  int64_t local_steps = 10;
  bool final_sync = true;
  /// Zero servers selects peer-to-peer averaging.
  parameter_server_options serving{
    .servers = 0, .servers_min = 0, .workers_update = true};
};

/// Base factory for local-update protocols, peer-to-peer or with parameter
/// servers. A server passes the workers' mean pseudo-gradient to an outer
/// optimizer.
class local_rounds_factory : public protocol_factory {
public:
  void describe(option_visitor& visitor) override;
  server_requirements servers() const final;
  int64_t local_steps() const final { return options_.local_steps; }
  used_settings uses(const exchange_plan& communication) const final;
  std::unique_ptr<protocol> make(node_context& node) const final;
  round_cost cost(const node_setting& node) const final;
  void check(const node_setting& node) const override;

protected:
  bool final_sync() const noexcept { return options_.final_sync; }

  const aggregation_rule& aggregation() const noexcept {
    return options_.serving.aggregation;
  }

private:
  virtual std::unique_ptr<protocol> make_peer(node_context& node) const = 0;

  virtual std::unique_ptr<optimizer>
  make_outer(std::shared_ptr<const parameter_layout> layout,
             at::TensorOptions like) const = 0;

  virtual std::string_view name() const = 0;

  local_rounds_options options_;
};

} // namespace caps
