// Holds out training samples for validation. The samples are put in a random
// order, of which the validation set is the beginning, or a slice for a fold.

#include "runtime/engine/planning/validation_split.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace caps {

namespace {

random_stream validation_stream(const scenario& scenario) {
  return {scenario.held_out_seed(), no_node, "validation"};
}

} // namespace

held_out validation_split(const scenario& scenario, int64_t size) {
  auto stream = validation_stream(scenario);
  return scenario.folds > 0
           ? hold_out_fold(size, scenario.folds, scenario.fold, stream)
           : hold_out(size, scenario.validation, stream);
}

bool holds_out_validation(const scenario& scenario, const task_plan& task) {
  return (scenario.validation > 0 || scenario.folds > 0)
         && task.validation.data == nullptr;
}

int64_t spare_samples(const data_plan& plan) {
  const auto& train = *plan.data.train;
  auto kept
    = train.loading().is_aligned
        ? 1
        : std::ssize(plan.node_shards) - train.loading().nodes_without_data;
  return train.size() - kept - std::ssize(plan.client_tests.held_out)
         - std::ssize(plan.validation_samples);
}

void take_validation_samples(const scenario& scenario, data_plan& plan) {
  auto size = plan.data.train->size();
  auto order = all_samples(size);
  auto stream = validation_stream(scenario);
  stream.shuffle(std::span{order});

  // Each node keeps the sample that would be taken last. That changes the split
  // only if it would take all samples of a node. A fold takes a slice of the
  // order, so the samples outside that slice count as the last ones.
  auto folds = std::max<int64_t>(scenario.folds, 1);
  auto first = size * scenario.fold / folds;
  auto slice = std::span{order}.first(
    static_cast<size_t>(size * (scenario.fold + 1) / folds - first));
  std::ranges::rotate(order, order.begin() + first);
  std::vector<size_t> positions(order.size());
  for (size_t i = 0; i < order.size(); ++i)
    positions[static_cast<size_t>(order[i])] = i;
  auto position_of
    = [&](int64_t i) { return positions[static_cast<size_t>(i)]; };
  std::vector<bool> is_reserved(order.size());
  for (const auto& shard : plan.node_shards)
    if (!shard.empty())
      is_reserved[position_of(std::ranges::max(shard, {}, position_of))] = true;
  for (auto i : plan.client_tests.held_out)
    is_reserved[position_of(i)] = true;

  // `data.validation` is a count, so later samples replace the reserved ones.
  auto& taken = plan.validation_samples;
  std::ranges::copy_if(slice, std::back_inserter(taken),
                       [&](int64_t i) { return !is_reserved[position_of(i)]; });
  if (std::ssize(taken) < std::max<int64_t>(scenario.validation, 1))
    throw input_error(fmt::format(
      "{}: only {} of the {} training samples can be held out, because each "
      "node keeps at least one{}; hold out fewer samples, or give a Python "
      "task its own Task.validation",
      scenario.folds > 0 ? "data.fold" : "data.validation", taken.size(), size,
      plan.client_tests.held_out.empty()
        ? ""
        : " and evaluation.client_holdout takes others"));
  if (scenario.folds == 0)
    taken.resize(static_cast<size_t>(scenario.validation));
  std::ranges::sort(taken);

  auto is_taken
    = [&](int64_t i) { return std::ranges::binary_search(taken, i); };
  for (auto& shard : plan.node_shards) {
    auto& own = plan.validation_shards.emplace_back();
    std::ranges::copy_if(shard, std::back_inserter(own), is_taken);
    std::erase_if(shard, is_taken);
  }
}

} // namespace caps
