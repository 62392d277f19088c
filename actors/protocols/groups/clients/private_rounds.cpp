// Client-level differential privacy for `client_group` and `client_model`:
// DP-FedAvg (McMahan et al. 2018, with flat clipping and the fixed denominator)
// and adaptive clipping (Andrew et al. 2021). Updates are clipped and noised by
// the server, or by each client in the mode `clients`. With adaptive clipping,
// each update also casts a noised vote on whether it was within the clipping
// norm.

#include "actors/protocols/groups/clients/private_rounds.hpp"

#include "actors/protocols/core/state_table.hpp"
#include "actors/protocols/groups/clients/round_fields.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

constexpr auto clip_norm_field = "@clip_norm";
/// 1/2 if the update needed no clipping and otherwise -1/2, plus noise.
constexpr auto vote_field = "@vote";

/// Keep the noise from underflowing or overflowing.
constexpr double clip_norm_min = 1e-30;
constexpr double clip_norm_max = 1e30;

/// The votes take a part of the budget (Andrew et al. 2021, theorem 1).
double update_noise_multiplier(const privacy_budget& budget) {
  auto total = budget.mechanism().noise_multiplier;
  const auto& adaptive = budget.config().adaptive;
  if (adaptive.quantile == 0)
    return total;
  return total / std::sqrt(1 - std::pow(total / (2 * adaptive.count_noise), 2));
}

double vote(bool is_unclipped) {
  return is_unclipped ? 0.5 : -0.5;
}

at::Tensor only_delta(const named_values& upload, const at::Tensor& weights) {
  if (upload.fields().size() != 1 || !upload.contains("delta"))
    throw error("client-level privacy needs an upload with the single field "
                "\"delta\"; change the protocol, or use privacy.level = "
                "\"sample\"");
  require_like(upload["delta"], weights, "message field 'delta'");
  return upload["delta"];
}

/// The noise does not hide whether a client uploads, or after how many steps,
/// so neither may depend on its data.
void require_fixed_round(bool holds) {
  if (!holds)
    throw error("with privacy.noise_at = \"clients\", a round must be one call "
                "of train with the configured local steps, followed by upload; "
                "change the protocol, or let the server add the noise");
}

} // namespace

private_aggregator::private_aggregator(privacy_budget& budget, int64_t clients)
  : budget_(budget), expected_clients_(budget.config().client_rate
                                       * static_cast<double>(clients)),
    clip_norm_(budget.config().clip_norm) {}

std::vector<node_id>
private_aggregator::sample(const std::vector<node_id>& available,
                           int64_t round) const {
  if (round <= aggregated_round_)
    throw error("client-level privacy allows one gather per round; call "
                "finish_step after each");
  return budget_.random("clients", round)
    .sample(available, budget_.config().client_rate);
}

void private_aggregator::extend(named_values& broadcast) const {
  if (budget_.config().mode == privacy_mode::clients)
    broadcast.set({clip_norm_field, clip_norm_});
}

at::Tensor private_aggregator::aggregate(const event& replies, int64_t round,
                                         const at::Tensor& weights) {
  aggregated_round_ = round;
  const auto& adaptive = budget_.config().adaptive;
  auto result = at::zeros_like(weights);
  double votes = 0;
  if (budget_.config().mode == privacy_mode::clients) {
    // The clients have clipped and noised their uploads, so only sum them.
    for (const auto& upload : replies.received) {
      require_like(upload["delta"], weights, "message field 'delta'");
      result.add_(upload["delta"], 1 / expected_clients_);
      votes += adaptive.quantile > 0 ? upload.values.scalar(vote_field) : 0;
    }
  } else if (auto random = budget_.spend()) {
    // `spend` returns nothing once the privacy budget is used up; the result
    // then stays zero. Clipping bounds each client's influence, which the noise
    // then hides. Divide by the expected count, because the actual one is
    // secret.
    clipped_sum sum{weights, clip_norm_};
    for (const auto& upload : replies.received)
      votes += vote(sum.add(only_delta(own_fields(upload.values), weights)));
    result = std::move(sum).release(update_noise_multiplier(budget_),
                                    expected_clients_, *random);
    if (adaptive.quantile > 0)
      votes = random->add_noise(votes, adaptive.count_noise);
  }
  // Adaptive clipping: shrink the norm if more than the target quantile of the
  // updates were within it, and grow it otherwise.
  if (adaptive.quantile > 0 && std::isfinite(votes)) {
    auto excess = votes / expected_clients_ + 0.5 - adaptive.quantile;
    clip_norm_
      = std::clamp(clip_norm_ * std::exp(-adaptive.learning_rate * excess),
                   clip_norm_min, clip_norm_max);
  }
  return result;
}

void private_aggregator::visit_state(state_visitor& visitor) {
  visit_value(visitor, "clip_norm", clip_norm_);
  visit_value(visitor, "aggregated_round", aggregated_round_);
}

void private_uploader::begin_round(const named_values& broadcast,
                                   int64_t steps) {
  // The noise grows with the clipping norm, so the server may choose it.
  clip_norm_ = broadcast.scalar(clip_norm_field);
  if (!(clip_norm_ >= clip_norm_min && clip_norm_ <= clip_norm_max))
    throw error("the server sent a clipping norm that is out of range");
  steps_ = steps;
  gradients_ = 0;
  // Pay before the data is touched, so that a round counts however it ends.
  unused_steps_ += std::exchange(paid_steps_, budget_.spend() ? 1 : 0);
}

void private_uploader::count_gradient() {
  require_fixed_round(++gradients_ <= steps_);
}

void private_uploader::check_idle() const {
  require_fixed_round(steps_ == 0);
}

named_values private_uploader::privatize(const named_values& upload,
                                         int64_t steps,
                                         const at::Tensor& weights) {
  require_fixed_round(steps_ > 0 && gradients_ == steps_ && steps == steps_);
  steps_ = 0;
  auto delta = only_delta(upload, weights);
  const auto& adaptive = budget_.config().adaptive;
  named_values result{{"delta", at::zeros_like(delta)}};
  double noised_vote = 0;
  // An unpaid round has no budget left, unless a snapshot has restored it.
  if (std::exchange(paid_steps_, 0) > 0 || budget_.spend()) {
    auto random = budget_.noise_of_last_step(unused_steps_);
    clipped_sum sum{delta, clip_norm_};
    auto is_unclipped = sum.add(delta);
    if (adaptive.quantile > 0)
      noised_vote = random.add_noise(vote(is_unclipped), adaptive.count_noise);
    result.set(
      {"delta", std::move(sum).release(update_noise_multiplier(budget_),
                                       /*denominator=*/1, random)});
  }
  if (adaptive.quantile > 0)
    result.set({vote_field, noised_vote});
  return result;
}

void private_uploader::visit_state(state_visitor& visitor) {
  visit_value(visitor, "clip_norm", clip_norm_);
  visit_value(visitor, "steps", steps_);
  visit_value(visitor, "gradients", gradients_);
  visit_unless_zero(visitor, "paid_steps", paid_steps_);
  visit_unless_zero(visitor, "unused_steps", unused_steps_);
}

} // namespace caps
