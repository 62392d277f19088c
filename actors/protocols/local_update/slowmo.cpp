#include "actors/protocols/local_update/slowmo.hpp"

#include "actors/protocols/local_update/local_rounds.hpp"
#include "models/optim/outer_step.hpp"
#include "models/optim/sgd.hpp"
#include "models/tensor/state_values.hpp"

namespace caps {

namespace {

struct slowmo_options {
  /// Slow learning rate alpha.
  double rate = 1;
  /// Slow momentum beta.
  double momentum = 0.7;
};

class slowmo_rule final : public round_rule {
public:
  explicit slowmo_rule(const slowmo_options& options)
    : options_(options),
      slow_(std::make_unique<sgd>(sgd_options{.momentum = options.momentum})) {}

  void begin(node_context& node) override {
    slow_.begin(node.parameters().weights().read());
  }

  void begin_round(node_context& node) override {
    gamma_ = node.optimizer().learning_rate();
  }

  void end_round(node_context& node) override {
    // The parameters did not change at learning rate 0.
    if (gamma_ == 0)
      return;
    auto& own = node.parameters();
    slow_.rule().learning_rate(options_.rate * gamma_);
    slow_.step(own.weights(), own.gradient(), 1 / gamma_);
  }

  void visit_outer_state(state_visitor& visitor) override {
    slow_.visit_state(visitor);
  }

  void visit_state(state_visitor& visitor) override {
    visit_outer_state(visitor);
    visit_value(visitor, "gamma", gamma_);
  }

private:
  slowmo_options options_;
  outer_step slow_;
  /// Learning rate at the start of the round.
  double gamma_ = 0;
};

class slowmo_factory final : public peer_rounds_factory {
public:
  void describe(option_visitor& visitor) override {
    peer_rounds_factory::describe(visitor);
    visitor.real(
      "slow_lr", options_.rate, positive(),
      "slow learning rate alpha, relative to the inner learning rate");
    visitor.real("slow_momentum", options_.momentum, between_open(0, 1),
                 "slow momentum beta; 0 with slow_lr = 1 equals local_sgd");
    aggregation_.describe(visitor);
  }

private:
  const aggregation_rule& aggregation() const override { return aggregation_; }

  double outer_vectors() const override {
    return options_.momentum > 0 ? 2 : 1;
  }

  std::unique_ptr<round_rule> make_rule(node_context&) const override {
    return std::make_unique<slowmo_rule>(options_);
  }

  slowmo_options options_;
  aggregation_rule aggregation_;
};

} // namespace

std::unique_ptr<protocol_factory> slowmo() {
  return std::make_unique<slowmo_factory>();
}

} // namespace caps
