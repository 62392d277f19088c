// Averages a peer's vector with those of its neighbors, some of which may be
// missing. The weights come from the topology's mixing matrix. If the exchange
// schedule instead forms groups in each step, such as random pairs, it supplies
// the weights. A robust rule, such as the median, may replace the mean.

#include "actors/protocols/groups/neighbors/mixing.hpp"

#include "models/rules/averaging.hpp"

#include <algorithm>
#include <numeric>

namespace caps {

namespace {

/// Returns the schedule's weights of the in-neighbors marked `fresh`. The self
/// weight is 1 minus their sum.
std::vector<double> shares_in_group(const node_context& context, int64_t step,
                                    const std::vector<bool>& fresh) {
  const auto& all = context.in_neighbors();
  const auto& schedule = *context.communication().schedule;
  std::vector<double> shares;
  for (size_t i = 0; i < all.size(); ++i)
    if (fresh[i])
      shares.push_back(
        step < 0 ? 0
                 : schedule.share(step, all[i].id, context.id()).value_or(0));
  // The schedule has no weights before the first step, nor for the sender of a
  // late message that is not in this step's group. Use uniform weights then.
  if (std::ranges::any_of(shares, [](double share) { return share <= 0; }))
    std::ranges::fill(shares, 1 / static_cast<double>(shares.size() + 1));
  return shares;
}

} // namespace

void average_received(const node_context& context, int64_t step,
                      const at::Tensor& own,
                      const std::vector<at::Tensor>& received,
                      const std::vector<bool>& fresh, const at::Tensor& next,
                      const aggregation_rule& rule) {
  const auto& all = context.in_neighbors();
  auto averages_in_groups
    = context.communication().schedule->averages_in_groups();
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
    if (!averages_in_groups)
      shares.push_back(all[i].weight);
    if (all[i].id < context.id())
      place = inputs.size();
  }
  if (averages_in_groups)
    shares = shares_in_group(context, step, fresh);
  if (!rule.is_mean())
    return rule.mix(own, inputs, shares, next);
  // The node takes over the weight of missing neighbors, so that the weights
  // still sum to 1.
  auto kept = !averages_in_groups && inputs.size() == all.size()
                ? context.self_weight()
                : 1 - std::accumulate(shares.begin(), shares.end(), 0.0);
  average_in_order(own, kept, inputs, shares, place, next);
}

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
