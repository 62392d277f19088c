#include "actors/protocols/gossip/dsgd.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/compressed_payload.hpp"
#include "actors/protocols/base/compression_metrics.hpp"
#include "actors/protocols/base/neighbor_average.hpp"
#include "actors/protocols/base/peer_protocol.hpp"
#include "actors/protocols/base/replica_sync.hpp"
#include "messages/compressed.hpp"
#include "models/compression/replica.hpp"
#include "models/compression/stream_compressor.hpp"
#include "models/optim/update.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/gradient.hpp"

#include <deque>
#include <memory>
#include <optional>

namespace caps {

namespace {

struct dsgd_options {
  std::string mix = "last";
  /// Compression of outgoing parameters.
  compressor_choice compression;

  exchange_order order() const {
    return mix == "fresh" ? exchange_order::exchange_within_update
                          : exchange_order::update_then_exchange;
  }
};

class dsgd_protocol final : public peer_protocol {
public:
  dsgd_protocol(node_context& node, const dsgd_options& options)
    : peer_protocol(node, options.order()), order_(options.order()),
      compression_(options.compression.factory().make(
        node.parameters().layout(), node.stream())),
      sync_(node) {}

  caf::behavior behavior() override {
    return handlers_for<parameters, partial_parameters>(
      [this](const parameters& x) { take(x); },
      [this](const partial_parameters& x) { take(x); });
  }

  bool visit_state(state_visitor& visitor) override {
    peer_protocol::visit_state(visitor);
    visit_value(visitor, "received", received_);
    visit_value(visitor, "fresh", fresh_);
    if (!compression_)
      return true;
    visit_nested(visitor, "reduction", *compression_);
    auto update = update_.value_or(partial_parameters{});
    auto has_update = update_.has_value();
    visit_value(visitor, "has_update", has_update);
    context().visit_serialized(visitor, "update", update);
    if (has_update)
      update_ = std::move(update);
    visit_value(visitor, "last_sent", last_sent_);
    sync_.visit_state(visitor);
    const replica none{context().parameters().weights().read()};
    visit_list(visitor, "copies", copies_, none,
               [&](const std::string& index, replica& x) {
                 visit_nested(visitor, index, x);
               });
    for (size_t i = 0; i < copies_.size(); ++i)
      received_[i] = copies_[i].whole();
    return true;
  }

  std::vector<metric_value> metrics() override {
    std::vector<metric_value> result;
    if (compression_)
      add_metrics(compression_->record(), result);
    return result;
  }

private:
  void begin() override {
    // Until its first message, assume a neighbor has this node's initial
    // weights.
    const auto& start = context().parameters().weights().read();
    received_.assign(context().in_neighbors().size(), start);
    fresh_.assign(received_.size(), false);
    if (!compression_)
      return;
    compression_->start(start);
    for (auto& x : received_)
      x = copies_.emplace_back(start).whole();
    sync_.begin(order_ == exchange_order::update_then_exchange ? 1 : 0,
                is_late_joiner());
  }

  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::remap_or(received_, x.in, own);
    edge_changes::remap(fresh_, x.in, [](size_t) { return false; });
    if (!compression_)
      return true;
    edge_changes::remap(copies_, x.in, [&](size_t) { return replica{own}; });
    for (size_t i = 0; i < copies_.size(); ++i)
      received_[i] = copies_[i].whole();
    sync_.edges_changed(x);
    return true;
  }

  bool is_usable(size_t index) const override {
    return !compression_ || sync_.is_valid(index);
  }

  bool needs_every_message() const override { return compression_ != nullptr; }

  void take(const parameters& x) {
    auto i = index_of(x.stamp.source);
    if (compression_ && !sync_.receive(i, x))
      return;
    auto weights = context().accept(x.stamp, x.weights);
    if (!weights.defined())
      return;
    if (compression_) { // the base for later partial updates
      copies_[i] = replica{weights};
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
    if (!compression_) {
      send(index, parameters{{}, context().weights_payload()});
      return;
    }
    // Compress once for all neighbors.
    if (!update_) {
      update_ = partial_parameters{
        {},
        last_sent_,
        to_payload(compression_->encode_parameters(
          context().parameters().weights().read(), context().stream()))};
      last_sent_ = static_cast<uint64_t>(context().step());
    }
    switch (sync_.next_message(index)) {
      case replica_sync::content::delta:
        send(index, *update_);
        break;
      case replica_sync::content::full_copy:
        send(index, parameters{{}, to_payload(compression_->copy().clone())});
        break;
      case replica_sync::content::request:
        send(index, parameters{});
        break;
    }
  }

  void observe(const gradient_ready& x) override {
    if (compression_)
      compression_->observe(x.loss, accuracy(x.correct, x.samples));
  }

  void prepare() override { local_update(); }

  void update() override {
    update_.reset();
    if (order_ == exchange_order::update_then_exchange)
      local_update();
    auto& weights = context().parameters().weights();
    weights.renew([&](const at::Tensor& next) {
      mix(weights.read(), received_, fresh_, next);
    });
    fresh_.assign(fresh_.size(), false);
  }

  void average_buffers(const at::Tensor& own,
                       const received_buffers& neighbor_buffers,
                       const at::Tensor& next) override {
    mix(own, neighbor_buffers.last, neighbor_buffers.fresh, next);
  }

  void local_update() {
    caps::update(context().optimizer(), context().parameters().weights(),
                 context().parameters().gradient().read());
  }

  void mix(const at::Tensor& own, const std::vector<at::Tensor>& received,
           const std::vector<bool>& fresh, const at::Tensor& next) {
    if (!context().communication().schedule->averages_in_groups()) {
      average_active(own, received, next);
      return;
    }
    average_received(context(), expected_step(), own, received, fresh, next);
  }

  exchange_order order_;
  /// Null without compression.
  std::unique_ptr<stream_compressor> compression_;
  /// Cached compressed message of the current step.
  std::optional<partial_parameters> update_;
  /// The previously sent version.
  uint64_t last_sent_ = 0;
  /// Latest known parameters of each in-neighbor.
  std::vector<at::Tensor> received_;
  /// Storage behind `received_` when compression is enabled.
  std::deque<replica> copies_;
  /// Per in-neighbor: whether a message arrived since the last update.
  std::vector<bool> fresh_;
  replica_sync sync_;
};

class dsgd_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice("mix", options_.mix, {"last", "fresh"},
                   "neighbor parameters to average: the last received, as "
                   "published, or fresh ones from the same step");
    options_.compression.describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<dsgd_protocol>(node, options_);
  }

  used_settings uses(const exchange_plan& communication) const override {
    // Group schedules define their own averaging weights.
    return {.mixing = !communication.schedule->averages_in_groups(),
            .buffers = true};
  }

  /// A dropped delta leaves a replica permanently out of sync.
  bool tolerates_drops() const override { return options_.compression.none(); }

  /// A compressor sends deltas, which each neighbor must apply exactly once.
  std::vector<communication_mode> modes() const override {
    return options_.compression.none() ? all_communication_modes()
                                       : protocol_factory::modes();
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    options_.compression.factory().check();
    if (options_.compression.none())
      return;
    if (options_.compression.factory().sums_gradients())
      throw input_error(
        "ef21 applies to gradients, but dsgd sends parameters; remove ef21");
    require_every_step(node, "dsgd with a compressor");
    if (!node.shared_init)
      throw input_error(
        "dsgd with a compressor sends only deltas and requires identical "
        "initial weights; set model.shared_init = true");
  }

private:
  dsgd_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> dsgd() {
  return std::make_unique<dsgd_factory>();
}

} // namespace caps
