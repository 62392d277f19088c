// The interfaces through which a `federated_algorithm` accesses a client or the
// server. The algorithm replaces the parameters instead of modifying them,
// because messages may share them.

#include "actors/protocols/presets/federated_nodes.hpp"

#include "models/optim/update.hpp"

namespace caps {

void federated_node::set_weights(const at::Tensor& value) {
  require_like(value, weights(), "the argument of set_weights");
  context_.parameters().weights().adopt(value.contiguous());
}

void federated_node::optimizer_step(const at::Tensor& direction) {
  require_like(direction, weights(), "the argument of optimizer_step");
  // The role fails if an algorithm never uses an optimizer that the scenario
  // has configured.
  used_optimizer_ = true;
  update(optimizer(), context_.parameters().weights(), direction.contiguous());
}

at::Tensor federated_server::mean(std::string_view field) const {
  std::vector<at::Tensor> values;
  for (const auto& upload : uploads_)
    values.push_back(upload.message.real(field));
  return mean(values);
}

} // namespace caps
