// Converts rows of metrics to TensorBoard scalars. `scalars_of` converts one
// node's row, and `row_mean` averages the rows of one evaluation, whose
// position is its epoch, step, round or interval. The "mean model" is the
// average of the nodes' parameters.

#include "runtime/reporting/tensorboard/row_scalars.hpp"

#include "runtime/reporting/outputs/metric_format.hpp"

#include <algorithm>

namespace caps {

namespace {

constexpr auto mean_model_suffix = "/test_of_mean_model";

void add_scalars(const metric_set& metrics, const char* suffix,
                 std::vector<tagged_scalar>& to) {
  for (const auto& [name, value] : metrics)
    to.push_back({metric_format{name}.label + suffix, value});
}

} // namespace

std::vector<outcome_tag> outcome_tags(const metric_names& names) {
  std::vector<outcome_tag> result;
  for (const auto& name : names) {
    auto label = metric_format{name}.label;
    result.push_back({label + "/test", "test " + label});
    result.push_back(
      {label + mean_model_suffix, "test " + label + " of the mean model"});
  }
  result.push_back({"loss/train", "training loss"});
  result.push_back({"consensus_distance", "consensus distance"});
  result.push_back({"bytes_sent", "bytes sent per node"});
  return result;
}

std::vector<tagged_scalar> scalars_of(const metrics_row& row,
                                      progress_unit unit) {
  std::vector<tagged_scalar> result{
    {position_key(unit), static_cast<double>(row.position)}};
  add_scalars(progress_values(row), "", result);
  add_scalars(row.train, "/train", result);
  add_scalars(row.validation, "/validation", result);
  add_scalars(row.test, "/test", result);
  return result;
}

void row_mean::add(const metrics_row& row, double seconds, bool trains) {
  // The mean gets the time of the latest row, and the largest step count of the
  // nodes that train. A server's step counts only without such a node.
  cuts_.add(row.position, seconds);
  if (trains == trains_)
    step_ = std::max(step_, row.step);
  else if (trains)
    step_ = row.step;
  trains_ = trains_ || trains;
  position_ = row.position;
  progress_.add(progress_values(row));
  metrics_.add(row, trains);
  if (row.consensus_distance)
    consensus_distance_ = row.consensus_distance;
}

std::vector<tagged_scalar> row_mean::scalars(progress_unit unit) const {
  std::vector<tagged_scalar> result{
    {position_key(unit), static_cast<double>(position_)}};
  add_scalars(progress_.mean(), "", result);
  add_scalars(metrics_.train.mean(), "/train", result);
  add_scalars(metrics_.validation.mean(), "/validation", result);
  add_scalars(metrics_.test.mean(), "/test", result);
  add_scalars(metrics_.mean_model, mean_model_suffix, result);
  if (consensus_distance_)
    result.push_back({"consensus_distance", *consensus_distance_});
  return result;
}

} // namespace caps
