// The Muon optimizer (Jordan et al. 2024), which orthogonalizes the update of
// each matrix. The header gives the equations. Muon updates only a model's
// hidden matrices; the factory gives all other parameters to AdamW.

#include "models/optim/muon.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/prefixed_options.hpp"
#include "models/optim/per_tensor_optimizer.hpp"

#include <ATen/ops/addmm.h>
#include <ATen/ops/cat.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include "models/tensor/memory_traffic.hpp"
#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Moves the singular values of a matrix close to 1 by the quintic
/// Newton-Schulz iteration of Jordan et al.
at::Tensor newton_schulz(at::Tensor x, int64_t steps) {
  constexpr double a = 3.4445, b = -4.7750, c = 2.0315, norm_min = 1e-7;
  if (x.size(0) > x.size(1)) // the transpose has the smaller Gram matrix
    return newton_schulz(x.t(), steps).t();
  // The Frobenius norm bounds the singular values, so they start at 1 or below.
  x = x.div(x.norm().clamp_min(norm_min));
  for (int64_t i = 0; i < steps; ++i) {
    // X = a X + (b G + c G G) X, with G = X X^T.
    auto gram = x.mm(x.t());
    x = at::addmm(x, at::addmm(gram, gram, gram, b, c), x, a);
  }
  return x;
}

double muon_scale(const muon_options& options, double rows, double columns) {
  return options.adjust_lr == "original"
           ? std::sqrt(std::max(1.0, rows / columns))
           : 0.2 * std::sqrt(std::max(rows, columns));
}

/// Returns the parameters that Muon updates.
std::vector<parameter_entry>
muon_matrices(const parameter_layout& model,
              const std::vector<std::string>& adamw_patterns) {
  auto result = model.entries();
  if (result.empty())
    return result;
  // The user's patterns replace the default choice of AdamW for embeddings and
  // output weights.
  for (const auto& pattern : adamw_patterns)
    for (auto i : model.matching(pattern, "optimizer.adamw_parameters"))
      result[i].role = parameter_role::other;
  std::erase_if(result, [&](const parameter_entry& entry) {
    auto is_hidden = entry.role != parameter_role::embedding
                     && entry.role != parameter_role::output;
    auto shape = entry.matrices();
    return !is_weight(entry.role) || (!is_hidden && adamw_patterns.empty())
           || shape.rows < 2 || shape.columns < 2;
  });
  if (result.empty())
    throw input_error(
      "muon: no hidden weight matrix is left to optimize; use "
      "\"adamw\", or change adamw_parameters or model.parameter_roles");
  return result;
}

} // namespace

muon::muon(const muon_options& options, const matrix_shape& shape)
  : optimizer(options.learning_rate), options_(options), shape_(shape),
    scale_(muon_scale(options, static_cast<double>(shape.rows),
                      static_cast<double>(shape.columns))) {}

void muon::step(const at::Tensor& weights, const at::Tensor& gradient,
                const at::Tensor& next) {
  // Charge simulated time for 3 passes over memory (weights, gradient, result),
  // plus a read and a write of the velocity. Newton-Schulz is not charged.
  count_passes(5, weights);
  if (!velocity_.defined())
    velocity_ = at::zeros_like(weights);
  velocity_.lerp_(gradient, 1 - options_.momentum);
  auto direction = options_.nesterov
                     ? gradient.lerp(velocity_, options_.momentum)
                     : velocity_;
  auto matrices = direction.view({-1, shape_.rows, shape_.columns}).unbind();
  for (auto& matrix : matrices)
    matrix = newton_schulz(matrix, options_.ns_steps).flatten();
  auto orthogonal = shape_.count == 1 ? matrices.front() : at::cat(matrices);
  coefficient shrink = 1 - learning_rate() * options_.weight_decay;
  coefficient rate = learning_rate() * scale_;
  fused_pass(element_range{0, weights.numel()}, into(next),
             from(weights, orthogonal),
             [=](auto w, auto d) { return shrink * w - rate * d; });
}

std::map<std::string, at::Tensor*> muon::state_vectors() {
  return {{"momentum_buffer", &velocity_}};
}

void muon::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visitor.tensor("velocity", velocity_);
}

void muon_factory::describe(option_visitor& visitor) {
  visitor.real("lr", options_.learning_rate, positive(),
               "learning rate of the hidden matrices; a schedule scales "
               "adamw_lr by the same factor");
  visitor.real("momentum", options_.momentum, between_open(0, 1),
               "momentum factor: the fraction of the momentum buffer that each "
               "step keeps; 0: no momentum");
  visitor.boolean("nesterov", options_.nesterov, "use Nesterov momentum");
  visitor.real("weight_decay", options_.weight_decay, non_negative(),
               "decoupled weight decay of the hidden matrices");
  visitor.integer(
    "ns_steps", options_.ns_steps, {.min = 1, .max = 99},
    "number of Newton-Schulz iterations that orthogonalize each update");
  visitor.choice(
    "adjust_lr", options_.adjust_lr, {"original", "match_rms_adamw"},
    "how lr is scaled for each matrix. original: by sqrt(max(1, rows / "
    "columns)). match_rms_adamw: by 0.2 sqrt(max(rows, columns)), which suits "
    "a learning rate tuned for AdamW (Liu et al. 2025)");
  visitor.texts("adamw_parameters", adamw_parameters_,
                "glob patterns of the matrices that AdamW updates instead of "
                "Muon. If empty, these are the matrices with the role "
                "embedding or output. Vectors always use AdamW");
  prefixed_options adamw{"adamw_", visitor};
  adamw_.describe(adamw);
  if (options_.momentum == 0)
    visitor.mark_ineffective("nesterov", "momentum is 0");
}

std::unique_ptr<optimizer>
muon_factory::make(std::shared_ptr<const parameter_layout> layout,
                   at::TensorOptions tensor_options) const {
  // Select from the entire model: a slice may hold no matrix, or only part of
  // one.
  auto matrices = muon_matrices(layout->whole_model(), adamw_parameters_);
  auto make_one = [&](std::shared_ptr<const parameter_layout> single)
    -> std::unique_ptr<optimizer> {
    const auto& entry = single->entries().front();
    auto matrix
      = std::ranges::find(matrices, entry.name, &parameter_entry::name);
    if (matrix == matrices.end())
      return adamw_.make(std::move(single), tensor_options);
    if (matrix->numel != entry.numel)
      throw input_error(
        fmt::format("muon needs whole matrices, but '{}' is split "
                    "across servers; set protocol.servers = 1",
                    entry.name));
    return std::make_unique<muon>(options_, entry.matrices());
  };
  return std::make_unique<per_tensor_optimizer>(
    std::move(layout), options_.learning_rate, make_one);
}

} // namespace caps
