// Lets the diagnosis name the protocol handler in which the weights first went
// wrong. During a simulation, it measures how far each handler call moves the
// weights, and keeps the first "jump": a change far larger than the earlier
// ones.

#include "runtime/recording/replay/interventions/weight_watch.hpp"

#include "actors/node/node_context.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// A jump exceeds the earlier changes by this factor.
constexpr double jump_factor = 4;

/// A jump is also at least this fraction of the weights' norm. The larger
/// fraction applies until a handler has made `early_changes` changes.
constexpr double jump_share = 0.02;
constexpr double early_jump_share = 0.25;
constexpr size_t early_changes = 4;

double l2_norm(const at::Tensor& tensor) {
  return tensor.to(at::kDouble).norm().item<double>();
}

} // namespace

weight_watch::weight_watch(const run_plan& plan, bool has_normal_start)
  : plan_(plan), trusted_changes_(has_normal_start ? early_changes : 0),
    paths_(plan.nodes.size()) {}

void weight_watch::enter(node_context& node, std::string_view handler) {
  // Credit the changes so far to the outer handler before a nested one runs.
  if (!running_.empty())
    measure(node);
  running_.emplace_back(handler);
  before_ = node.parameters().weights().read();
  step_ = node.step();
  const auto& duties = plan_.nodes[static_cast<size_t>(node.id())].duties;
  // A federated client idles between its rounds with placeholder weights. A
  // change from or to them is not training, so `measure` ignores it.
  if (duties.idles && !placeholder_.defined())
    placeholder_ = before_;
  if (duties.applies_optimizer)
    rate_max_ = std::max(rate_max_, node.optimizer_settings().learning_rate());
}

void weight_watch::leave(node_context& node) {
  measure(node);
  running_.pop_back();
  before_ = node.parameters().weights().read();
}

void weight_watch::measure(node_context& node) {
  auto id = static_cast<size_t>(node.id());
  auto after = node.parameters().weights().read();
  if (after.is_same(before_) || first_jump_
      || (plan_.nodes[id].duties.idles
          && (before_.equal(placeholder_) || after.equal(placeholder_))))
    return;
  auto change = l2_norm(after.sub(before_));
  auto norm = l2_norm(before_);
  if (is_abnormal(change, norm)) {
    first_jump_ = {.node = node.id(),
                   .step = step_ + 1,
                   .handler = running_.back(),
                   .change = change,
                   .norm_before = norm,
                   .norm_after = l2_norm(after)};
  } else if (change > 0) {
    auto& earlier = handlers_[running_.back()];
    earlier = {earlier.count + 1, std::max(earlier.largest, change)};
    paths_[id] += change;
    if (trusted_changes_ > 0)
      --trusted_changes_;
  }
}

bool weight_watch::is_abnormal(double change, double norm) {
  if (!std::isfinite(change))
    return true;
  if (const auto& earlier = handlers_[running_.back()];
      earlier.count >= early_changes)
    return change > std::max(jump_factor * earlier.largest, jump_share * norm);
  // The handler has too few earlier changes to compare with. A first
  // synchronization may span all local steps so far, so compare with their sum.
  // `trusted_changes_` exempts the first changes of a run that is known to
  // start well.
  // Without shared initial weights, a first average is large by itself.
  return trusted_changes_ == 0 && plan_.training.shared_init && norm > 0
         && change
              > std::max(2 * std::ranges::max(paths_), early_jump_share * norm);
}

} // namespace caps
