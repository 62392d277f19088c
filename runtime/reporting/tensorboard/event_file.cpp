// Writes a TensorBoard event file that can be read during the run.

#include "runtime/reporting/tensorboard/event_file.hpp"

#include "runtime/reporting/tensorboard/event.pb.h"

#include <boost/crc.hpp>

#include <optional>
#include <string>
#include <utility>

namespace caps {

namespace {

/// The Castagnoli polynomial, with reflected input and output.
using crc32c
  = boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true>;

template <class Integer>
std::string little_endian_bytes(Integer value) {
  std::string result;
  for (size_t i = 0; i < sizeof value; ++i)
    result += static_cast<char>(value >> (8 * i) & 0xFF);
  return result;
}

/// DT_FLOAT. Plugin summaries require a tensor, so they get an empty one.
constexpr int32_t float_type = 1;

/// DT_STRING, for text summaries.
constexpr int32_t string_tensor_type = 7;

tensorboard::Event event_at(const event_time& time) {
  tensorboard::Event result;
  result.set_wall_time(time.seconds);
  result.set_step(time.step);
  return result;
}

/// Builds a unit-width bucket around each value and empty buckets for gaps, so
/// that bar heights equal counts.
tensorboard::Histogram
histogram_message(const std::map<int64_t, double>& counts) {
  tensorboard::Histogram result;
  std::optional<double> end;
  for (const auto& [place, count] : counts) {
    auto center = static_cast<double>(place);
    if (!end)
      result.set_min(center - 0.5);
    if (end && *end < center - 0.5) {
      result.add_bucket_limits(center - 0.5);
      result.add_bucket_counts(0);
    }
    end = center + 0.5;
    result.add_bucket_limits(*end);
    result.add_bucket_counts(count);
    result.set_count(result.count() + count);
    result.set_sum(result.sum() + count * center);
    result.set_sum_of_squares(result.sum_of_squares()
                              + count * center * center);
  }
  result.set_max(end.value_or(0));
  return result;
}

} // namespace

uint32_t masked_crc(std::string_view bytes) {
  crc32c sum;
  sum.process_bytes(bytes.data(), bytes.size());
  uint32_t crc = sum.checksum();
  return (crc >> 15 | crc << 17) + 0xA282EAD8u;
}

void record_file::append(std::string_view record) {
  auto bytes = little_endian_bytes(uint64_t{record.size()});
  bytes += little_endian_bytes(masked_crc(bytes));
  bytes += record;
  bytes += little_endian_bytes(masked_crc(record));
  out_.append(bytes);
}

event_file::event_file(std::filesystem::path file, double seconds)
  : out_(std::move(file)) {
  // TensorBoard expects the format's version in the first event of a file.
  auto first = event_at({seconds, 0});
  first.set_file_version("brain.Event:2");
  first.mutable_source()->set_writer("caps_runtime");
  out_.append(first.SerializeAsString());
}

void event_file::append(const event_time& time,
                        const std::vector<tagged_scalar>& scalars,
                        const tagged_counts& histograms) {
  auto event = event_at(time);
  auto& summary = *event.mutable_summary();
  for (const auto& scalar : scalars) {
    auto& value = *summary.add_values();
    value.set_tag(scalar.tag);
    value.set_scalar(static_cast<float>(scalar.value));
  }
  for (const auto& [tag, counts] : histograms) {
    auto& value = *summary.add_values();
    value.set_tag(tag);
    *value.mutable_histogram() = histogram_message(counts);
  }
  if (!summary.values().empty())
    out_.append(event.SerializeAsString());
}

void event_file::append_plugin(const event_time& time,
                               const plugin_value& entry) {
  auto event = event_at(time);
  auto& value = *event.mutable_summary()->add_values();
  value.set_tag(entry.tag);
  auto& data = *value.mutable_metadata()->mutable_plugin_data();
  data.set_plugin(entry.plugin);
  data.set_content(entry.content);
  value.mutable_tensor()->set_type(float_type);
  value.mutable_tensor()->mutable_shape()->add_dimensions()->set_size(0);
  out_.append(event.SerializeAsString());
}

void event_file::append_text(const event_time& time, const std::string& tag,
                             const std::string& text) {
  auto event = event_at(time);
  auto& value = *event.mutable_summary()->add_values();
  value.set_tag(tag);
  value.mutable_metadata()->mutable_plugin_data()->set_plugin("text");
  value.mutable_tensor()->set_type(string_tensor_type);
  value.mutable_tensor()->mutable_shape()->add_dimensions()->set_size(1);
  value.mutable_tensor()->add_strings(text);
  out_.append(event.SerializeAsString());
}

} // namespace caps
