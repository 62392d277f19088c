#include "actors/protocols/federated/federated_nodes.hpp"

#include "models/kernels/linear_sum.hpp"
#include "models/optim/update.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

namespace caps {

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
  std::vector<linear_term> terms;
  for (size_t i = 0; i < flat.size(); ++i)
    terms.push_back({uploads_[i].weight / total, flat[i]});
  auto result = at::empty({first.numel()}, first.options());
  linear_sum(result, terms);
  return first.dim() == 1 ? result : result.view(first.sizes());
}

} // namespace caps
