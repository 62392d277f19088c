#include "actors/protocols/allreduce/allreduce_sgd.hpp"

#include "actors/protocols/groups/ring/ring_factory.hpp"

#include <string>
#include <utility>

namespace caps {

namespace {

class allreduce_sgd_peer final : public role {
public:
  allreduce_sgd_peer(node_context& node, ring_options options)
    : role(node, "allreduce_sgd"), ring_(*this, std::move(options)) {
    on("reduce", &allreduce_sgd_peer::reduce);
    on("update", &allreduce_sgd_peer::update);
  }

  void start() override { gradient("reduce"); }

private:
  void reduce() { ring_.average(last_gradient(), "update"); }

  void update(const event& result) {
    optimizer_step(result["mean"]);
    start();
  }

  ring_group ring_;
};

class allreduce_sgd_factory final : public ring_factory<> {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice(
      "weighting", weighting_, {"uniform", "count"},
      "weight of a node's gradient: equal for all nodes, or "
      "proportional to the samples or the Task.count of its batch");
    ring_.weights_by_count = weighting_ == "count";
    visitor.real("max_grad_norm", ring_.max_norm, non_negative(),
                 "clip the averaged gradient to this L2 norm, as "
                 "clip_grad_norm_ does with DDP; 0 disables clipping");
    visitor.integer("buckets", ring_.allreduce.buckets, {.min = 1, .max = 4096},
                    "equal parts of the gradient, each all-reduced as soon as "
                    "the backward pass has produced it; 1: no overlap");
    ring_.allreduce.describe(visitor);
    ring_.aggregation.describe(visitor);
    ring_.compression.describe(visitor);
  }

  bool needs_gradients() const override { return true; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    auto options = ring_;
    options.terms = update_kind::gradient;
    return std::make_unique<allreduce_sgd_peer>(node, std::move(options));
  }

  memory_cost memory(const node_setting& node) const override {
    auto result = ring_.memory(node);
    result.resident += 2; // parameters and gradient
    result.stored += 2;
    return result;
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.weighting = weighting_};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

private:
  std::string weighting_ = "uniform";
};

} // namespace

std::unique_ptr<protocol_factory> allreduce_sgd() {
  return std::make_unique<allreduce_sgd_factory>();
}

} // namespace caps
