#pragma once

#include "models/data/file_dataset.hpp"

#include <optional>
#include <string>
#include <vector>

// The loading steps shared by datasets from user files: train/test splitting,
// label encoding and standardization.

namespace caps {

/// Raw samples, each with a class label or each with a regression target.
struct labeled_samples {
  std::shared_ptr<const array_samples> samples;
  std::vector<std::string> labels{};
  std::vector<double> targets{};
  /// The client id of each sample; empty if there are none.
  std::vector<std::string> clients{};

  size_t size() const { return labels.size() + targets.size(); }
};

/// Whether a floating-point label stands for exactly one integer.
bool is_exact_integer(double value);

/// The output of a file reader.
struct raw_data {
  labeled_samples train;
  /// Absent if the test split is to be held out from `train`.
  std::optional<labeled_samples> test;
  /// All labels are the `std::to_string` of an integer, and sort by value.
  bool integer_labels = false;
  /// How a table's columns became features; empty for arrays.
  std::vector<column_encoding> columns;
  /// See `dataset_pair`.
  std::vector<std::string> warnings;
  std::vector<std::string> notes;
};

/// The options that all file datasets share.
struct file_data_options {
  /// Number of classes; 0 to infer it from the labels.
  int64_t classes = 0;
  /// Held out for testing if the data has no test split.
  double test_fraction = 0.1;
  /// For standardization: one value, or one per channel or feature. If empty,
  /// they are computed from the training set.
  std::vector<double> mean;
  std::vector<double> deviation;
  /// Whether validation samples count when the preprocessing is fitted.
  bool fit_on_validation = false;

  void describe(option_visitor& visitor);
};

/// Sample indices of the two splits.
struct split_rows {
  std::vector<int64_t> train;
  std::vector<int64_t> test;
};

/// Uses the data's own splits, or holds out test samples drawn from the seed,
/// from each client if there are any. Does not need the samples of `data`.
split_rows split_samples(const raw_data& data, const file_data_options& options,
                         const data_source& source);

/// Selects the rows of `rows.train` that preprocessing is fitted on.
std::vector<int64_t> rows_to_fit(const split_rows& rows,
                                 const file_data_options& options,
                                 const data_source& source);

/// Validates, splits and standardizes raw data, and numbers its classes.
/// Statistics come from the options, else from the initial weights
/// (`source.saved`), else from `rows_to_fit`. Gross differences between the
/// splits become notes.
/// @throws data_error for non-finite values and for incompatible splits
dataset_pair make_file_datasets(raw_data data, const file_data_options& options,
                                const data_source& source);

/// Like `make_file_datasets` for a single split in `data.train`, such as one
/// node's own file or the common test set. It is returned as `train`.
dataset_pair make_file_split(raw_data data, const file_data_options& options,
                             const data_source& source);

} // namespace caps
