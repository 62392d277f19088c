#pragma once

#include "messages/base/csv_table.hpp"
#include "models/data/file_data.hpp"
#include "models/data/table_options.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// One CSV file, interpreted as features and labels. All members throw
/// `data_error` with file, line and column for a field they cannot use.
class table_split {
public:
  /// Reads the file and drops incomplete rows as the options say.
  /// @param dtype of the model; a number that overflows it is refused
  /// @param train the training split if this is the test split, otherwise null
  /// @param data receives the warnings and notes of all members; like
  /// `options`, it must outlive this object
  table_split(const std::string& path, const table_options& options,
              at::ScalarType dtype, const table_split* train, raw_data& data);

  bool has_numeric_labels() const;

  /// Throws `data_error` if `table_options::client_id` is set but the column is
  /// missing.
  void require_clients() const;

  /// Throws `data_error` for text labels that differ only in case or inner
  /// spaces, unless the scenario declares them as classes.
  /// @param test the test split, or null
  /// @param class_count `data.classes`
  /// @param saved see `data_source::saved`
  void check_label_spellings(const table_split* test, int64_t class_count,
                             const preprocessing* saved) const;

  /// The same for the categorical features. Only `saved` declares categories.
  void check_category_spellings(const table_split* test,
                                const preprocessing* saved) const;

  /// The labels or targets and the client ids of the remaining rows, without
  /// their samples.
  /// @param as_integers require integer class labels, and normalize their text,
  ///   so that "1" and "1.0" are one class; ignored for regression
  /// @param saved text labels take the spelling of its classes; may be null
  labeled_samples read_labels(bool as_integers,
                              const preprocessing* saved) const;

  /// Finds categories and fill values.
  /// @param samples indices into the remaining rows
  std::vector<column_encoding> fit(const std::vector<int64_t>& samples) const;

  /// Whether `columns` are this table's features, in any order.
  bool fits(const std::vector<column_encoding>& columns) const;

  /// The feature matrix: float64, [remaining rows, features].
  std::shared_ptr<const array_samples>
  encode(const std::vector<column_encoding>& columns) const;

private:
  void select_columns();
  void match_columns(const table_split& train);
  void detect_decimal_commas();
  void select_rows();
  void warn_if_header_is_data() const;
  void warn_of_identifiers() const;
  void warn_of_stray_quotes() const;
  void warn_of_totals(const std::vector<std::string>& labels) const;
  void warn(const std::string& text) const;
  void note(const std::string& text) const;

  /// The text of a field; empty if the value is missing.
  std::string_view value(size_t row, size_t column) const;
  /// The `category_name` of a value.
  std::string category(size_t row, size_t column) const;
  std::optional<double> parse_real(std::string_view text) const;
  double number(size_t row, size_t column) const;
  int64_t integer_label(size_t row) const;
  bool is_categorical(size_t column) const { return categorical_[column]; }
  double fill_value(size_t column, const std::vector<int64_t>& samples) const;

  /// Adds a column's categories to `names`. Returns the error about the first
  /// that resembles another, unless both are `declared`; empty if there is
  /// none.
  std::string
  find_similar_names(size_t column, similar_names& names,
                     const std::map<std::string, size_t>& declared) const;

  /// Write the features of one column; rows of `out` are `stride` apart.
  void encode_numeric(const column_encoding& encoding, double* out,
                      size_t stride) const;
  void encode_one_hot(const column_encoding& encoding, double* out,
                      size_t stride) const;

  csv_table table_;
  const table_options& options_;
  at::ScalarType dtype_;
  raw_data& data_;
  spelling_rule spellings_;
  bool has_decimal_commas_ = false;
  size_t label_ = 0;
  std::optional<size_t> client_;
  std::vector<size_t> features_;
  /// Has an entry for each column of the table.
  std::vector<bool> categorical_;
  std::vector<size_t> rows_;
};

} // namespace caps
