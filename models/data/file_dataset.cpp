// The dataset behind CSV, NumPy and safetensors files and the built-in images,
// and the per-channel statistics with which it is standardized. It keeps the
// raw array and normalizes each batch on demand, as (x - mean) / standard
// deviation. uint8 values are first divided by 255.

#include "models/data/file_dataset.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/data/crop_flip.hpp"

#include <ATen/core/DimVector.h>
#include <ATen/ops/empty.h>
#include <c10/util/accumulate.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

/// Offset and stride of each channel within a sample.
struct channel_strides {
  int64_t channels;
  int64_t plane;
  bool last;

  /// @param shape the result of `sample_shape`
  channel_strides(const std::vector<int64_t>& shape, bool channels_last)
    : channels(shape.front()),
      plane(c10::multiply_integers(shape.begin() + 1, shape.end())),
      last(channels_last) {}

  int64_t first(int64_t channel) const {
    return last ? channel : channel * plane;
  }

  int64_t step() const { return last ? channels : 1; }
};

namespace {

template <class Real>
byte_tables<Real> byte_values(const std::vector<channel_statistics>& channels) {
  byte_tables<Real> result(channels.size());
  for (size_t c = 0; c < channels.size(); ++c)
    for (size_t byte = 0; byte < 256; ++byte)
      result[c][byte]
        = static_cast<Real>((static_cast<double>(byte) / 255 - channels[c].mean)
                            / channels[c].deviation);
  return result;
}

double max_magnitude(const channel_summary& summary) {
  return std::max(std::abs(summary.min), std::abs(summary.max));
}

void extend_range(channel_summary& summary, double value) {
  summary.min = std::min(summary.min, value);
  summary.max = std::max(summary.max, value);
}

/// Computes mean and variance accurately, however large or small the values
/// are. Values are divided by a power of two, which is exact and keeps their
/// squares in range. They are also shifted by the first value, which avoids
/// cancellation.
struct scaled_moments {
  double unit = 1;
  double shift = 0;
  double count = 0;
  double sum = 0;
  double squares = 0;

  void add(double value) {
    value /= unit;
    if (count == 0)
      shift = value;
    count += 1;
    sum += value - shift;
    squares += (value - shift) * (value - shift);
  }

  channel_statistics result() const {
    auto mean = sum / count;
    return {(shift + mean) * unit,
            std::sqrt(squares / count - mean * mean) * unit};
  }
};

/// Computes the range, mean and standard deviation of each channel.
/// @param for_each calls its argument with (channel, value) for every value
template <class ForEach>
std::vector<channel_summary> summarize_reals(size_t channel_count,
                                             const ForEach& for_each) {
  std::vector<channel_summary> result(channel_count);
  // The first pass finds the range, which sets the scale for the second pass.
  for_each([&](size_t c, auto value) {
    extend_range(result[c], static_cast<double>(value));
  });
  std::vector<scaled_moments> moments(channel_count);
  for (size_t c = 0; c < channel_count; ++c)
    if (auto magnitude = max_magnitude(result[c]); magnitude > 0)
      moments[c].unit = std::ldexp(1.0, std::ilogb(magnitude));
  for_each(
    [&](size_t c, auto value) { moments[c].add(static_cast<double>(value)); });
  for (size_t c = 0; c < channel_count; ++c) {
    result[c].statistics = moments[c].result();
    // Standardization divides by the deviation, so it must not be 0.
    if (result[c].is_constant())
      result[c].statistics.deviation = 1;
  }
  return result;
}

channel_summary summarize_bytes(const std::array<int64_t, 256>& counts) {
  channel_summary result{statistics_of_bytes(counts)};
  for (size_t byte = 0; byte < counts.size(); ++byte)
    if (counts[byte] > 0)
      extend_range(result, static_cast<double>(byte) / 255);
  return result;
}

} // namespace

std::vector<int64_t> sample_shape(const array_samples& source) {
  const auto& shape = source.numbers().shape;
  std::vector<int64_t> result{shape.begin() + 1, shape.end()};
  if (result.empty())
    result = {1};
  if (result.size() == 2)
    result.insert(result.begin(), 1);
  else if (source.channels_last())
    std::rotate(result.begin(), result.end() - 1, result.end());
  return result;
}

channel_statistics statistics_of_bytes(const std::array<int64_t, 256>& counts) {
  // Integer sums convert to double exactly up to 2^53.
  int64_t count = 0;
  int64_t sum = 0;
  int64_t squares = 0;
  for (int64_t byte = 0; byte < 256; ++byte) {
    auto n = counts[static_cast<size_t>(byte)];
    count += n;
    sum += n * byte;
    squares += n * byte * byte;
  }
  channel_statistics result;
  if (count == 0)
    return result;
  auto n = static_cast<double>(count);
  auto mean = static_cast<double>(sum) / n;
  auto variance = static_cast<double>(squares) / n - mean * mean;
  result.mean = mean / 255;
  // A constant channel keeps the default deviation of 1, because
  // standardization divides by it.
  if (variance > 1e-9)
    result.deviation = std::sqrt(variance) / 255;
  return result;
}

bool channel_summary::is_constant() const {
  return max - min
         <= 2 * std::numeric_limits<double>::epsilon() * max_magnitude(*this);
}

channel_summary summarize_values(std::span<const double> values) {
  auto for_each = [&](auto&& f) {
    for (auto value : values)
      f(0, value);
  };
  return summarize_reals(1, for_each).front();
}

std::vector<channel_summary> summarize_channels(const array_samples& source,
                                                std::span<const int64_t> rows) {
  channel_strides strides{sample_shape(source), source.channels_last()};
  auto channel_count = static_cast<size_t>(strides.channels);
  auto for_each_number = [&](auto type, auto&& f) {
    for (auto row : rows) {
      auto begin = source.read(row);
      for (int64_t c = 0; c < strides.channels; ++c)
        for (int64_t k = 0; k < strides.plane; ++k)
          f(static_cast<size_t>(c),
            element_at<decltype(type)>(begin,
                                       strides.first(c) + k * strides.step()));
    }
  };
  // Bytes need only one pass: their histogram gives the range and the moments.
  if (source.numbers().type == at::kByte) {
    std::vector<std::array<int64_t, 256>> counts(channel_count);
    for_each_number(uint8_t{},
                    [&](size_t c, uint8_t byte) { ++counts[c][byte]; });
    std::vector<channel_summary> result;
    for (const auto& histogram : counts)
      result.push_back(summarize_bytes(histogram));
    return result;
  }
  return with_type_of(source.numbers(), [&](auto type) {
    return summarize_reals(channel_count,
                           [&](auto&& f) { for_each_number(type, f); });
  });
}

file_dataset::file_dataset(std::shared_ptr<const array_samples> source,
                           std::vector<int64_t> rows,
                           const sample_targets& targets,
                           const std::vector<channel_statistics>& statistics)
  : source_(std::move(source)), rows_(std::move(rows)),
    shape_{sample_shape(*source_), targets.class_count},
    statistics_(statistics) {
  for (auto row : rows_)
    if (targets.class_count > 0)
      classes_.push_back(targets.classes[static_cast<size_t>(row)]);
    else
      numbers_.push_back(targets.numbers[static_cast<size_t>(row)]);
  if (source_->numbers().type == at::kByte) {
    floats_ = byte_values<float>(statistics_);
    doubles_ = byte_values<double>(statistics_);
  }
}

uint64_t file_dataset::digest() const {
  std::string_view dtype = at::toString(source_->numbers().type);
  return hash_ranges(std::array{source_->digest()}, dtype,
                     source_->numbers().shape, rows_, classes_, numbers_);
}

std::vector<double> file_dataset::black() const {
  std::vector<double> result;
  if (shape_.sample.size() == 3)
    for (const auto& channel : statistics_)
      result.push_back((0 - channel.mean) / channel.deviation);
  return result;
}

batch file_dataset::gather(std::span<const int64_t> indices,
                           at::ScalarType dtype,
                           const augmentation& augmentation,
                           random_stream* stream) const {
  if (augmentation.enabled() && shape_.sample.size() != 3)
    throw input_error(
      fmt::format("crop and flip require images, but the samples have shape {}",
                  shape_text(shape_.sample)));
  if (augmentation.enabled() && stream == nullptr)
    throw error("augmentation needs a random stream");
  for (auto i : indices)
    check_sample(i);
  auto count = static_cast<int64_t>(indices.size());
  at::DimVector extents{count};
  extents.append(shape_.sample.begin(), shape_.sample.end());
  auto is_double = dtype == at::kDouble;
  batch result{at::empty(extents, is_double ? at::kDouble : at::kFloat), {}};
  if (is_double)
    gather_into(result.input.data_ptr<double>(), indices, doubles_,
                augmentation, stream);
  else
    gather_into(result.input.data_ptr<float>(), indices, floats_, augmentation,
                stream);
  result.input = result.input.to(dtype); // nothing to do for float and double
  if (shape_.classes > 0) {
    result.target = at::empty({count}, at::kLong);
    auto target = result.target.data_ptr<int64_t>();
    for (auto i : indices)
      *target++ = classes_[static_cast<size_t>(i)];
    return result;
  }
  result.target = at::empty({count}, at::kDouble);
  auto target = result.target.data_ptr<double>();
  for (auto i : indices)
    *target++ = numbers_[static_cast<size_t>(i)];
  result.target = result.target.to(dtype);
  return result;
}

template <class Real>
void file_dataset::gather_into(Real* out, std::span<const int64_t> indices,
                               const byte_tables<Real>& tables,
                               const augmentation& augmentation,
                               random_stream* stream) const {
  channel_strides strides{shape_.sample, source_->channels_last()};
  auto height = shape_.sample.size() == 3 ? shape_.sample[1] : 1;
  auto width = shape_.sample.size() == 3 ? shape_.sample[2] : strides.plane;
  // Writes one channel. The strides also convert channels-last input to
  // channels-first.
  auto fill
    = [&](int64_t c, Real black, const crop_flip& crop, const auto& value) {
        auto first = strides.first(c);
        auto step = strides.step();
        if (augmentation.enabled())
          apply_crop_flip(out, height, width, black, crop, [&](int64_t pixel) {
            return value(first + pixel * step);
          });
        else if (step == 1)
          for (int64_t k = 0; k < strides.plane; ++k)
            out[k] = value(first + k);
        else
          for (int64_t k = 0; k < strides.plane; ++k)
            out[k] = value(first + k * step);
        out += strides.plane;
      };
  for (auto i : indices) {
    auto begin = source_->read(rows_[static_cast<size_t>(i)]);
    auto crop
      = augmentation.enabled() ? draw(augmentation, *stream) : crop_flip{};
    // Bytes are normalized by table lookup, and other dtypes by arithmetic.
    if (!tables.empty()) {
      auto bytes = reinterpret_cast<const uint8_t*>(begin);
      for (int64_t c = 0; c < strides.channels; ++c) {
        const auto& table = tables[static_cast<size_t>(c)];
        fill(c, table[0], crop, [&](int64_t k) { return table[bytes[k]]; });
      }
      continue;
    }
    with_type_of(source_->numbers(), [&](auto type) {
      for (int64_t c = 0; c < strides.channels; ++c) {
        const auto& own = statistics_[static_cast<size_t>(c)];
        auto normalized = [&](double raw) {
          return static_cast<Real>((raw - own.mean) / own.deviation);
        };
        fill(c, normalized(0), crop, [&](int64_t k) {
          return normalized(
            static_cast<double>(element_at<decltype(type)>(begin, k)));
        });
      }
    });
  }
}

} // namespace caps
