#include "runtime/reporting/tensorboard/row_scalars.hpp"

#include <algorithm>

namespace caps {

namespace {

void add_scalar_if_set(const char* tag, const std::optional<double>& value,
                       std::vector<tagged_scalar>& to) {
  if (value)
    to.push_back({tag, *value});
}

} // namespace

std::vector<tagged_scalar> scalars_of(const metrics_row& x) {
  std::vector<tagged_scalar> result{
    {"epoch", static_cast<double>(x.epoch)},
    {"bytes_sent", static_cast<double>(x.bytes_sent)}};
  add_scalar_if_set("learning_rate", x.learning_rate, result);
  add_scalar_if_set("loss/train", x.train.loss, result);
  add_scalar_if_set("loss/validation", x.validation.loss, result);
  add_scalar_if_set("loss/test", x.test.loss, result);
  add_scalar_if_set("accuracy/train", x.train.accuracy, result);
  add_scalar_if_set("accuracy/validation", x.validation.accuracy, result);
  add_scalar_if_set("accuracy/test", x.test.accuracy, result);
  return result;
}

void row_mean::add(const metrics_row& x, double seconds, bool trains) {
  when_.seconds = std::max(when_.seconds, seconds);
  if (trains == trains_)
    when_.step = std::max(when_.step, x.step);
  else if (trains)
    when_.step = x.step;
  trains_ = trains_ || trains;
  for (const auto& y : scalars_of(x)) {
    if (!y.tag.ends_with("/train"))
      means_[y.tag].add(y.value);
    else if (trains) // a server reports the samples of its workers again
      means_[y.tag].add(y.value, train_weight(x));
  }
  if (x.consensus_distance)
    consensus_distance_ = x.consensus_distance;
  if (x.mean_model_accuracy)
    mean_model_accuracy_ = x.mean_model_accuracy;
}

std::vector<tagged_scalar> row_mean::scalars() const {
  std::vector<tagged_scalar> result;
  for (const auto& [tag, x] : means_)
    result.push_back({tag, *x.value()});
  add_scalar_if_set("consensus_distance", consensus_distance_, result);
  add_scalar_if_set("accuracy/test_of_mean_model", mean_model_accuracy_,
                    result);
  return result;
}

} // namespace caps
