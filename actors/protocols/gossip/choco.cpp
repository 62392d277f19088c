#include "actors/protocols/gossip/choco.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/compressed_payload.hpp"
#include "actors/protocols/base/peer_protocol.hpp"
#include "actors/protocols/base/replica_sync.hpp"
#include "models/compression/compressor.hpp"
#include "models/consensus/choco.hpp"
#include "models/kernels/difference.hpp"
#include "models/optim/update.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros_like.h>

#include <algorithm>

namespace caps {

namespace {

struct choco_options {
  /// 0 derives it from the compressor.
  double step_size = 0;
  std::string compressor = "top_k";
  /// Factory and options of the selected compressor.
  std::shared_ptr<compressor_factory> factory
    = built_in_compressors().at("top_k").factory();
};

class choco_protocol final : public peer_protocol {
public:
  choco_protocol(node_context& node, const choco_options& options)
    : peer_protocol(node, exchange_order::exchange_within_update),
      step_size_(options.step_size), compressor_(options.factory->make()),
      sync_(node) {
    // The iteration diverges if nodes move toward the public copies faster than
    // the copies follow them.
    if (step_size_ == 0)
      step_size_ = std::min(0.5, compressor_->retained_fraction(
                                   node.parameters().layout().numel()));
  }

  caf::behavior behavior() override {
    return handlers_for<compressed_difference, parameters>(
      [this](const compressed_difference& x) { take(x); },
      [this](const parameters& x) { take(x); });
  }

  bool visit_state(state_visitor& visitor) override {
    peer_protocol::visit_state(visitor);
    visit_value(visitor, "public_copy", public_copy_);
    visit_value(visitor, "copies", copies_);
    visit_value(visitor, "difference", difference_);
    sync_.visit_state(visitor);
    context().visit_serialized(visitor, "change", change_);
    return true;
  }

private:
  void begin() override {
    const auto& start = context().parameters().weights().read();
    auto copy = [&] {
      return context().shared_init() ? start.clone() : at::zeros_like(start);
    };
    public_copy_ = copy();
    for (size_t i = 0; i < mixing().size(); ++i)
      copies_.push_back(copy());
    difference_ = at::empty_like(start);
    sync_.begin(0, is_late_joiner());
  }

  bool edges_changed(const edge_changes& x) override {
    edge_changes::remap(copies_, x.in,
                        [&](size_t) { return at::zeros_like(public_copy_); });
    sync_.edges_changed(x);
    return true;
  }

  bool is_usable(size_t index) const override { return sync_.is_valid(index); }

  bool needs_every_message() const override { return true; }

  void take(const compressed_difference& x) {
    auto i = index_of(x.stamp.source);
    if (!sync_.receive(i, x.stamp.step, replica_sync::content::delta))
      return;
    auto content = to_compressed(x.content, difference_.numel(),
                                 difference_.scalar_type());
    add_decompressed(content, 1, copies_[i]);
  }

  /// A neighbor's full public copy, or its request for this node's.
  void take(const parameters& x) {
    auto i = index_of(x.stamp.source);
    if (!sync_.receive(i, x))
      return;
    auto copy = context().accept(x.stamp, x.weights);
    if (copy.defined())
      copies_[i] = copy.clone();
  }

  /// Takes the local step and applies its compressed delta to the public copy.
  void prepare() override {
    auto& weights = context().parameters().weights();
    caps::update(context().optimizer(), weights,
                 context().parameters().gradient().read());
    difference(weights.read(), public_copy_, difference_);
    auto change = compressor_->compress(difference_, context().stream());
    add_decompressed(change, 1, public_copy_);
    // The output of a lossless compressor aliases its input.
    if (compressor_->is_exact())
      difference_ = at::empty_like(difference_);
    change_ = to_payload(change);
  }

  void send_to(size_t index) override {
    switch (sync_.next_message(index)) {
      case replica_sync::content::delta:
        send(index, compressed_difference{{}, change_});
        break;
      case replica_sync::content::full_copy:
        send(index, parameters{{}, to_payload(public_copy_.clone())});
        break;
      case replica_sync::content::request:
        send(index, parameters{});
        break;
    }
  }

  void update() override {
    auto& weights = context().parameters().weights();
    weights.renew([&](const at::Tensor& next) {
      choco_average(weights.read(), public_copy_, active_of(copies_),
                    active_of(mixing()), step_size_, next);
    });
  }

  double step_size_;
  std::unique_ptr<compressor> compressor_;
  /// This node's parameters as replicated at its neighbors.
  at::Tensor public_copy_;
  /// Public copies of the in-neighbors.
  std::vector<at::Tensor> copies_;
  at::Tensor difference_;
  compressed_payload change_;
  replica_sync sync_;
};

class choco_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.real("step_size", options_.step_size, {.min = 0, .max = 1},
                 "consensus step size gamma; 0: ratio for random_k, 5 times "
                 "ratio for top_k, and at most 0.5");
    auto known = built_in_compressors();
    auto names = known.names();
    auto before = options_.compressor;
    visitor.choice("compressor", options_.compressor,
                   {names.begin(), names.end()},
                   "compressor for the parameter deltas");
    if (options_.compressor != before)
      options_.factory = known.at(options_.compressor).factory();
    options_.factory->describe(visitor);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<choco_protocol>(node, options_);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.buffers = true};
  }

  /// A dropped delta leaves a public copy permanently out of sync.
  bool tolerates_drops() const override { return false; }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, "choco_sgd");
    require_every_step(node, "choco_sgd");
  }

private:
  choco_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> choco_sgd() {
  return std::make_unique<choco_factory>();
}

} // namespace caps
