#include "actors/protocols/local_update/slowmo.hpp"

#include "actors/protocols/base/neighbor_average.hpp"
#include "actors/protocols/local_update/local_rounds.hpp"
#include "models/optim/outer_step.hpp"
#include "models/optim/sgd.hpp"
#include "models/tensor/state_values.hpp"

namespace caps {

namespace {

struct slowmo_options {
  int64_t local_steps = 10;
  bool final_sync = true;
  /// Slow learning rate alpha.
  double rate = 1;
  /// Slow momentum beta.
  double momentum = 0.7;
  aggregation_rule aggregation;
};

class slowmo_protocol final : public local_rounds {
public:
  slowmo_protocol(node_context& node, const slowmo_options& options)
    : local_rounds(node, options.local_steps, options.final_sync,
                   options.aggregation),
      options_(options),
      slow_(std::make_unique<sgd>(sgd_options{.momentum = options.momentum})) {}

  void share_state(state_visitor& visitor) override {
    slow_.visit_state(visitor);
    visit_value(visitor, "gamma", gamma_);
  }

  bool visit_state(state_visitor& visitor) override {
    local_rounds::visit_state(visitor);
    share_state(visitor);
    return true;
  }

private:
  void begin_rounds() override {
    slow_.begin(context().parameters().weights().read());
  }

  void begin_round() override {
    gamma_ = context().optimizer().learning_rate();
  }

  void end_round() override {
    // The parameters did not change at learning rate 0.
    if (gamma_ == 0)
      return;
    auto& own = context().parameters();
    slow_.rule().learning_rate(options_.rate * gamma_);
    slow_.step(own.weights(), own.gradient(), 1 / gamma_);
  }

  slowmo_options options_;
  outer_step slow_;
  /// Learning rate at the start of the round.
  double gamma_ = 0;
};

class slowmo_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    describe_local_steps(visitor, options_.local_steps);
    describe_final_sync(visitor, options_.final_sync);
    visitor.real(
      "slow_lr", options_.rate, positive(),
      "slow learning rate alpha, relative to the inner learning rate");
    visitor.real("slow_momentum", options_.momentum, between_open(0, 1),
                 "slow momentum beta; 0 with slow_lr = 1 equals local_sgd");
    options_.aggregation.describe(visitor);
  }

  int64_t local_steps() const override { return options_.local_steps; }

  used_settings uses(const exchange_plan& communication) const override {
    return used_in_local_rounds(communication, options_.aggregation);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<slowmo_protocol>(node, options_);
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    check_aggregation(options_.aggregation, node);
  }

private:
  slowmo_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> slowmo() {
  return std::make_unique<slowmo_factory>();
}

} // namespace caps
