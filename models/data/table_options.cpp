// Declares and checks the scenario keys of the `csv` dataset.

#include "models/data/table_options.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// In the order of `spelling_rule`.
const std::vector<std::string_view>& spelling_rule_names() {
  static const std::vector<std::string_view> names{"check", "ignore_case",
                                                   "match_case", "exact"};
  return names;
}

} // namespace

void table_options::describe(option_visitor& visitor) {
  visitor.text(
    "delimiter", delimiter,
    "the character between fields; a space stands for any run of "
    "spaces and tabs. With a comma, semicolons and tabs are recognized too");
  visitor.choice("decimal", decimal, {".", ","},
                 "the decimal separator. With a point, decimal commas are "
                 "recognized unless they may group thousands");
  visitor.boolean("header", header,
                  "whether the first line holds the column names. If false, "
                  "the columns are named \"0\", \"1\", ...");
  visitor.text("label", label,
               "name of the label column. If empty, it is the last column that "
               "is neither dropped nor the client id");
  visitor.text("client_id", client_id,
               "name of the column that assigns each row to a client. Each "
               "client becomes a node, and the column is not a feature. If "
               "empty, [partition] divides the data");
  visitor.boolean("regression", regression,
                  "treat the labels as regression targets instead of classes");
  visitor.texts("drop_columns", drop_columns, "columns to ignore");
  visitor.texts("categorical", categorical,
                "feature columns to one-hot encode");
  visitor.choice(
    "missing", missing, {"error", "drop", "mean", "median"},
    "how missing values are handled. error: refuse the file. drop: drop the "
    "row. mean, median: fill in that statistic of the training split. With "
    "mean or median, a missing category becomes a category of its own, and "
    "rows without a label are dropped");
  visitor.texts(
    "missing_values", missing_values,
    "texts that stand for a missing value. An empty field always does");
  visitor.choice(
    "spellings", spellings, spelling_rule_names(),
    "how labels and categories that differ only in case, such as No and no, "
    "are handled. check: refuse the file. ignore_case: they are the same. "
    "match_case: they differ. Outer spaces and Unicode forms make no "
    "difference, except with exact, which compares bytes, as in runs that were "
    "stored without this key");
}

void table_options::check() const {
  if (delimiter.size() != 1 || delimiter.find_first_of("\"\r\n") == 0)
    throw input_error(fmt::format(
      R"(data.delimiter: expected one character such as ";" or "\t", found {:?})",
      delimiter));
  for (const auto& name : drop_columns)
    if (name == label || std::ranges::contains(categorical, name))
      throw input_error(
        fmt::format("data.drop_columns: '{}' is also in data.{}", name,
                    name == label ? "label" : "categorical"));
  if (!client_id.empty()
      && (client_id == label || std::ranges::contains(categorical, client_id)
          || std::ranges::contains(drop_columns, client_id)))
    throw input_error(fmt::format("data.client_id: '{}' is also in data.label, "
                                  "data.categorical or data.drop_columns",
                                  client_id));
}

spelling_rule table_options::rule_of_spellings() const {
  const auto& names = spelling_rule_names();
  return static_cast<spelling_rule>(std::ranges::find(names, spellings)
                                    - names.begin());
}

} // namespace caps
