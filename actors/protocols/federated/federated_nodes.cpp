#include "actors/protocols/federated/federated_nodes.hpp"

#include "models/optim/update.hpp"
#include "models/rules/distance.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Returns where clipping starts in the first round: at the global model if
/// most values are models, and at zero if they are differences.
at::Tensor first_center(const std::vector<at::Tensor>& values,
                        const at::Tensor& weights) {
  auto zeros = at::zeros_like(values.front());
  if (zeros.sizes() != weights.sizes() || zeros.dtype() != weights.dtype())
    return zeros;
  auto models = std::ranges::count_if(values, [&](const at::Tensor& x) {
    return distance(x, weights) < distance(x, zeros);
  });
  return 2 * models > std::ssize(values) ? weights : zeros;
}

} // namespace

void federated_node::set_weights(const at::Tensor& value) {
  require_like(value, weights(), "the argument of set_weights");
  context_.parameters().weights().adopt(value.contiguous());
}

void federated_node::optimizer_step(const at::Tensor& direction) {
  require_like(direction, weights(), "the argument of optimizer_step");
  used_optimizer_ = true;
  update(optimizer(), context_.parameters().weights(), direction.contiguous());
}

at::Tensor federated_server::mean(std::string_view field) const {
  std::vector<at::Tensor> values;
  for (const auto& x : uploads_)
    values.push_back(x.message[field]);
  return mean(values);
}

at::Tensor federated_server::mean(const std::vector<at::Tensor>& values) const {
  auto call = means_++;
  if (!aggregation_.needs_center())
    return combine(aggregation_, values, {});
  centers_.resize(std::max(centers_.size(), means_));
  centers_[call] = combine(aggregation_, values, centers_[call]);
  return centers_[call].clone(); // the caller may modify it
}

at::Tensor federated_server::combine(const aggregation_rule& rule,
                                     const std::vector<at::Tensor>& values,
                                     const at::Tensor& center) const {
  if (values.size() != uploads_.size() || values.empty())
    throw error(fmt::format("mean needs one tensor per upload, but got {} for "
                            "{} uploads",
                            values.size(), uploads_.size()));
  const auto& first = values.front();
  if (!first.defined()
      || (first.scalar_type() != at::kFloat
          && first.scalar_type() != at::kDouble))
    throw error(fmt::format("mean needs float32 or float64 values, not {}",
                            describe_tensor(first)));
  double total = 0;
  std::vector<at::Tensor> flat;
  for (size_t i = 0; i < values.size(); ++i) {
    require_like(values[i], first, "each argument of mean");
    flat.push_back(values[i].contiguous().view(-1));
    total += uploads_[i].weight;
  }
  std::vector<double> shares;
  for (const auto& x : uploads_)
    shares.push_back(x.weight / total);
  auto result = at::empty({first.numel()}, first.options());
  if (center.defined()) {
    require_like(center, first, "the result of mean in the previous round");
    result.copy_(center.view(-1));
  } else if (rule.needs_center()) {
    result.copy_(first_center(flat, weights()));
  }
  rule.aggregate(flat, shares, result, result);
  return first.dim() == 1 ? result : result.view(first.sizes());
}

} // namespace caps
