#pragma once

#include "messages/base/csv_values.hpp"
#include "messages/base/options.hpp"
#include "models/data/category_names.hpp"

#include <string>
#include <vector>

namespace caps {

/// The scenario keys of a CSV dataset; `describe` documents them.
struct table_options {
  std::string delimiter = ",";
  std::string decimal = ".";
  bool header = true;
  /// Name of the label column; empty for the last one in use.
  std::string label;
  /// Name of the column that assigns rows to clients; empty for none.
  std::string client_id;
  bool regression = false;
  std::vector<std::string> drop_columns;
  std::vector<std::string> categorical;
  /// "error", "drop", "mean" or "median".
  std::string missing = "error";
  std::vector<std::string> missing_values{missing_value_texts.begin(),
                                          missing_value_texts.end()};
  /// The name of a `spelling_rule`.
  std::string spellings = "check";

  void describe(option_visitor& visitor);

  /// Throws `input_error` for invalid or conflicting values.
  void check() const;

  spelling_rule rule_of_spellings() const;
};

} // namespace caps
