// Runs the subclasses of `caps_runtime.Protocol` whose `group` is "neighbors"
// (exchanges along the topology) or "ring" (all-reduce). Each has a factory,
// which declares options and costs, and a role, which offers the group's
// operations to the Python handlers.

#include "actors/protocols/groups/dynamic_groups.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/groups/ring/ring_factory.hpp"
#include "runtime/bridge/protocols/python_capabilities.hpp"
#include "runtime/bridge/protocols/python_role.hpp"
#include "runtime/bridge/protocols/role_operations.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

void offer_collective(method_call& call, auto& group) {
  call.define<protocol_wire::group_average>([&](const auto& request) {
    group.average(call.tensor(request.own),
                  continuation_of(call, request.then));
  });
  call.define<protocol_wire::all_gather>([&](const auto& request) {
    group.all_gather(call.values(request.values),
                     continuation_of(call, request.then));
  });
}

/// The common base of the factories for "neighbors" and "ring".
class python_peer_factory : public python_capabilities<protocol_factory> {
public:
  explicit python_peer_factory(role_class code)
    : python_capabilities(code.code()), code_(std::move(code)) {}

  int64_t local_steps() const final { return code_.traits().steps_per_round; }

  bool runs_functions() const final { return true; }

  bool has_asynchronous_peers() const final {
    return code_.traits().asynchronous;
  }

  std::optional<double> outer_optimizer_vectors() const final {
    return code_.outer_vectors();
  }

  memory_cost memory(const node_setting& node) const final {
    auto result = protocol_factory::memory(node);
    auto state = code_.vectors_in("state", node.in_neighbors.size());
    result.resident += state;
    result.stored += state;
    return result;
  }

protected:
  role_class code_;
};

/// Warns, once per run, that no message was compressed. A change of membership
/// (a view after view 0) may clear the codec's state, so the warning is then
/// omitted.
void warn_of_unused_codec(node_context& node, std::string_view operations) {
  if (node.id() == 0 && node.view().value_or(0) == 0)
    node.degrade(fmt::format(
      "'compressible' had no effect: it applies only to vectors of the model's "
      "size in {}; list other messages in 'compressed_messages'",
      operations));
}

// -- neighbors ----------------------------------------------------------------

class python_neighbors_role final : public python_role {
public:
  python_neighbors_role(node_context& node, const role_class& code,
                        const setup& own, neighbor_options options)
    : python_role(node, code, own),
      neighbors_(*this, with_answer(std::move(options))) {
    announce_end();
  }

  void end_run() override {
    if (neighbors_.is_codec_unused())
      warn_of_unused_codec(node(), "the operations of node.neighbors");
  }

private:
  /// In the mode "async", a neighbor may start an exchange at any time. The
  /// class's method `answer_neighbor` then supplies this node's values.
  neighbor_options with_answer(neighbor_options options) {
    options.answer = [this](node_id to) {
      event request;
      request.from = to;
      return query("answer_neighbor", request);
    };
    return options;
  }

  void offer_group(method_call& call, const event&) override {
    offer_collective(call, neighbors_);
    call.define<protocol_wire::exchange>([&](const auto& request) {
      neighbors_.exchange(call.values(request.values),
                          continuation_of(call, request.then));
    });
    call.define<protocol_wire::exchange_each>([&](const auto& request) {
      auto values_for = [&](node_id to) {
        return request.values.contains(to) ? call.values(request.values.at(to))
                                           : named_values{};
      };
      neighbors_.exchange_each(values_for, continuation_of(call, request.then));
    });
  }

  dynamic_neighbor_group neighbors_;
};

class python_neighbors_factory final : public python_peer_factory {
public:
  using python_peer_factory::python_peer_factory;

  void describe(option_visitor& visitor) override {
    code_.describe(visitor);
    if (code_.traits().aggregates)
      aggregation_.describe(visitor);
    if (code_.is_compressible())
      compression_.describe(visitor, code_.traits().compressible);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<python_neighbors_role>(
      node, code_,
      python_role::setup{.compression = &compression_.compressor,
                         .aggregation = &aggregation_},
      neighbor_options{.local_steps = local_steps(),
                       .aggregation = aggregation_,
                       .compression = replicas()});
  }

  std::vector<communication_mode> modes() const override {
    return usable_modes(code_.code().modes(), replicas(), code_.code().name());
  }

  bool tolerates_drops() const override {
    return code_.traits().tolerates_drops && replicas().compressor == nullptr;
  }

  used_settings uses(const exchange_plan& communication) const override {
    return {.mixing = code_.traits().uses_mixing
                      && !communication.schedule->averages_in_groups()
                      && !aggregation_.is_order_statistic(),
            .buffers = true};
  }

  round_cost cost(const node_setting& node) const override {
    return code_.cost(node,
                      exchange_cost(node, code_.traits().message_vectors));
  }

  void check(const node_setting& node) const override {
    compression_.compressor.factory().check();
    check_compression(replicas(), node, code_.code().name());
    check_aggregation(aggregation_, node);
    code_.check(node);
  }

private:
  replica_options replicas() const {
    return code_.traits().compressible ? compression_.options()
                                       : replica_options{};
  }

  aggregation_rule aggregation_;
  neighbor_compression compression_;
};

// -- ring ---------------------------------------------------------------------

class python_ring_role final : public python_role {
public:
  python_ring_role(node_context& node, const role_class& code,
                   const ring_options& options)
    : python_role(node, code,
                  {.compression = &options.compression,
                   .aggregation = &options.aggregation}),
      ring_(*this, code.group_options(options)) {}

  void end_run() override {
    if (ring_.is_codec_unused())
      warn_of_unused_codec(node(), "node.ring.average");
  }

private:
  void offer_group(method_call& call, const event&) override {
    offer_collective(call, ring_);
  }

  bool awaits_group() const override { return ring_.is_awaited(); }

  dynamic_ring_group ring_;
};

class python_ring_factory final : public ring_factory<python_peer_factory> {
public:
  using ring_factory::ring_factory;

  void describe(option_visitor& visitor) override {
    code_.describe(visitor);
    ring_.allreduce.describe(visitor);
    if (code_.traits().aggregates)
      ring_.aggregation.describe(visitor);
    if (code_.is_compressible())
      ring_.compression.describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<python_ring_role>(node, code_, ring_);
  }

  round_cost cost(const node_setting& node) const override {
    auto usual = code_.group_options(ring_).cost(node, local_steps());
    usual.vectors *= code_.traits().message_vectors;
    return code_.cost(node, usual);
  }

  void check(const node_setting& node) const override {
    ring_.check(node);
    code_.check(node);
  }
};

} // namespace

std::unique_ptr<protocol_factory> make_python_neighbors(role_class code) {
  return std::make_unique<python_neighbors_factory>(std::move(code));
}

std::unique_ptr<protocol_factory> make_python_ring(role_class code) {
  return std::make_unique<python_ring_factory>(std::move(code));
}

} // namespace caps
