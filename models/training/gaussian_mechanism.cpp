// The building blocks of the subsampled Gaussian mechanism, which DP-SGD (Abadi
// et al. 2016) applies to gradients and DP-FedAvg (McMahan et al. 2018) to
// updates. Private refers to differential privacy here. To release a sum means
// to add noise to it, after which it may be shown to others.

#include "models/training/gaussian_mechanism.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/zeros.h>
#include <openssl/rand.h>

#include <cmath>
#include <limits>
#include <numbers>
#include <span>
#include <string>
#include <utility>

namespace caps {

namespace {

std::vector<uint64_t> draw_secure_bits() {
  std::vector<uint64_t> result(512);
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(result.data()),
                      static_cast<int>(std::span{result}.size_bytes()))
      != 1)
    throw error("cannot draw private noise: OpenSSL has no source of entropy");
  return result;
}

} // namespace

uint64_t private_random::next() {
  if (seeded_)
    return seeded_->next();
  if (unused_bits_.empty())
    unused_bits_ = draw_secure_bits();
  auto result = unused_bits_.back();
  unused_bits_.pop_back();
  return result;
}

double private_random::uniform() {
  return static_cast<double>((next() >> 11) + 1) * 0x1p-53;
}

/// The Box-Muller transform, which yields two values at a time.
double private_random::normal() {
  if (unused_normal_)
    return *std::exchange(unused_normal_, std::nullopt);
  // The radius needs an exponential value, -log(u). Small values of u are too
  // sparse for that: they would leave gaps in the tails, which would end at
  // 8.6. The distribution is memoryless, so draw its tail anew, with an offset.
  constexpr auto tail = 0x1p-8;
  double offset = 0;
  auto draw = uniform();
  for (; draw <= tail; draw = uniform())
    offset -= std::log(tail);
  auto radius = std::sqrt(2 * (offset - std::log(draw)));
  auto angle = 2 * std::numbers::pi * uniform();
  unused_normal_ = radius * std::sin(angle);
  return radius * std::cos(angle);
}

/// The sampler can produce only some floating-point numbers, so the low bits of
/// value + noise would reveal the value. A cell of the grid merges billions of
/// the sampler's results, and so has the probability that it has under exact
/// Gaussian noise. Rounding after the addition costs no privacy, whereas
/// rounding the value first would let one sample move it further.
double private_random::add_noise(double value, double deviation) {
  auto spacing = deviation / grid_points_per_deviation;
  if (!(spacing >= std::numeric_limits<double>::min()))
    throw error("cannot release a private value without noise");
  return std::round((value + deviation * normal()) / spacing) * spacing;
}

clipped_sum::clipped_sum(const at::Tensor& like, double clip_norm)
  : sum_(at::zeros({like.numel()}, at::kDouble)), options_(like.options()),
    clip_norm_(clip_norm) {}

bool clipped_sum::add(const at::Tensor& term) {
  auto values = term.to(sum_.options(), /*non_blocking=*/false, /*copy=*/true);
  auto norm = values.norm().item().toDouble();
  auto factor = norm > clip_norm_ ? clip_norm_ / norm : 1.0;
  // A non-finite term is added with factor 0. Skipping it would take less time,
  // which could reveal something about the data.
  sum_.add_(values.nan_to_num_(0.0, 0.0, 0.0),
            std::isfinite(norm) ? factor : 0.0);
  return norm <= clip_norm_;
}

void clipped_sum::add_clipped(const at::Tensor& terms) {
  sum_.add_(terms.to(sum_.options()));
}

at::Tensor clipped_sum::release(double noise_multiplier, double denominator,
                                private_random& random) && {
  for (auto& value :
       std::span{sum_.data_ptr<double>(), static_cast<size_t>(sum_.numel())})
    value
      = random.add_noise(value, noise_multiplier * clip_norm_) / denominator;
  return sum_.to(options_);
}

} // namespace caps
