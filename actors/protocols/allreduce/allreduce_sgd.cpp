// Synchronous data-parallel SGD, as in PyTorch's DistributedDataParallel (Li
// et al., "PyTorch Distributed: experiences on accelerating data parallel
// training", VLDB 2020). A ring or butterfly all-reduce computes the mean of
// all gradients, which is unweighted by default. Every node applies its
// optimizer to that mean.
//
// The CaPS compressor skips blocks of a gradient that would barely change the
// weights. They count as zero in the mean. A partial sum omits a block if all
// nodes in that sum have skipped it. Quantizers and PowerSGD are all-reduced
// too. Other compressors and robust aggregation use an all-gather instead.
//
// Cost per node and step: 2 (n - 1) messages, which together have the size of
// 2 (n - 1) / n gradients. An all-gather sends n - 1 compressed gradients.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/presets/role_protocol.hpp"

#include <string>

namespace caps {

namespace {

struct allreduce_sgd_protocol : ring_protocol {
  allreduce_sgd_protocol()
    : ring_protocol("allreduce_sgd",
                    {.aggregates = true, .compressible = true}) {
    ring_.terms = update_kind::gradient;
  }

  void options(option_visitor& visitor) override {
    visitor.choice("weighting", weighting, {"uniform", "count"},
                   "weight of each node's gradient in the mean: equal "
                   "(uniform), or proportional to the size of its batch "
                   "(count), which is the number of samples or Task.count");
    ring_.weights_by_count = weighting == "count";
    describe_max_grad_norm(visitor, ring_.max_norm);
    visitor.integer(
      "buckets", ring_.allreduce.buckets, {.min = 1, .max = 4096},
      "number of equal parts in which the gradient is all-reduced; each part "
      "starts as soon as the backward pass has produced it, so that "
      "communication overlaps computation; 1 waits for the whole gradient");
  }

  bool needs_gradients() const override { return true; }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.weighting = weighting};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  std::string weighting = "uniform";
};

/// Each step computes a gradient (`start`), averages it over all nodes
/// (`reduce`) and applies the mean (`update`). All nodes apply the same bits to
/// the same parameters, so a step never needs to send the parameters.
class allreduce_sgd_peer final : public role {
public:
  allreduce_sgd_peer(node_context& node, const ring_protocol& method)
    : role(node, method.name()), ring_(*this, method.group_options()) {
    declare<&allreduce_sgd_peer::reduce, &allreduce_sgd_peer::update,
            &allreduce_sgd_peer::start>();
  }

  void start() override { gradient(&allreduce_sgd_peer::reduce); }

private:
  void reduce() { ring_.average(last_gradient(), &allreduce_sgd_peer::update); }

  void update(const averaged& result) {
    optimizer_step(result.mean);
    after({}, &allreduce_sgd_peer::start); // lets the other nodes step first
  }

  ring_group ring_;
};

} // namespace

std::unique_ptr<protocol_factory> allreduce_sgd() {
  return make_protocol<allreduce_sgd_protocol, allreduce_sgd_peer>();
}

} // namespace caps
