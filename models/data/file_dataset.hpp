#pragma once

#include "models/data/array_samples.hpp"
#include "models/data/dataset.hpp"
#include "models/data/preprocessing.hpp"

#include <array>
#include <limits>
#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Per-sample class labels or regression targets.
struct sample_targets {
  /// Empty for regression.
  std::vector<int64_t> classes;
  std::vector<double> numbers;
  /// 0 for regression.
  int64_t class_count = 0;
};

/// Per-channel lookup tables from byte to normalized value. A lookup is faster
/// than the arithmetic and rounds only once.
template <class Real>
using byte_tables = std::vector<std::array<Real, 256>>;

/// A dataset that keeps the raw samples of its files in one array, and
/// normalizes them for each batch. uint8 data becomes (byte / 255 - mean) /
/// standard deviation, and other data (x - mean) / standard deviation. Random
/// crops pad with black (a raw 0) and precede the flip.
class file_dataset : public dataset {
public:
  /// @param rows indices into `source` of this dataset's samples
  /// @param statistics one entry per channel or feature
  file_dataset(std::shared_ptr<const array_samples> source,
               std::vector<int64_t> rows, const sample_targets& targets,
               const std::vector<channel_statistics>& statistics);

  using dataset::gather;

  int64_t size() const override { return static_cast<int64_t>(rows_.size()); }

  data_shape shape() const override { return shape_; }

  std::span<const int64_t> labels() const override { return classes_; }

  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& transform,
               random_stream* stream) const override;

  std::vector<double> black() const override;

  uint64_t digest() const override;

  std::string origin() const override { return source_->numbers().origin; }

private:
  template <class Real>
  void gather_into(Real* out, std::span<const int64_t> indices,
                   const byte_tables<Real>& tables,
                   const augmentation& augmentation,
                   random_stream* stream) const;

  std::shared_ptr<const array_samples> source_;
  std::vector<int64_t> rows_;
  data_shape shape_;
  std::vector<int64_t> classes_;
  std::vector<double> numbers_;
  std::vector<channel_statistics> statistics_;
  /// Normalization tables; empty unless the data is uint8.
  byte_tables<float> floats_;
  byte_tables<double> doubles_;
};

/// Returns the model input shape of one sample. Images are [channels, height,
/// width]; 2-D samples get one channel.
std::vector<int64_t> sample_shape(const array_samples& source);

/// Computes channel statistics from a histogram of byte values.
channel_statistics statistics_of_bytes(const std::array<int64_t, 256>& counts);

/// The distribution of one channel or feature.
struct channel_summary {
  channel_statistics statistics;
  double min = std::numeric_limits<double>::infinity();
  double max = -std::numeric_limits<double>::infinity();

  /// Whether the values differ by rounding errors at most.
  bool is_constant() const;
};

/// Summarizes each channel or feature over `rows`. uint8 values are divided by
/// 255.
/// @pre `rows` is not empty
std::vector<channel_summary> summarize_channels(const array_samples& source,
                                                std::span<const int64_t> rows);

/// @pre `values` are finite and not empty
channel_summary summarize_values(std::span<const double> values);

} // namespace caps
