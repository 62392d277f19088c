#include "actors/protocols/local_update/diloco.hpp"

#include "actors/protocols/local_update/local_rounds.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/optim/outer_step.hpp"

namespace caps {

namespace {

class diloco_peer final : public local_rounds {
public:
  diloco_peer(node_context& node, int64_t steps, bool final_sync,
              const aggregation_rule& aggregation,
              std::unique_ptr<optimizer> outer)
    : local_rounds(node, steps, final_sync, aggregation),
      outer_(std::move(outer)) {}

  void share_state(state_visitor& visitor) override {
    outer_.visit_state(visitor);
  }

  bool visit_state(state_visitor& visitor) override {
    local_rounds::visit_state(visitor);
    outer_.visit_state(visitor);
    return true;
  }

private:
  void begin_rounds() override {
    outer_.begin(context().parameters().weights().read());
  }

  void end_round() override {
    auto& own = context().parameters();
    outer_.step(own.weights(), own.gradient());
  }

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
  std::unique_ptr<protocol> make_peer(node_context& node) const override {
    auto& own = node.parameters();
    return std::make_unique<diloco_peer>(
      node, local_steps(), final_sync(), aggregation(),
      outer_.make(own.layout_ptr(), own.weights().read().options()));
  }

  std::unique_ptr<optimizer>
  make_outer(std::shared_ptr<const parameter_layout> layout,
             at::TensorOptions like) const override {
    return outer_.make(std::move(layout), like);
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
