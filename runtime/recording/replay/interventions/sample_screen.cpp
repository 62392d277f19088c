#include "runtime/recording/replay/interventions/sample_screen.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/empty.h>

#include <algorithm>

namespace caps {

namespace {

constexpr uint64_t probe_pairs = 2;
constexpr size_t typical_samples = 24;

/// An extreme sample exceeds a typical one by one of these factors. A squared
/// error grows with the square of the gradient.
constexpr batch_result extreme_sample_factors{100, 10, 10};

/// A huge input that happens to be classified correctly has no gradient.
constexpr double saturated_norm = 1e-2;

/// Samples are examined singly if their group exceeds a typical sample.
constexpr size_t screened_together = 8;
constexpr double suspect_group_factor = 1.5;

} // namespace

sample_screen::sample_screen(const run_plan& plan, const read_guard& guard)
  : model_(plan, guard) {
  const auto& initial = model_.vectors().weights().read();
  element_range output{0, 0};
  for (const auto& entry : plan.training.layout().entries())
    if (entry.shape.size() > 1)
      output = {entry.offset, entry.numel};
  for (uint64_t seed = 0; seed < probe_pairs; ++seed) {
    auto signs = at::empty({initial.numel()})
                   .uniform_(-1, 1, at::detail::createCPUGenerator(seed))
                   .sign_();
    auto weights = initial.mul(signs.to(initial.options()));
    add_probe(weights.clone());
    // With the last matrix negated, no sample is classified correctly by both.
    weights.narrow(0, output.offset, output.numel).neg_();
    add_probe(std::move(weights));
  }
}

void sample_screen::add_probe(at::Tensor weights) {
  std::vector<batch_result> results;
  for (const auto& batches : model_.first_batches(typical_samples))
    results.push_back(evaluate(weights, batches.front().node,
                               std::span{batches.front().samples}.first(1)));
  auto median = [&](double batch_result::* field) {
    std::ranges::sort(results, {}, field);
    return results.at((results.size() - 1) / 2).*field;
  };
  batch_result typical{median(&batch_result::loss), median(&batch_result::norm),
                       median(&batch_result::buffers)};
  if (std::isfinite(typical.loss + typical.norm + typical.buffers))
    probes_.push_back({std::move(weights), typical});
}

batch_result sample_screen::evaluate(const at::Tensor& weights, node_id node,
                                     std::span<const int64_t> samples) {
  mini_batch batch{.samples = {samples.begin(), samples.end()}, .node = node};
  if (samples.size() == 1) // batch normalization needs two
    batch.samples.push_back(samples.front());
  return model_.evaluate(weights, batch);
}

bool sample_screen::is_extreme(node_id node, int64_t sample) {
  const auto& factors = extreme_sample_factors;
  size_t high = 0, ordinary = 0;
  for (const auto& [weights, typical] : probes_) {
    auto result = evaluate(weights, node, {&sample, 1});
    batch_result limit{typical.loss * factors.loss, typical.norm * factors.norm,
                       typical.buffers * factors.buffers};
    if (excess_over(result, limit) > 1)
      ++high;
    else if (result.norm >= saturated_norm * typical.norm && ++ordinary > 1)
      return false;
  }
  return high >= probe_pairs;
}

std::vector<int64_t> sample_screen::find(node_id node,
                                         std::span<const int64_t> samples) {
  std::vector<int64_t> result;
  while (!samples.empty()) {
    auto group = samples.first(std::min(samples.size(), screened_together));
    samples = samples.subspan(group.size());
    auto stands_out = [&](const probe& at) {
      return excess_over(evaluate(at.weights, node, group), at.typical)
             > suspect_group_factor;
    };
    if (std::ranges::any_of(probes_, stands_out))
      std::ranges::copy_if(group, std::back_inserter(result),
                           [&](int64_t x) { return is_extreme(node, x); });
  }
  return result;
}

} // namespace caps
