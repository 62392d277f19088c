#include "actors/protocols/local_update/diloco.hpp"

#include "actors/protocols/local_update/local_rounds.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/optim/outer_step.hpp"

namespace caps {

namespace {

class diloco_rule final : public round_rule {
public:
  explicit diloco_rule(std::unique_ptr<optimizer> outer)
    : outer_(std::move(outer)) {}

  void begin(node_context& node) override {
    outer_.begin(node.parameters().weights().read());
  }

  void end_round(node_context& node) override {
    outer_.step(node.parameters().weights(), node.parameters().gradient());
  }

  void visit_outer_state(state_visitor& visitor) override {
    outer_.visit_state(visitor);
  }

private:
  outer_step outer_;
};

class diloco_factory final : public local_rounds_factory {
public:
  void describe(option_visitor& visitor) override {
    local_rounds_factory::describe(visitor);
    outer_.describe(visitor);
  }

  void check(const node_setting& node) const override {
    local_rounds_factory::check(node);
    // All nodes share these options, so check them once.
    if (node.id == 0)
      outer_.check();
  }

private:
  std::unique_ptr<round_rule> make_rule(node_context& node) const override {
    auto& own = node.parameters();
    return std::make_unique<diloco_rule>(
      outer_.make(own.layout_ptr(), own.weights().read().options()));
  }

  std::unique_ptr<optimizer>
  make_outer(std::shared_ptr<const parameter_layout> layout,
             at::TensorOptions tensor_options) const override {
    return outer_.make(std::move(layout), tensor_options);
  }

  std::string_view name() const override { return "diloco"; }

  outer_optimizer_choice outer_{
    {.learning_rate = 0.7, .momentum = 0.9, .nesterov = true}};
};

} // namespace

std::unique_ptr<protocol_factory> diloco() {
  return std::make_unique<diloco_factory>();
}

} // namespace caps
