#include "actors/protocols/dsgd.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/compressed_payload.hpp"
#include "actors/protocols/heard_average.hpp"
#include "actors/protocols/reduction_metrics.hpp"
#include "actors/protocols/replica_sync.hpp"
#include "actors/protocols/swapping.hpp"
#include "messages/compressed.hpp"
#include "models/compression/patchwork.hpp"
#include "models/compression/reducer.hpp"
#include "models/gradient.hpp"
#include "models/optim/update.hpp"
#include "models/state_values.hpp"

#include <deque>
#include <memory>
#include <optional>

namespace caps {

namespace {

struct dsgd_options {
  std::string mix = "last";
  /// What is left out of the parameters that are sent.
  reducer_choice reduction;

  swap_order order() const {
    return mix == "fresh" ? swap_order::swap_within_update
                          : swap_order::update_then_swap;
  }
};

class dsgd_protocol final : public swapping {
public:
  dsgd_protocol(node_context& node, const dsgd_options& options)
    : swapping(node, options.order()), order_(options.order()),
      reduction_(options.reduction.recipe().make(node.parameters().layout(),
                                                 node.stream())),
      sync_(node) {}

  caf::behavior behavior() override {
    return handlers_for<parameters, partial_parameters>(
      [this](const parameters& x) { take(x); },
      [this](const partial_parameters& x) { take(x); });
  }

  bool visit_state(state_visitor& visitor) override {
    swapping::visit_state(visitor);
    visit_value(visitor, "received", received_);
    visit_value(visitor, "fresh", fresh_);
    if (!reduction_)
      return true;
    visit_nested(visitor, "reduction", *reduction_);
    auto update = update_.value_or(partial_parameters{});
    auto has_update = update_.has_value();
    visit_value(visitor, "has_update", has_update);
    context().visit_as_sent(visitor, "update", update);
    if (has_update)
      update_ = std::move(update);
    visit_value(visitor, "last_sent", last_sent_);
    sync_.visit_state(visitor);
    const patchwork none{context().parameters().weights().read()};
    visit_list(visitor, "copies", copies_, none,
               [&](const std::string& index, patchwork& x) {
                 visit_nested(visitor, index, x);
               });
    for (size_t i = 0; i < copies_.size(); ++i)
      received_[i] = copies_[i].whole();
    return true;
  }

  std::vector<metric_value> metrics() override {
    std::vector<metric_value> result;
    if (reduction_)
      add_metrics(reduction_->record(), result);
    return result;
  }

private:
  void begin() override {
    // Until a neighbour is heard, it is thought to be where this node began.
    const auto& start = context().parameters().weights().read();
    received_.assign(context().in_neighbours().size(), start);
    fresh_.assign(received_.size(), false);
    if (!reduction_)
      return;
    reduction_->start(start);
    for (auto& x : received_)
      x = copies_.emplace_back(start).whole();
    sync_.begin(order_ == swap_order::update_then_swap ? 1 : 0,
                begins_among_others());
  }

  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::carry_or(received_, x.in, own);
    edge_changes::carry(fresh_, x.in, [](size_t) { return false; });
    if (!reduction_)
      return true;
    edge_changes::carry(copies_, x.in, [&](size_t) { return patchwork{own}; });
    for (size_t i = 0; i < copies_.size(); ++i)
      received_[i] = copies_[i].whole();
    sync_.edges_changed(x);
    return true;
  }

  bool is_usable(size_t index) const override {
    return !reduction_ || sync_.is_valid(index);
  }

  bool needs_every_message() const override { return reduction_ != nullptr; }

  void take(const parameters& x) {
    auto i = index_of(x.stamp.source);
    if (reduction_ && !sync_.receive(i, x))
      return;
    auto weights = context().accept(x.stamp, x.weights);
    if (!weights.defined())
      return;
    if (reduction_) { // all of what comes in parts from here on
      copies_[i] = patchwork{weights};
      weights = copies_[i].whole();
    }
    received_[i] = std::move(weights);
    fresh_[i] = true;
  }

  void take(const partial_parameters& x) {
    auto i = index_of(x.stamp.source);
    if (!sync_.receive(i, x.stamp.step, replica_sync::content::delta))
      return;
    const auto& weights = received_[i];
    copies_.at(i).apply(x.stamp.step, to_compressed(x.content, weights.numel(),
                                                    weights.scalar_type()));
    fresh_[i] = true;
  }

  void send_to(size_t index) override {
    if (!reduction_) {
      send(index, parameters{{}, context().lend_weights()});
      return;
    }
    // All neighbours get the same.
    if (!update_) {
      update_ = partial_parameters{
        {},
        last_sent_,
        to_payload(reduction_->reduce_parameters(
          context().parameters().weights().read(), context().stream()))};
      last_sent_ = static_cast<uint64_t>(context().step());
    }
    switch (sync_.next_message(index)) {
      case replica_sync::content::delta:
        send(index, *update_);
        break;
      case replica_sync::content::full_copy:
        send(index, parameters{{}, to_payload(reduction_->copy().clone())});
        break;
      case replica_sync::content::request:
        send(index, parameters{});
        break;
    }
  }

  void observe(const gradient_ready& x) override {
    if (reduction_)
      reduction_->observe(x.loss, accuracy(x.correct, x.samples));
  }

  void prepare() override { local_update(); }

  void update() override {
    update_.reset();
    if (order_ == swap_order::update_then_swap)
      local_update();
    auto& weights = context().parameters().weights();
    weights.renew([&](const at::Tensor& next) {
      mix(weights.read(), received_, fresh_, next);
    });
    fresh_.assign(fresh_.size(), false);
  }

  void average_buffers(const at::Tensor& own, const heard_buffers& heard,
                       const at::Tensor& next) override {
    mix(own, heard.last, heard.fresh, next);
  }

  void local_update() {
    caps::update(context().optimizer(), context().parameters().weights(),
                 context().parameters().gradient().read());
  }

  void mix(const at::Tensor& own, const std::vector<at::Tensor>& received,
           const std::vector<bool>& fresh, const at::Tensor& next) {
    if (!context().swaps().schedule->in_groups()) {
      average_active(own, received, next);
      return;
    }
    average_heard(context(), heard_step(), own, received, fresh, next);
  }

  swap_order order_;
  /// Null if parameters are sent whole.
  std::unique_ptr<reducer> reduction_;
  /// What is sent after this update, once it is known.
  std::optional<partial_parameters> update_;
  /// The version sent before.
  uint64_t last_sent_ = 0;
  /// What each in-neighbour sent last, or what is known of its parameters.
  std::vector<at::Tensor> received_;
  /// Behind `received_` if parameters are not sent whole.
  std::deque<patchwork> copies_;
  /// Whether it came since the last update.
  std::vector<bool> fresh_;
  replica_sync sync_;
};

class dsgd_recipe final : public protocol_recipe {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice("mix", options_.mix, {"last", "fresh"},
                   "average with what neighbours sent last, as published, or "
                   "with their fresh updates of the same step");
    options_.reduction.describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<dsgd_protocol>(node, options_);
  }

  used_settings uses(const swap_plan& swaps) const override {
    // With one partner at a time both take the mean.
    return {.mixing = !swaps.schedule->in_groups(), .buffers = true};
  }

  /// A copy that misses a difference stays wrong.
  bool bears_loss() const override { return options_.reduction.none(); }

  /// A compressor sends deltas, which each neighbor must apply exactly once.
  std::vector<communication_mode> modes() const override {
    return options_.reduction.none() ? all_communication_modes()
                                     : protocol_recipe::modes();
  }

  round_cost cost(const node_setting& node) const override {
    return swap_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    options_.reduction.recipe().check();
    if (options_.reduction.none())
      return;
    if (options_.reduction.recipe().sums_gradients())
      throw input_error("dsgd sends parameters, and ef21 is about gradients; "
                        "leave it out");
    require_every_step(node, "dsgd with a compressor");
    if (!node.same_start)
      throw input_error("dsgd with a compressor sends changes alone: all nodes "
                        "must start from the same parameters, "
                        "training.same_start = true");
  }

private:
  dsgd_options options_;
};

} // namespace

std::unique_ptr<protocol_recipe> dsgd() {
  return std::make_unique<dsgd_recipe>();
}

} // namespace caps
