// NoLoCo (Kolehmainen et al., "NoLoCo: no-all-reduce low communication
// training method for large models", 2025). After H local steps from its slow
// weights s to w, a node takes an outer step with one random partner:
//
//     m <- alpha m + beta mean(w - s) + gamma (mean(s) - s)
//     w, s <- s + m
//
// H, alpha, beta and gamma are the options `local_steps`, `outer_momentum`,
// `outer_lr` and `gamma`, and m is the outer momentum. The slow weights are the
// result of the last outer step.
//
// The means are over the pair, and the last term keeps the replicas close. The
// authors' code has gamma = beta. The paper's random pipeline routing does not
// apply, because every node holds the whole model.
//
// The pairs are those of `communication.kind = "random_matching"`, which all
// nodes draw from the run's seed. Other group schedules give larger groups. A
// node whose partner is absent or lost, or that has none, takes the outer step
// alone. A late joiner copies s and m along with the parameters.
//
// Cost per node and H steps: one message of two parameter vectors, s and
// w - s, as in the authors' code.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/local_rounds.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/rules/aggregation.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros_like.h>

#include <functional>

namespace caps {

namespace {

/// What the nodes of a pair exchange after a round.
struct noloco_message {
  /// The slow weights that the round started from, [P].
  at::Tensor slow;
  /// The trained parameters minus `slow`, [P].
  at::Tensor delta;
  model_buffers buffers{};
};
CAPS_NAMED_MESSAGE(noloco_message, "parameters", slow, delta, buffers)

struct noloco_protocol : peer_protocol {
  noloco_protocol() : peer_protocol("noloco") {}

  void options(option_visitor& visitor) override {
    describe_local_steps(visitor, period);
    visitor.real(
      "outer_lr", outer_lr, {.min = 0, .max = 1e30, .min_open = true},
      "learning rate beta of the outer step, which multiplies the mean "
      "parameter change of a node and its partner in the last round");
    visitor.real("outer_momentum", outer_momentum, between_open(0, 1),
                 "momentum alpha: the fraction of the previous outer step that "
                 "is added to the next one");
    visitor.real("gamma", gamma, between(0, 1e30),
                 "strength with which the outer step pulls a node toward the "
                 "mean of its own and its partner's parameters at the start of "
                 "the round; keeps the models from drifting apart");
    aggregation.describe(visitor);
    compression.describe(visitor);
  }

  bool has_outer_model() const override { return true; }

  int64_t local_steps() const override { return period; }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true};
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, /*vectors=*/2);
  }

  memory_cost memory(const node_setting& node) const override {
    // In model-sized vectors: parameters, gradient, slow weights and momentum,
    // and what an outer step needs briefly.
    return compression.with_replicas({5, 4}, node, /*fields=*/2);
  }

  /// Each round pairs the nodes at random, and any two may form a pair.
  std::string scenario_defaults(int64_t) const override {
    return R"(topology.kind = "full"
              communication.kind = "random_matching")";
  }

  void validate(const node_setting& node) const override {
    const auto& schedule = *node.communication->schedule;
    if (!schedule.averages_in_groups() || !schedule.symmetric())
      throw input_error("noloco exchanges in random pairs; set "
                        "communication.kind = \"random_matching\", and "
                        "topology.kind = \"full\" to allow every pair");
    check_aggregation(aggregation, node);
    check_compression(compression.per_edge_options(), node, name());
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  int64_t period = 50;
  double outer_lr = 0.7;
  double outer_momentum = 0.5;
  double gamma = 0.7;
  aggregation_rule aggregation;
  neighbor_compression compression;
};

class noloco_peer final : public role {
public:
  noloco_peer(node_context& node, const noloco_protocol& method)
    : role(node, method.name()), method_(method),
      momentum_(at::zeros_like(weights())) {
    std::vector fields{field_like(&noloco_message::slow, weights()),
                       field_like(&noloco_message::delta, weights())};
    if (node.averages_buffers())
      fields.push_back(field_like(&noloco_message::buffers, buffers()));
    if (!method.compression.compressor.none())
      state("compression",
            codec_.emplace(node, method.compression.per_edge_options()));
    declare_message<noloco_message>(
      {.fields = fields, .codec = codec_ ? &*codec_ : nullptr});
    declare<&noloco_peer::synchronize, &noloco_peer::outer_step>();
    state("slow", slow_, {.copied_on_join = true});
    state("momentum", momentum_, {.copied_on_join = true});
  }

  void start() override {
    if (!slow_.defined())
      slow_ = weights();
    train(end_of_round() + 1 - step(), &noloco_peer::synchronize);
  }

  at::Tensor reported_weights() override { return slow_; }

private:
  /// The last step of the current round; the run may end before it.
  int64_t end_of_round() const {
    return (step() / method_.period + 1) * method_.period - 1;
  }

  const exchange_schedule& schedule() const {
    return *node().communication().schedule;
  }

  void synchronize() {
    // All nodes evaluate the same schedule, so pairing needs no messages.
    std::vector<node_id> partners;
    for (auto id : node().out_neighbors())
      if (schedule().due(end_of_round(), node().id(), id))
        partners.push_back(id);
    // Exchange the round's start and its change. A node waits only for its
    // partner, so there is no global barrier.
    noloco_message own{.slow = slow_, .delta = weights().sub(slow_)};
    if (node().averages_buffers())
      own.buffers = {buffers()};
    exchange(partners, step() / method_.period, own,
             {&noloco_peer::outer_step, own});
  }

  void outer_step(const gathered<noloco_message>& pair,
                  const noloco_message& own) {
    const auto& rule = method_.aggregation;
    // Follow the pair's mean change. Different pairs take different steps, so
    // also pull toward the pair's mean start, which keeps the models close.
    momentum_
      = momentum_.mul(method_.outer_momentum)
          .add_(mean(pair, own, &noloco_message::delta, rule), method_.outer_lr)
          .add_(mean(pair, own, &noloco_message::slow, rule).sub_(slow_),
                method_.gamma);
    // The next round starts from the new slow weights.
    slow_ = slow_.add(momentum_);
    set_weights(slow_);
    auto buffers_of = [](const noloco_message& x) { return x.buffers.value; };
    if (node().averages_buffers())
      set_buffers(mean(pair, own, buffers_of, rule.for_buffers()));
    train(method_.period, &noloco_peer::synchronize);
  }

  /// Averages a field over this node and the partners that have answered.
  at::Tensor mean(const gathered<noloco_message>& pair,
                  const noloco_message& own,
                  const std::function<at::Tensor(const noloco_message&)>& field,
                  const aggregation_rule& rule) const {
    // A partner counts as declined while the codec recovers from a lost
    // message.
    auto partners = pair.received.size() + pair.declined.size();
    auto uniform = 1 / static_cast<double>(partners + 1);
    std::vector<at::Tensor> vectors;
    std::vector<double> shares;
    for (const auto& partner : pair.received) {
      vectors.push_back(field(partner.content));
      shares.push_back(schedule()
                         .share(end_of_round(), partner.from, node().id())
                         .value_or(uniform));
    }
    auto result = at::empty_like(field(own));
    rule.mix(field(own), vectors, shares, result);
    return result;
  }

  const noloco_protocol& method_;
  std::optional<replica_codec> codec_;
  at::Tensor slow_;
  at::Tensor momentum_;
};

} // namespace

std::unique_ptr<protocol_factory> noloco() {
  return make_protocol<noloco_protocol, noloco_peer>();
}

} // namespace caps
