#include "tests/models/support/simulation.hpp"

#include "messages/base/random_stream.hpp"
#include "models/compression/selection.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/mixing/mixing.hpp"
#include "models/optim/adam.hpp"
#include "models/optim/delayed_nesterov.hpp"
#include "models/optim/outer_step.hpp"
#include "models/optim/sgd.hpp"
#include "models/rules/aggregation.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/d_squared.hpp"
#include "models/rules/elastic.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

namespace caps::test {

namespace {

using tensors = std::vector<at::Tensor>;

/// Base class for simulations that alternate local steps and synchronization.
class simulation {
public:
  explicit simulation(const reference& ref) : ref_(ref) {
    for (size_t i = 0; i < ref.nodes; ++i) {
      weights.push_back(to_tensor(ref.start[i]));
      gradients.push_back(at::zeros_like(weights[i]));
      inner.push_back(make_optimizer(ref));
    }
  }

  virtual ~simulation() = default;

  /// @param step counts from 0
  virtual void step(int64_t step) {
    local_steps();
    if ((step + 1) % ref_.hyper.local_steps == 0)
      end_round(step);
  }

  tensors weights;
  tensors gradients;
  std::vector<std::unique_ptr<optimizer>> inner;

protected:
  virtual void end_round(int64_t step) = 0;

  void local_steps() {
    for (size_t i = 0; i < weights.size(); ++i)
      local_step(i, weights[i]);
  }

  /// Computes the gradient of node `i` and writes its updated weights to
  /// `next`.
  void local_step(size_t i, const at::Tensor& next) {
    compute_gradient(ref_.losses[i], weights[i], gradients[i]);
    inner[i]->step(weights[i], gradients[i], next);
  }

  mixing_matrix mixing() const {
    return ref_.mixing == "uniform"
             ? uniform_mixing(ref_.neighbors)
             : metropolis_hastings_mixing(ref_.neighbors);
  }

  /// Applies the mixing matrix to one vector per node.
  tensors average_all(const mixing_matrix& by, const tensors& all) const {
    tensors result;
    for (size_t i = 0; i < all.size(); ++i) {
      tensors received;
      for (auto j : by.graph[i])
        received.push_back(all[static_cast<size_t>(j)]);
      auto place = std::ranges::count_if(
        by.graph[i], [&](int64_t j) { return j < static_cast<int64_t>(i); });
      result.push_back(at::empty_like(all[i]));
      average_in_order(all[i], by.self[i], received, by.neighbors[i],
                       static_cast<size_t>(place), result.back());
    }
    return result;
  }

  const reference& ref_;
};

/// local_sgd, and with outer optimizers diloco and slowmo.
class rounds final : public simulation {
public:
  explicit rounds(const reference& ref) : simulation(ref) {
    for (const auto& w : weights)
      if (auto rule = outer_rule())
        outer_.emplace_back(std::move(rule)).begin(w.clone());
  }

private:
  std::unique_ptr<optimizer> outer_rule() const {
    const auto& h = ref_.hyper;
    if (ref_.runs("slowmo"))
      return std::make_unique<sgd>(
        sgd_options{.learning_rate = h.slow_lr * h.learning_rate,
                    .momentum = h.slow_momentum});
    if (h.outer == "adam")
      return std::make_unique<adam>(adam_options{.learning_rate = h.outer_lr,
                                                 .beta1 = h.outer_beta1,
                                                 .beta2 = h.outer_beta2,
                                                 .eps = h.outer_eps},
                                    *ref_.layout);
    if (h.outer == "sgd")
      return std::make_unique<sgd>(sgd_options{.learning_rate = h.outer_lr,
                                               .momentum = h.outer_momentum,
                                               .nesterov = h.outer_nesterov});
    return nullptr;
  }

  void end_round(int64_t) override {
    weights = average_all(mixing(), weights);
    auto scale = ref_.runs("slowmo") ? 1 / ref_.hyper.learning_rate : 1;
    for (size_t i = 0; i < outer_.size(); ++i) {
      flat_buffer next{weights[i].numel(), weights[i].options()};
      next.writable().copy_(weights[i]);
      auto delta = next;
      outer_[i].step(next, delta, scale);
      weights[i].copy_(next.read());
    }
  }

  std::vector<outer_step> outer_;
};

class exact_diffusion_steps final : public simulation {
public:
  explicit exact_diffusion_steps(const reference& ref)
    : simulation(ref), memory_(weights) {
    for (auto& y : memory_)
      y = y.clone();
  }

private:
  void step(int64_t) override {
    auto half = weights;
    for (size_t i = 0; i < weights.size(); ++i) {
      auto local = at::empty_like(weights[i]);
      local_step(i, local);
      half[i] = at::empty_like(weights[i]);
      d_squared(weights[i], local, memory_[i], half[i]);
    }
    weights = average_all(lazy_mixing(mixing()), half);
  }

  void end_round(int64_t) override {}

  tensors memory_;
};

class sparta_steps final : public simulation {
public:
  using simulation::simulation;

private:
  void end_round(int64_t step) override {
    auto numel = weights[0].numel();
    auto seed = derive_seed(1, -1, fmt::format("elements of step {}", step));
    auto elements
      = random_index_tensor(seed, count_for_ratio(ref_.hyper.share, numel),
                            numel, simulated_device());
    tensors parts;
    for (const auto& w : weights)
      parts.push_back(w.index_select(0, elements));
    parts = average_all(mixing(), parts);
    for (size_t i = 0; i < weights.size(); ++i)
      weights[i].index_copy_(0, elements, parts[i]);
  }
};

class easgd_steps final : public simulation {
public:
  explicit easgd_steps(const reference& ref)
    : simulation(ref), center_(weights[0].clone()) {}

private:
  void step(int64_t step) override {
    if ((step + 1) % ref_.hyper.local_steps == 0)
      end_round(step);
    else
      local_steps();
  }

  /// The workers exchange with the center sequentially.
  void end_round(int64_t) override {
    auto alpha = ref_.hyper.moving_rate / static_cast<double>(ref_.nodes);
    sgd pull{{.learning_rate = alpha}};
    for (size_t i = 0; i < weights.size(); ++i) {
      compute_gradient(ref_.losses[i], weights[i], gradients[i]);
      auto gap = at::empty_like(center_);
      difference(center_, weights[i], gap);
      pull.step(center_, gap, center_);
      elastic_pull(weights[i], center_, alpha, weights[i]);
      inner[i]->step(weights[i], gradients[i], weights[i]);
    }
  }

  at::Tensor center_;
};

/// After each round, the server applies each worker's pseudo-gradient in turn.
class async_diloco_steps final : public simulation {
public:
  explicit async_diloco_steps(const reference& ref)
    : simulation(ref), theta_(weights[0].clone()),
      round_start_(ref.nodes, weights[0].clone()),
      outer_({.learning_rate = ref.hyper.outer_lr,
              .momentum = ref.hyper.outer_momentum,
              .delay = ref.hyper.outer_delay,
              .activation = ref.hyper.outer_activation},
             *ref.layout) {}

private:
  void end_round(int64_t) override {
    for (size_t i = 0; i < weights.size(); ++i) {
      auto pseudo_gradient = at::empty_like(theta_);
      difference(round_start_[i], weights[i], pseudo_gradient);
      outer_.step(theta_, pseudo_gradient, theta_);
      round_start_[i] = theta_.clone();
      weights[i].copy_(theta_);
    }
  }

  at::Tensor theta_;
  /// The server parameters that each worker last received.
  tensors round_start_;
  delayed_nesterov outer_;
};

/// Each fragment has its own schedule and outer optimizer, and is merged after
/// `overlap` steps.
class streaming_diloco_steps final : public simulation {
public:
  explicit streaming_diloco_steps(const reference& ref)
    : simulation(ref), theta_(weights[0].clone()),
      last_(static_cast<int64_t>(ref.trajectory.size()) - 1) {
    auto count = ref.hyper.fragments;
    for (int64_t i = 0; i < count; ++i) {
      auto first = theta_.numel() * i / count;
      fragments_.push_back({first, theta_.numel() * (i + 1) / count - first,
                            (i + 1) * ref.hyper.local_steps / count,
                            sgd{{.learning_rate = ref.hyper.outer_lr,
                                 .momentum = ref.hyper.outer_momentum,
                                 .nesterov = ref.hyper.outer_nesterov}}});
    }
  }

private:
  struct fragment {
    int64_t offset, numel, turn;
    sgd outer;
    int64_t back_at = 0;

    at::Tensor of(const at::Tensor& x) const {
      return x.narrow(0, offset, numel);
    }
  };

  void step(int64_t step) override {
    local_steps();
    auto made = step + 1;
    for (auto& part : fragments_) {
      if (made == part.turn)
        synchronize(part, made);
      if (made != part.back_at)
        continue;
      for (auto& w : weights)
        average(part.of(w), ref_.hyper.mix, std::array{part.of(theta_)},
                std::array{1 - ref_.hyper.mix}, part.of(w));
    }
  }

  void synchronize(fragment& part, int64_t made) {
    flat_buffer mean{part.numel, theta_.options()};
    tensors pseudo_gradients;
    for (const auto& w : weights)
      difference(part.of(theta_), part.of(w),
                 pseudo_gradients.emplace_back(at::empty_like(part.of(w))));
    aggregation_rule{}.aggregate(
      pseudo_gradients, std::vector<int64_t>(pseudo_gradients.size(), 1), mean);
    part.outer.step(part.of(theta_), mean.read(), part.of(theta_));
    part.back_at = std::min(made + ref_.hyper.overlap, last_);
    part.turn += ref_.hyper.local_steps;
    if (part.turn + ref_.hyper.local_steps > last_)
      part.turn = last_;
  }

  void end_round(int64_t) override {}

  at::Tensor theta_;
  int64_t last_;
  std::vector<fragment> fragments_;
};

/// AD-PSGD for two nodes that step simultaneously.
class ad_psgd_steps final : public simulation {
public:
  using simulation::simulation;

private:
  void step(int64_t) override {
    auto mean = weights[0].clone();
    average_uniformly(weights[0], std::span{weights}.subspan(1), mean);
    for (size_t i = 0; i < weights.size(); ++i) {
      compute_gradient(ref_.losses[i], weights[i], gradients[i]);
      inner[i]->step(mean, gradients[i], weights[i]);
    }
  }

  void end_round(int64_t) override {}
};

std::unique_ptr<simulation> simulation_of(const reference& ref) {
  if (ref.runs("exact_diffusion"))
    return std::make_unique<exact_diffusion_steps>(ref);
  if (ref.runs("sparta"))
    return std::make_unique<sparta_steps>(ref);
  if (ref.runs("easgd"))
    return std::make_unique<easgd_steps>(ref);
  if (ref.runs("async_diloco"))
    return std::make_unique<async_diloco_steps>(ref);
  if (ref.runs("streaming_diloco"))
    return std::make_unique<streaming_diloco_steps>(ref);
  if (ref.runs("ad_psgd"))
    return std::make_unique<ad_psgd_steps>(ref);
  return std::make_unique<rounds>(ref);
}

} // namespace

void simulate_paper(
  const reference& ref, int64_t steps,
  const std::function<void(int64_t, const std::vector<vector>&)>& after_step) {
  auto run = simulation_of(ref);
  auto report_step = [&](int64_t step) {
    std::vector<vector> all;
    for (const auto& w : run->weights)
      all.push_back(to_vector(w));
    after_step(step, all);
  };
  report_step(0);
  for (int64_t step = 0; step < steps; ++step) {
    run->step(step);
    report_step(step + 1);
  }
}

} // namespace caps::test
