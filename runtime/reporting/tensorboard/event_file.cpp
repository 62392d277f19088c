#include "runtime/reporting/tensorboard/event_file.hpp"

#include "runtime/reporting/tensorboard/event.pb.h"

#include <optional>
#include <utility>

namespace caps {

namespace {

/// DT_FLOAT. Plugin summaries require a tensor, so they get an empty one.
constexpr int32_t float_type = 1;

tensorboard::Event event_at(const event_time& when) {
  tensorboard::Event result;
  result.set_wall_time(when.seconds);
  result.set_step(when.step);
  return result;
}

/// Builds a unit-width bucket around each value and empty buckets for gaps, so
/// that bar heights equal counts.
tensorboard::Histogram histogram_of(const std::map<int64_t, double>& counts) {
  tensorboard::Histogram result;
  std::optional<double> end;
  for (const auto& [place, count] : counts) {
    auto x = static_cast<double>(place);
    if (!end)
      result.set_min(x - 0.5);
    if (end && *end < x - 0.5) {
      result.add_bucket_limits(x - 0.5);
      result.add_bucket_counts(0);
    }
    end = x + 0.5;
    result.add_bucket_limits(*end);
    result.add_bucket_counts(count);
    result.set_count(result.count() + count);
    result.set_sum(result.sum() + count * x);
    result.set_sum_of_squares(result.sum_of_squares() + count * x * x);
  }
  result.set_max(end.value_or(0));
  return result;
}

} // namespace

event_file::event_file(std::filesystem::path file, double seconds)
  : out_(std::move(file)) {
  auto first = event_at({seconds, 0});
  first.set_file_version("brain.Event:2");
  first.mutable_source()->set_writer("caps_runtime");
  out_.append(first.SerializeAsString());
}

void event_file::append(const event_time& when,
                        const std::vector<tagged_scalar>& scalars,
                        const std::vector<tagged_counts>& histograms) {
  auto event = event_at(when);
  auto& summary = *event.mutable_summary();
  for (const auto& x : scalars) {
    auto& value = *summary.add_values();
    value.set_tag(x.tag);
    value.set_scalar(static_cast<float>(x.value));
  }
  for (const auto& x : histograms) {
    auto& value = *summary.add_values();
    value.set_tag(x.tag);
    *value.mutable_histogram() = histogram_of(x.counts);
  }
  if (!summary.values().empty())
    out_.append(event.SerializeAsString());
}

void event_file::append_plugin(const event_time& when, const plugin_value& x) {
  auto event = event_at(when);
  auto& value = *event.mutable_summary()->add_values();
  value.set_tag(x.tag);
  auto& data = *value.mutable_metadata()->mutable_plugin_data();
  data.set_plugin(x.plugin);
  data.set_content(x.content);
  value.mutable_tensor()->set_type(float_type);
  value.mutable_tensor()->mutable_shape()->add_dimensions()->set_size(0);
  out_.append(event.SerializeAsString());
}

} // namespace caps
