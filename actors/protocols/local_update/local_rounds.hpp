#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/local_update/round_rule.hpp"
#include "actors/protocols/server/parameter_server_options.hpp"
#include "models/optim/optimizer.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace caps {

/// Declares the `local_steps` option.
void describe_local_steps(option_visitor& visitor, int64_t& steps);

/// Base factory for peers that take H local steps and then average their
/// parameters, with their neighbors or with a ring all-reduce:
///
///   compute, update ──┐ ×(H - 1)
///         ^───────────┘
///   compute, update ──> average, round_rule::end_round
class peer_rounds_factory : public protocol_factory {
public:
  void describe(option_visitor& visitor) override;
  int64_t local_steps() const final { return schedule_.local_steps; }
  bool forms_ring() const final { return collective_ == "ring"; }
  used_settings uses(const exchange_plan& communication) const override;
  std::unique_ptr<protocol> make(node_context& node) const override;
  round_cost cost(const node_setting& node) const override;
  memory_cost memory(const node_setting& node) const override;
  void check(const node_setting& node) const override;

private:
  virtual const aggregation_rule& aggregation() const = 0;

  /// The number of parameter-sized vectors that the outer step keeps.
  virtual double outer_vectors() const = 0;

  virtual std::unique_ptr<round_rule> make_rule(node_context& node) const = 0;

  round_schedule schedule_;
  std::string collective_ = "neighbors";
};

/// Base factory for local-update protocols, peer-to-peer or with parameter
/// servers. A server passes the workers' mean pseudo-gradient to an outer
/// optimizer.
class local_rounds_factory : public peer_rounds_factory {
public:
  void describe(option_visitor& visitor) override;
  server_requirements servers() const final;
  bool needs_whole_tensors() const final;
  used_settings uses(const exchange_plan& communication) const final;
  std::unique_ptr<protocol> make(node_context& node) const final;
  round_cost cost(const node_setting& node) const final;
  memory_cost memory(const node_setting& node) const final;
  void check(const node_setting& node) const override;

private:
  const aggregation_rule& aggregation() const final {
    return serving_.aggregation;
  }

  double outer_vectors() const final;

  virtual std::unique_ptr<optimizer>
  make_outer(std::shared_ptr<const parameter_layout> layout,
             at::TensorOptions tensor_options) const = 0;

  virtual std::string_view name() const = 0;

  /// Zero servers selects peer-to-peer averaging.
  parameter_server_options serving_{
    .servers = 0, .servers_min = 0, .workers_update = true};
};

} // namespace caps
