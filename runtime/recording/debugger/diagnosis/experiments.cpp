#include "runtime/recording/debugger/diagnosis/experiments.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <span>

namespace caps {

namespace {

/// A batch is abnormal if it exceeds all earlier ones by this factor.
constexpr double abnormal_batch_factor = 3;

constexpr size_t faulty_samples_max = 8;

/// Returns the position of the node's previous gradient, or else that of any
/// other normal gradient nearby.
std::optional<size_t> control_for(const gradient_history& history,
                                  size_t position) {
  const auto& records = history.records();
  for (auto i = position; i-- > 0;)
    if (records[i].node == records[position].node)
      return i;
  if (position > 0)
    return position - 1;
  auto normal = history.normal_before(0);
  for (size_t i = 1; i < std::min(history.block(), records.size()); ++i)
    if (excess_over(records[i], normal) < abnormal_batch_factor)
      return i;
  return std::nullopt;
}

/// Searches a batch for the samples that make it abnormal. The rest of each
/// trial batch is filled with normal samples, because the loss is a mean and
/// batch normalization depends on the batch size.
struct sample_search {
  const replayed_gradient& gradient;
  std::vector<int64_t> filler;
  size_t batch_size = 0;
  batch_result limit;
  std::vector<int64_t> found{};

  batch_result evaluate(std::span<const int64_t> samples) const {
    std::vector<int64_t> batch{samples.begin(), samples.end()};
    for (size_t i = 0; batch.size() < batch_size; ++i)
      batch.push_back(filler[i % filler.size()]);
    return gradient.evaluate(batch);
  }

  void search(std::span<const int64_t> samples) {
    if (found.size() == faulty_samples_max
        || excess_over(evaluate(samples), limit) <= 1)
      return;
    if (samples.size() == 1)
      return found.push_back(samples.front());
    search(samples.first(samples.size() / 2));
    search(samples.subspan(samples.size() / 2));
  }
};

} // namespace

batch_experiment examine_batch(const gradient_history& history,
                               node_states& states, size_t position,
                               double buffer_limit) {
  const auto& records = history.records();
  auto normal = history.normal_before(position);
  batch_result limit{normal.loss * abnormal_batch_factor,
                     normal.norm * abnormal_batch_factor, buffer_limit};
  auto is_abnormal = [&](batch_result x) { return excess_over(x, limit) > 1; };
  auto control_position = control_for(history, position);
  auto control = control_position
                   ? states.gradient_of(records[*control_position].event)
                   : nullptr;
  auto suspect = states.gradient_of(records[position].event);
  batch_experiment result{suspect->samples(), suspect->layer()};
  const auto& batch = result.batch;
  std::vector<int64_t> filler = control ? control->samples() : batch;
  if (batch.empty() || filler.empty())
    return result;
  if (control) {
    result.control = control_position;
    result.control_result = suspect->evaluate(filler);
    if (is_abnormal(result.control_result)
        || !is_abnormal(suspect->evaluate(batch))
        || !is_abnormal(control->evaluate(batch)))
      return result;
  } else {
    // The run's first gradient: no update can be at fault, but some of the
    // samples must serve as the control.
    auto sample = std::ranges::find_if(batch, [&](int64_t x) {
      return !is_abnormal(suspect->evaluate(std::vector(batch.size(), x)));
    });
    if (sample == batch.end() || !is_abnormal(suspect->evaluate(batch)))
      return result;
    filler = {*sample};
  }
  result.is_batch_at_fault = true;
  sample_search search{*suspect, std::move(filler), batch.size(), limit};
  search.search(batch);
  result.samples = search.found;
  if (!result.samples.empty())
    result.description = suspect->describe(result.samples.front());
  auto rest = batch;
  for (auto sample : result.samples)
    std::erase(rest, sample);
  if (auto x = search.evaluate(rest); !rest.empty() && !is_abnormal(x))
    result.result_without_samples = x;
  return result;
}

verification verify_gradients(const gradient_history& history,
                              node_states& states,
                              std::vector<size_t> positions) {
  const auto& records = history.records();
  auto verify
    = [&](size_t i) { return states.gradient_of(records[i].event)->verify(); };
  std::ranges::sort(positions); // re-execution is fastest forward
  verification result;
  std::set<int64_t> examined, wrong;
  for (auto i : positions) {
    examined.insert(records[i].node);
    if (wrong.contains(records[i].node) || !verify(i))
      continue;
    result.position = wrong.empty() ? i : result.position;
    wrong.insert(records[i].node);
  }
  result.examined = examined.size();
  result.nodes.assign(wrong.begin(), wrong.end());
  for (auto node : wrong) {
    std::vector<size_t> earlier;
    for (size_t i = 0; i < result.position; ++i)
      if (records[i].node == node)
        earlier.push_back(i);
    if (!earlier.empty() && verify(earlier.back()))
      result.position
        = *std::partition_point(earlier.begin(), earlier.end() - 1,
                                [&](size_t i) { return !verify(i); });
  }
  if (!wrong.empty())
    result.mismatch = verify(result.position).value_or(gradient_mismatch{});
  return result;
}

} // namespace caps
