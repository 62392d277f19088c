// Draws the initial parameters of a whole model into its flat vector, and fills
// its buffers with their initial values. It is used when a model brings no
// weights of its own.

#include "messages/base/errors.hpp"
#include "models/nets/net.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <ATen/core/grad_mode.h>
#include <ATen/ops/empty.h>

#include <cmath>

namespace caps {

namespace {

/// Initializes one parameter in host memory. `uniform_fan_in` matches
/// LibTorch's layers, whose Kaiming initialization with a = sqrt(5) has the
/// bound 1/sqrt(fan_in).
void draw(const parameter_entry& entry, initialization scheme,
          const at::Generator& generator, at::Tensor& values) {
  if (entry.initial_std) {
    values.normal_(0, *entry.initial_std, generator);
    return;
  }
  auto fan_in = static_cast<double>(entry.fan_in);
  // A scenario may override a parameter's role for optimizers and compressors,
  // but that must not change its initial values.
  auto role = entry.default_role;
  auto is_he = scheme == initialization::he;
  if (role == parameter_role::norm_weight)
    values.fill_(1);
  else if (role == parameter_role::norm_bias || (is_he && !is_weight(role)))
    values.zero_();
  else if (is_he)
    values.normal_(0, std::sqrt(2 / fan_in), generator);
  else
    values.uniform_(-1 / std::sqrt(fan_in), 1 / std::sqrt(fan_in), generator);
}

} // namespace

void initialize(const parameter_layout& layout, initialization scheme,
                const at::Generator& generator, const at::Tensor& weights,
                const at::Tensor& buffers) {
  if (!generator.defined()) // LibTorch would use its global generator
    throw error("cannot initialize parameters without a random generator");
  at::NoGradGuard no_grad;
  // Draw in host memory, so that the values do not depend on the device.
  auto host = [](const at::Tensor& like) {
    return like.is_cpu()
             ? like
             : at::empty(like.sizes(), like.options().device(at::kCPU));
  };
  auto flat = host(weights);
  auto parameters = parameter_views(layout, flat);
  for (size_t i = 0; i < parameters.size(); ++i)
    draw(layout.entries()[i], scheme, generator, parameters[i]);
  weights.copy_(flat);
  auto flat_buffers = host(buffers);
  auto views = buffer_views(layout, flat_buffers);
  for (size_t i = 0; i < views.size(); ++i)
    views[i].fill_(layout.buffers()[i].initial);
  buffers.copy_(flat_buffers);
}

} // namespace caps
