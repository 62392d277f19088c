// Averages a peer's vector with those of its neighbors, some of which may be
// missing. The weights come from the topology's mixing matrix. If the exchange
// schedule instead forms groups in each step, such as random pairs, it supplies
// the weights. A robust rule, such as the median, may replace the mean.

#include "actors/protocols/groups/neighbors/mixing.hpp"

#include "models/rules/averaging.hpp"

#include <numeric>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// Collects the averaging weights of the group members whose message arrived.
class group_mixing_weights {
public:
  group_mixing_weights(const node_context& context, int64_t step)
    : context_(context), step_(step), equal_(step < 0) {}

  /// Includes in-neighbor `index`.
  void add(size_t index) {
    auto from = context_.in_neighbors()[index].id;
    auto share = equal_ ? std::nullopt
                        : context_.communication().schedule->share(
                            step_, from, context_.id());
    // The sender of a late message may not be in this step's group, and then
    // has no weight. Fall back to uniform weights in that case.
    equal_ = !share || *share <= 0;
    result_.push_back(share.value_or(0));
  }

  /// Returns the neighbors' weights. The self weight is 1 minus their sum.
  std::vector<double> take() {
    if (equal_)
      result_.assign(result_.size(),
                     1 / static_cast<double>(result_.size() + 1));
    return std::move(result_);
  }

private:
  const node_context& context_;
  int64_t step_;
  std::vector<double> result_;
  bool equal_;
};

} // namespace

/// `fresh` marks the in-neighbors to include. A negative `step` is an exchange
/// before the first step, for which the schedule has no weights.
void average_received(const node_context& context, int64_t step,
                      const at::Tensor& own,
                      const std::vector<at::Tensor>& received,
                      const std::vector<bool>& fresh, const at::Tensor& next,
                      const aggregation_rule& rule) {
  const auto& all = context.in_neighbors();
  auto averages_in_groups
    = context.communication().schedule->averages_in_groups();
  group_mixing_weights of_group{context, step};
  std::vector<at::Tensor> inputs;
  std::vector<double> shares;
  // Select the vectors that have arrived, and find this node's place among
  // their senders, for the summation in id order. That order gives nodes with
  // equal inputs the same bits.
  size_t place = 0;
  for (size_t i = 0; i < all.size(); ++i) {
    if (!fresh[i])
      continue;
    inputs.push_back(received[i]);
    if (averages_in_groups)
      of_group.add(i);
    else
      shares.push_back(all[i].weight);
    if (all[i].id < context.id())
      place = inputs.size();
  }
  if (averages_in_groups)
    shares = of_group.take();
  if (!rule.is_mean())
    return rule.mix(own, inputs, shares, next);
  // The node takes over the weight of missing neighbors, so that the weights
  // still sum to 1.
  auto kept = !averages_in_groups && inputs.size() == all.size()
                ? context.self_weight()
                : 1 - std::accumulate(shares.begin(), shares.end(), 0.0);
  average_in_order(own, kept, inputs, shares, place, next);
}

/// Unlike `average_received`, this always uses the mixing matrix, does not sum
/// in id order, and may work in place.
void average_active(const node_context& context, const at::Tensor& own,
                    const std::vector<at::Tensor>& received,
                    const std::vector<bool>& active, const at::Tensor& next,
                    const aggregation_rule& rule) {
  const auto& all = context.in_neighbors();
  auto self_weight = context.self_weight();
  std::vector<double> weights;
  weights.reserve(all.size());
  for (size_t i = 0; i < all.size(); ++i)
    if (active[i])
      weights.push_back(all[i].weight);
    else
      self_weight += all[i].weight;
  auto inputs = select_fresh<at::Tensor>(received, active);
  if (rule.is_mean())
    average(own, self_weight, inputs, weights, next);
  else
    rule.mix(own, inputs, weights, next);
}

} // namespace caps
