#include "actors/protocols/gossip/gradient_tracking.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/bias_correction.hpp"
#include "models/consensus/gradient_tracking.hpp"
#include "models/optim/update.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

namespace caps {

namespace {

class gradient_tracking_protocol final : public bias_correction {
public:
  explicit gradient_tracking_protocol(node_context& node)
    : bias_correction(node, exchange_order::exchange_within_update),
      tracker_(node.parameters().weights().read().numel(),
               node.parameters().weights().read().options()) {}

  caf::behavior behavior() override {
    return handlers_with_repair<tracked_parameters>(
      [this](const tracked_parameters& x) { take(x); });
  }

  bool visit_state(state_visitor& visitor) override {
    bias_correction::visit_state(visitor);
    visit_value(visitor, "tracker", tracker_);
    visit_value(visitor, "previous", previous_);
    visit_value(visitor, "weights_received", weights_received_);
    visit_value(visitor, "trackers_received", trackers_received_);
    return true;
  }

private:
  void begin() override {
    const auto& start = context().parameters().weights().read();
    previous_ = at::zeros_like(start);
    weights_received_.assign(mixing().size(), start);
    trackers_received_.assign(mixing().size(), at::zeros_like(start));
  }

  void take(const tracked_parameters& x) {
    auto weights = context().accept(x.stamp, x.weights);
    auto tracker = context().accept(x.stamp, x.tracker);
    if (!weights.defined() || !tracker.defined())
      return;
    auto i = index_of(x.stamp.source);
    weights_received_[i] = std::move(weights);
    trackers_received_[i] = std::move(tracker);
  }

  /// Updates the tracker and steps along it.
  void prepare() override {
    tracker_.renew([&](const at::Tensor& tracker) {
      track_gradient(tracker_.read(), context().parameters().gradient().read(),
                     previous_, tracker);
    });
    caps::update(context().optimizer(), context().parameters().weights(),
                 tracker_.read());
  }

  void send_regular(size_t index) override {
    send(index, tracked_parameters{{},
                                   context().weights_payload(),
                                   to_payload(tracker_.read())});
  }

  /// Resets the tracker, so that the trackers again sum to the gradients of the
  /// live nodes.
  bool edges_changed(const edge_changes& x) override {
    const auto& own = context().parameters().weights().read();
    edge_changes::remap_or(weights_received_, x.in, own);
    previous_ = at::zeros_like(own);
    edge_changes::remap_or(trackers_received_, x.in, previous_);
    tracker_ = flat_buffer{own.numel(), own.options()};
    return true;
  }

  /// The correction is the tracker minus the last gradient.
  void shift_correction(const at::Tensor& change) override {
    tracker_.writable().add_(change);
  }

  void apply_rule() override {
    mix(context().parameters().weights(), weights_received_);
    record_flows(tracker_.read(), trackers_received_, mixing());
    mix(tracker_, trackers_received_);
  }

  void mix(flat_buffer& own, const std::vector<at::Tensor>& received) {
    own.renew([&](const at::Tensor& next) {
      average_active(own.read(), received, next);
    });
  }

  /// The tracker of the mean gradient, averaged after every step.
  flat_buffer tracker_;
  /// Gradient of the previous step.
  at::Tensor previous_;
  /// Latest parameters and tracker of each neighbor.
  std::vector<at::Tensor> weights_received_;
  std::vector<at::Tensor> trackers_received_;
};

class gradient_tracking_factory final : public protocol_factory {
public:
  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<gradient_tracking_protocol>(node);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.buffers = true};
  }

  /// After a drop, the trackers would no longer sum to the gradients.
  bool tolerates_drops() const override { return false; }

  /// Mixing stale trackers does not preserve their sum.
  std::vector<communication_mode> modes() const override {
    return {communication_mode::sync};
  }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 2);
  }

  void check(const node_setting& node) const override {
    require_undirected(node, "gradient_tracking");
    require_every_step(node, "gradient_tracking");
  }
};

} // namespace

std::unique_ptr<protocol_factory> gradient_tracking() {
  return std::make_unique<gradient_tracking_factory>();
}

} // namespace caps
