#include "actors/protocols/local_update/ring_rounds.hpp"

#include "actors/protocols/collective/ring_protocol.hpp"

#include <utility>

namespace caps {

namespace {

class ring_rounds final : public ring_protocol {
public:
  ring_rounds(node_context& node, const round_schedule& schedule,
              std::unique_ptr<round_rule> rule)
    : ring_protocol(node, false), schedule_(schedule), rule_(std::move(rule)) {}

  void share_state(state_visitor& visitor) override {
    ring_protocol::share_state(visitor);
    rule_->visit_state(visitor);
  }

  bool visit_state(state_visitor& visitor) override {
    ring_protocol::visit_state(visitor);
    rule_->visit_state(visitor);
    return true;
  }

private:
  void begin() override { rule_->begin(context()); }

  at::Tensor local_step(const gradient_ready&) override {
    take_local_step(context(), schedule_, *rule_);
    if (!schedule_.ends_round(context()))
      return {};
    return context().parameters().weights().read();
  }

  void apply_mean(const at::Tensor& mean) override {
    context().parameters().weights().renew(
      [&](const at::Tensor& next) { next.copy_(mean); });
    rule_->end_round(context());
  }

  void visit_replicated(state_visitor& visitor) override {
    rule_->visit_outer_state(visitor);
  }

  round_schedule schedule_;
  std::unique_ptr<round_rule> rule_;
};

} // namespace

std::unique_ptr<protocol> make_ring_rounds(node_context& node,
                                           const round_schedule& schedule,
                                           std::unique_ptr<round_rule> rule) {
  return std::make_unique<ring_rounds>(node, schedule, std::move(rule));
}

} // namespace caps
