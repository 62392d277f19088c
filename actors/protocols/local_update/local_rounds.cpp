#include "actors/protocols/local_update/local_rounds.hpp"

#include "actors/protocols/base/neighbor_average.hpp"
#include "actors/protocols/local_update/round_server.hpp"
#include "actors/protocols/local_update/round_worker.hpp"
#include "models/consensus/averaging.hpp"
#include "models/optim/update.hpp"
#include "models/tensor/state_values.hpp"

#include <utility>

namespace caps {

local_rounds::local_rounds(node_context& node, int64_t steps, bool final_sync,
                           const aggregation_rule& aggregation)
  : peer_protocol(node, exchange_order::exchange_within_update), steps_(steps),
    final_sync_(final_sync), aggregation_(aggregation) {}

caf::behavior local_rounds::behavior() {
  return handlers_for<parameters>([this](const parameters& x) { take(x); });
}

bool local_rounds::visit_state(state_visitor& visitor) {
  peer_protocol::visit_state(visitor);
  visit_value(visitor, "received", received_);
  visit_value(visitor, "fresh", fresh_);
  return true;
}

void local_rounds::begin() {
  received_.assign(mixing().size(), context().parameters().weights().read());
  fresh_.assign(mixing().size(), false);
  begin_rounds();
}

void local_rounds::take(const parameters& x) {
  auto weights = context().accept(x.stamp, x.weights);
  if (!weights.defined())
    return;
  auto i = index_of(x.stamp.source);
  received_[i] = std::move(weights);
  fresh_[i] = true;
}

int64_t local_rounds::scheduled_step(int64_t step) const {
  if (final_sync_ && step + 1 == context().steps_total())
    return (step / steps_ + 1) * steps_ - 1; // the end of the incomplete round
  return step;
}

void local_rounds::prepare() {
  if (context().step() % steps_ == 0)
    begin_round();
  caps::update(context().optimizer(), context().parameters().weights(),
               context().parameters().gradient().read());
}

void local_rounds::send_to(size_t index) {
  send(index, parameters{{}, context().weights_payload()});
}

void local_rounds::update() {
  if ((expected_step() + 1) % steps_ != 0)
    return;
  auto& weights = context().parameters().weights();
  // Holding this reference makes `target` return a separate tensor.
  auto own = weights.read();
  auto next = weights.target();
  average_received(context(), expected_step(), own, received_, fresh_, next,
                   aggregation_);
  weights.commit(std::move(next));
  fresh_.assign(fresh_.size(), false);
  end_round();
}

void local_rounds::average_buffers(const at::Tensor& own,
                                   const received_buffers& neighbor_buffers,
                                   const at::Tensor& next) {
  const auto& [last, fresh] = neighbor_buffers;
  aggregation_.for_buffers().mix(own, select_fresh<at::Tensor>(last, fresh),
                                 select_fresh<double>(mixing(), fresh), next);
}

bool local_rounds::edges_changed(const edge_changes& x) {
  edge_changes::remap_or(received_, x.in,
                         context().parameters().weights().read());
  edge_changes::remap(fresh_, x.in, [](size_t) { return false; });
  return true;
}

// -- configuration ------------------------------------------------------------

void describe_local_steps(option_visitor& visitor, int64_t& steps) {
  visitor.integer("local_steps", steps, {.min = 1, .max = 1'000'000},
                  "local steps H between two synchronizations");
}

void describe_final_sync(option_visitor& visitor, bool& final_sync) {
  visitor.boolean("final_sync", final_sync,
                  "peers also synchronize after an incomplete last round");
}

used_settings used_in_local_rounds(const exchange_plan& communication,
                                   const aggregation_rule& aggregation) {
  return {.mixing = !communication.schedule->averages_in_groups()
                    && !aggregation.is_order_statistic(),
          .buffers = true};
}

void local_rounds_factory::describe(option_visitor& visitor) {
  describe_local_steps(visitor, options_.local_steps);
  describe_final_sync(visitor, options_.final_sync);
  options_.serving.describe(visitor);
  if (options_.serving.servers > 0)
    visitor.idle("final_sync", "servers always receive the last round");
}

server_requirements local_rounds_factory::servers() const {
  return options_.serving.demand();
}

used_settings
local_rounds_factory::uses(const exchange_plan& communication) const {
  if (options_.serving.servers > 0)
    return used_with_servers();
  return used_in_local_rounds(communication, aggregation());
}

std::unique_ptr<protocol> local_rounds_factory::make(node_context& node) const {
  auto outer = [&] {
    const auto& all = node.parameters();
    return make_outer(node.parameters().layout_ptr(),
                      all.weights().read().options());
  };
  switch (node.role()) {
    case node_role::parameter_server:
      return std::make_unique<round_server>(node, options_.serving,
                                            options_.local_steps, outer());
    case node_role::worker:
      return std::make_unique<round_worker>(
        node, options_.serving, options_.local_steps, outer()->learning_rate());
    case node_role::peer:
      break;
  }
  return make_peer(node);
}

round_cost local_rounds_factory::cost(const node_setting& node) const {
  if (options_.serving.servers == 0)
    return exchange_cost(node, 1);
  auto result = parameter_server_cost(options_.serving, node);
  result.steps = options_.local_steps;
  return result;
}

void local_rounds_factory::check(const node_setting& node) const {
  caps::check(options_.serving, node, name());
  if (node.role == node_role::peer)
    check_aggregation(aggregation(), node);
}

} // namespace caps
