#include "models/optim/muon.hpp"

#include "models/base/errors.hpp"
#include "models/base/name_list.hpp"
#include "models/base/prefixed_options.hpp"
#include "models/optim/per_tensor_optimizer.hpp"

#include <ATen/ops/addmm.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include <fnmatch.h>

namespace caps {

namespace {

/// Moves the singular values of a matrix close to 1 by the quintic
/// Newton-Schulz iteration of Jordan et al.
at::Tensor newton_schulz(at::Tensor x, int64_t steps) {
  constexpr double a = 3.4445, b = -4.7750, c = 2.0315, norm_min = 1e-7;
  if (x.size(0) > x.size(1)) // the transpose has the smaller Gram matrix
    return newton_schulz(x.t(), steps).t();
  x = x.div(x.norm().clamp_min(norm_min));
  for (int64_t i = 0; i < steps; ++i) {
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

/// Removes the embeddings and the output layer, which is either tied to an
/// embedding or taken to be the last weight.
void erase_embeddings_and_head(std::vector<parameter_entry>& entries) {
  auto has_tied_head = std::ranges::any_of(entries, [](const auto& x) {
    return x.is_embedding && !x.aliases.empty();
  });
  std::erase_if(entries, [](const auto& x) {
    return x.is_embedding || x.shape.size() < 2;
  });
  if (!has_tied_head && !entries.empty())
    entries.pop_back();
}

/// Removes the entries whose name or alias matches a glob pattern.
void erase_matching(std::vector<parameter_entry>& entries,
                    const std::string& pattern, const parameter_layout& model) {
  auto matches_name = [&](const std::string& name) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  };
  auto matches = [&](const parameter_entry& x) {
    return matches_name(x.name) || std::ranges::any_of(x.aliases, matches_name);
  };
  if (std::ranges::none_of(model.entries(), matches)) {
    std::vector<std::string> names;
    for (const auto& x : model.entries())
      names.push_back(x.name);
    throw input_error(fmt::format(
      "muon: '{}' in adamw_parameters matches no parameter; the model has {}",
      pattern, name_list(names)));
  }
  std::erase_if(entries, matches);
}

/// Returns the parameters that Muon updates.
std::vector<parameter_entry>
muon_matrices(const parameter_layout& model,
              const std::vector<std::string>& adamw_patterns) {
  auto result = model.entries();
  if (result.empty())
    return result;
  if (adamw_patterns.empty())
    erase_embeddings_and_head(result);
  for (const auto& pattern : adamw_patterns)
    erase_matching(result, pattern, model);
  std::erase_if(result, [](const auto& x) {
    return x.shape.size() < 2 || x.shape[0] < 2 || x.fan_in < 2;
  });
  if (result.empty())
    throw input_error("muon: no hidden weight matrix is left to optimize; use "
                      "\"adamw\", or change adamw_parameters");
  return result;
}

} // namespace

muon::muon(const muon_options& options, int64_t rows, int64_t columns)
  : optimizer(options.learning_rate), options_(options), rows_(rows),
    scale_(muon_scale(options, static_cast<double>(rows),
                      static_cast<double>(columns))) {}

void muon::step(const at::Tensor& weights, const at::Tensor& gradient,
                const at::Tensor& next) {
  if (!velocity_.defined())
    velocity_ = at::zeros_like(weights);
  velocity_.lerp_(gradient, 1 - options_.momentum);
  auto direction = options_.nesterov
                     ? gradient.lerp(velocity_, options_.momentum)
                     : velocity_;
  auto orthogonal
    = newton_schulz(direction.view({rows_, -1}), options_.ns_steps).flatten();
  coefficient shrink = 1 - learning_rate() * options_.weight_decay;
  coefficient rate = learning_rate() * scale_;
  fused_pass(element_range{0, weights.numel()}, into(next),
             from(weights, orthogonal),
             [=](auto w, auto d) { return shrink * w - rate * d; });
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
               "momentum factor");
  visitor.boolean("nesterov", options_.nesterov, "use Nesterov momentum");
  visitor.real("weight_decay", options_.weight_decay, non_negative(),
               "decoupled weight decay of the hidden matrices");
  visitor.integer("ns_steps", options_.ns_steps, {.min = 1, .max = 99},
                  "number of Newton-Schulz iterations");
  visitor.choice("adjust_lr", options_.adjust_lr,
                 {"original", "match_rms_adamw"},
                 "scaling of lr by matrix shape; match_rms_adamw suits a "
                 "learning rate tuned for AdamW (Liu et al. 2025)");
  visitor.texts("adamw_parameters", adamw_parameters_,
                "glob patterns of the matrices that use AdamW, as vectors "
                "always do; empty: embeddings and the output layer");
  prefixed_options adamw{"adamw_", visitor};
  adamw_.describe(adamw);
  if (options_.momentum == 0)
    visitor.idle("nesterov", "momentum is 0");
}

std::unique_ptr<optimizer>
muon_factory::make(std::shared_ptr<const parameter_layout> layout,
                   at::TensorOptions like) const {
  auto matrices = muon_matrices(layout->unsharded(), adamw_parameters_);
  auto result = std::make_unique<per_tensor_optimizer>(options_.learning_rate);
  for (const auto& x : layout->entries()) {
    auto matrix = std::ranges::find(matrices, x.name, &parameter_entry::name);
    if (matrix == matrices.end()) {
      auto single = std::make_shared<parameter_layout>();
      single->add(x.name, x.shape, x.kind);
      result->add(x, adamw_.make(single, like));
    } else if (matrix->numel == x.numel) {
      result->add(x, std::make_unique<muon>(options_, x.shape[0], x.fan_in));
    } else {
      throw input_error(
        fmt::format("muon needs whole matrices, but '{}' is split "
                    "across servers; set protocol.servers = 1",
                    x.name));
    }
  }
  return result;
}

} // namespace caps
