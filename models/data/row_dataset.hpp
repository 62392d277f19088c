#pragma once

#include "models/data/dataset.hpp"

#include <vector>

namespace caps {

/// An in-memory regression dataset of feature rows and targets. Values are
/// stored in double precision without normalization, which preserves a
/// least-squares problem exactly. It serves the generated `least_squares` data;
/// CSV files use `file_dataset`.
class row_dataset : public dataset {
public:
  /// @param rows shape [n, features], any floating-point dtype
  /// @param targets shape [n]
  /// @throws input_error for other shapes
  row_dataset(const at::Tensor& rows, const at::Tensor& targets);

  using dataset::gather;

  int64_t size() const override { return std::ssize(targets_); }

  data_shape shape() const override { return {{features_}, 0}; }

  std::span<const int64_t> labels() const override { return {}; }

  /// Throws `input_error` if augmentation is enabled, which requires images.
  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& transform,
               random_stream* stream) const override;

private:
  int64_t features_;
  std::vector<double> rows_;
  std::vector<double> targets_;
};

} // namespace caps
