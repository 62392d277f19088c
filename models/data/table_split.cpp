// One CSV file, interpreted as features and labels. It is the training or the
// test split of the `csv` dataset. This file selects the columns and rows, fits
// and applies their encoding, and warns of common mistakes in the data.

#include "models/data/table_split.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "messages/base/parse_number.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <set>

namespace caps {

namespace {

/// Limit on the values of one encoded column: 8 GiB of doubles. One-hot
/// encoding a column of identifiers would take memory quadratic in the rows.
constexpr size_t one_hot_cells_max = size_t{1} << 30;

bool is_among(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::contains(names, name);
}

/// Parses a whole field as a number. Unlike `parse_number`, accepts
/// surrounding spaces and a leading plus sign.
template <class T>
std::optional<T> parse_field(std::string_view text) {
  while (text.starts_with(' '))
    text.remove_prefix(1);
  while (text.ends_with(' '))
    text.remove_suffix(1);
  if (text.starts_with('+') && !text.starts_with("+-"))
    text.remove_prefix(1);
  return parse_number<T>(text);
}

size_t feature_count(const column_encoding& encoding) {
  return std::max<size_t>(1, encoding.categories.size());
}

} // namespace

void table_options::describe(option_visitor& visitor) {
  visitor.text("delimiter", delimiter,
               "the character between fields; a space stands for any run of "
               "spaces and tabs");
  visitor.choice("decimal", decimal, {".", ","}, "the decimal separator");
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
}

void table_options::check() const {
  if (delimiter.size() != 1 || delimiter.find_first_of("\"\r\n") == 0)
    throw input_error(fmt::format(
      R"(data.delimiter: expected one character such as ";" or "\t", found {:?})",
      delimiter));
  for (const auto& name : drop_columns)
    if (name == label || is_among(categorical, name))
      throw input_error(
        fmt::format("data.drop_columns: '{}' is also in data.{}", name,
                    name == label ? "label" : "categorical"));
  if (!client_id.empty()
      && (client_id == label || is_among(categorical, client_id)
          || is_among(drop_columns, client_id)))
    throw input_error(fmt::format("data.client_id: '{}' is also in data.label, "
                                  "data.categorical or data.drop_columns",
                                  client_id));
}

table_split::table_split(const std::string& path, const table_options& options,
                         at::ScalarType dtype, const table_split* train,
                         raw_data& data)
  : table_(path, options.delimiter.front(), options.header), options_(options),
    dtype_(dtype), data_(data) {
  if (is_among(table_.columns(), options.client_id))
    client_ = table_.column(options.client_id);
  if (train != nullptr)
    match_columns(*train);
  else
    select_columns();
  select_rows();
  warn_of_stray_quotes();
  if (train == nullptr) {
    warn_if_header_is_data();
    warn_of_identifiers();
  }
}

/// Chooses the label and the feature columns of a training file.
void table_split::select_columns() {
  std::set<size_t> dropped;
  for (const auto& name : options_.drop_columns)
    dropped.insert(table_.column(name));
  for (size_t c = 0; c < table_.columns().size(); ++c) {
    if (dropped.contains(c) || c == client_)
      continue;
    const auto& name = table_.columns()[c];
    if (name.starts_with(csv_table::unnamed_prefix) && name != options_.label)
      throw data_error(fmt::format(
        "{}: column {} has no name and may be a row index; name it, or add "
        "\"{}\" to data.drop_columns",
        table_.path(), c, name));
    features_.push_back(c);
  }
  if (features_.size() < 2)
    throw input_error("data.drop_columns: must leave a feature and the label");
  label_
    = options_.label.empty() ? features_.back() : table_.column(options_.label);
  std::erase(features_, label_);
  for (const auto& name : options_.categorical)
    if (table_.column(name) == label_)
      throw input_error(fmt::format(
        "data.categorical: '{}' is the label column; list only features",
        name));
}

/// Finds the training file's columns in this test file, by name.
void table_split::match_columns(const table_split& train) {
  const auto& expected = train.table_.columns();
  auto mismatch = [&](const std::string& name) {
    return data_error(fmt::format(
      "{} and {}: only one has the column {:?}; check data.header and "
      "data.drop_columns",
      train.table_.path(), table_.path(), name));
  };
  for (const auto& name : table_.columns())
    if (!is_among(expected, name))
      throw mismatch(name);
  // The test file may lack a dropped column or the client id, but only if it
  // has a header. Without one, an absent column would shift the others.
  for (const auto& name : expected)
    if (!is_among(table_.columns(), name)
        && !(options_.header
             && (is_among(options_.drop_columns, name)
                 || name == options_.client_id)))
      throw mismatch(name);
  label_ = table_.column(expected[train.label_]);
  for (auto c : train.features_)
    features_.push_back(table_.column(expected[c]));
}

void table_split::select_rows() {
  // A label cannot be imputed, so every policy requires it.
  std::vector<size_t> required{label_};
  if (options_.missing == "error" || options_.missing == "drop")
    required.insert(required.end(), features_.begin(), features_.end());
  std::vector<int64_t> dropped_lines;
  for (size_t row = 0; row < table_.rows(); ++row) {
    auto gap = std::ranges::find_if(
      required, [&](size_t c) { return value(row, c).empty(); });
    if (gap == required.end())
      rows_.push_back(row);
    else if (options_.missing != "error")
      dropped_lines.push_back(table_.line(row));
    else
      table_.fail(row, *gap,
                  fmt::format("missing {} (found '{}'); choose a policy with "
                              "data.missing, or adjust data.missing_values",
                              *gap == label_ ? "label" : "value",
                              table_.field(row, *gap)));
  }
  if (rows_.empty())
    throw data_error(fmt::format("{}: has no complete rows", table_.path()));
  if (!dropped_lines.empty())
    note(fmt::format("dropped {} of {} rows with missing values, the first on "
                     "line {}",
                     dropped_lines.size(), table_.rows(),
                     dropped_lines.front()));
}

void table_split::warn_if_header_is_data() const {
  const auto& names = table_.columns();
  auto has_integer = [&](size_t c) {
    return parse_field<int64_t>(value(rows_.front(), c)).has_value();
  };
  // "0,1" is the default header of pandas, but may also start a narrow table of
  // integers.
  auto may_be_data
    = names.size() <= 3 && std::ranges::all_of(features_, has_integer);
  if (!options_.header
      || (names == index_names(std::ssize(names)) && !may_be_data))
    return;
  // The first line is suspect if its label also occurs in a row, or if all of
  // its feature names are numbers or missing values.
  auto is_label_value
    = [&](size_t row) { return value(row, label_) == names[label_]; };
  auto is_feature_value = [&](size_t c) {
    return parse_real(names[c]) || is_among(options_.missing_values, names[c]);
  };
  if (std::ranges::any_of(rows_, is_label_value)
      || (options_.label.empty()
          && std::ranges::all_of(features_, is_feature_value)))
    warn("the first line was read as column names but looks like data; if it "
         "is, set data.header = false");
}

/// Warns of columns of strictly rising or falling integers. If the file is
/// sorted by class, such a row index reveals the label.
void table_split::warn_of_identifiers() const {
  constexpr size_t rows_min = 10;
  if (rows_.size() < rows_min || features_.size() < 2)
    return;
  for (auto c : features_) {
    auto ascends
      = parse_real(value(rows_[0], c)) < parse_real(value(rows_[1], c));
    auto breaks_sequence = [&](size_t row, size_t next_row) {
      auto a = parse_real(value(row, c));
      auto b = parse_real(value(next_row, c));
      return !a || !b || *b != std::trunc(*b)
             || (ascends ? *a >= *b : *a <= *b);
    };
    if (std::ranges::adjacent_find(rows_, breaks_sequence) == rows_.end())
      warn(fmt::format("column {:?} looks like a row index, which can leak the "
                       "label; if it is one, add it to data.drop_columns",
                       table_.columns()[c]));
  }
}

/// Warns of rows that stray quotes have swallowed. Two stray quotes in a column
/// are valid CSV, but turn the rows between them into one field. For each
/// newline, such a field contains exactly the delimiters of one row. If any
/// multiline field has another count, the file holds free text and gets no
/// warning.
void table_split::warn_of_stray_quotes() const {
  auto width = table_.columns().size();
  std::optional<size_t> first;
  for (size_t row = 0; row < table_.rows(); ++row)
    for (size_t c = 0; c < width; ++c) {
      auto count = [&](char character) {
        return static_cast<size_t>(
          std::ranges::count(table_.field(row, c), character));
      };
      auto newlines = count('\n');
      if (newlines == 0)
        continue;
      if (count(options_.delimiter.front()) != newlines * (width - 1))
        return;
      first = first.value_or(row);
    }
  if (first)
    warn(fmt::format("a quoted field on line {} seems to enclose the following "
                     "rows; check for stray quotes",
                     table_.line(*first)));
}

void table_split::warn(const std::string& text) const {
  data_.warnings.push_back(fmt::format("{}: {}", table_.path(), text));
}

void table_split::note(const std::string& text) const {
  data_.notes.push_back(fmt::format("{}: {}", table_.path(), text));
}

std::string_view table_split::value(size_t row, size_t column) const {
  auto text = table_.field(row, column);
  return is_among(options_.missing_values, text) ? "" : text;
}

std::optional<double> table_split::parse_real(std::string_view text) const {
  if (options_.decimal == ".")
    return parse_field<double>(text);
  if (text.contains('.'))
    return std::nullopt; // May be a thousands separator.
  std::string copy{text};
  std::ranges::replace(copy, ',', '.');
  return parse_field<double>(copy);
}

double table_split::number(size_t row, size_t column) const {
  auto text = value(row, column);
  auto parsed = parse_real(text);
  if (parsed && is_finite_in(dtype_, *parsed))
    return *parsed;
  if (parsed && std::isfinite(*parsed))
    table_.fail(row, column, fmt::format("{} {}", text, float32_overflow));
  if (text == "True" || text == "TRUE" || text == "true")
    return 1;
  if (text == "False" || text == "FALSE" || text == "false")
    return 0;
  auto hint = parsed             ? "data.missing_values"
              : column == label_ ? "data.label and data.decimal"
                                 : "data.categorical, data.drop_columns, "
                                   "data.missing_values and data.decimal";
  table_.fail(row, column,
              fmt::format("expected a {}number, found '{}'; see {}",
                          parsed ? "finite " : "", text, hint));
}

int64_t table_split::integer_label(size_t row) const {
  if (auto exact = parse_field<int64_t>(value(row, label_)))
    return *exact;
  auto parsed = number(row, label_);
  if (!is_exact_integer(parsed))
    table_.fail(row, label_,
                fmt::format("expected a class, found {}; for regression set "
                            "data.regression = true",
                            value(row, label_)));
  return static_cast<int64_t>(parsed);
}

bool table_split::is_categorical(size_t column) const {
  return is_among(options_.categorical, table_.columns()[column]);
}

bool table_split::has_numeric_labels() const {
  auto is_numeric
    = [&](size_t row) { return parse_real(value(row, label_)).has_value(); };
  auto text = std::ranges::find_if_not(rows_, is_numeric);
  if (text != rows_.end() && std::ranges::any_of(rows_, is_numeric))
    warn(fmt::format("labels mix numbers and text ({:?} on line {}); each "
                     "spelling is a class",
                     value(*text, label_), table_.line(*text)));
  return text == rows_.end();
}

void table_split::require_clients() const {
  if (!options_.client_id.empty())
    table_.column(options_.client_id);
}

labeled_samples table_split::read_labels(bool as_integers) const {
  labeled_samples result;
  for (auto row : rows_) {
    if (options_.regression)
      result.targets.push_back(number(row, label_));
    else if (as_integers)
      result.labels.push_back(std::to_string(integer_label(row)));
    else
      result.labels.emplace_back(value(row, label_));
    // "NA" is a valid id, so `missing_values` does not apply.
    if (client_
        && result.clients.emplace_back(table_.field(row, *client_)).empty())
      table_.fail(row, *client_, "missing client id");
  }
  return result;
}

double table_split::fill_value(size_t column,
                               const std::vector<int64_t>& samples) const {
  std::vector<double> present;
  for (auto i : samples)
    if (auto row = rows_[static_cast<size_t>(i)]; !value(row, column).empty())
      present.push_back(number(row, column));
  if (present.empty())
    throw data_error(
      fmt::format("{}: column '{}' has no values in the training "
                  "split; add it to data.drop_columns",
                  table_.path(), table_.columns()[column]));
  if (options_.missing != "median")
    return summarize_values(present).statistics.mean;
  std::ranges::sort(present);
  return std::midpoint(present[(present.size() - 1) / 2],
                       present[present.size() / 2]);
}

std::vector<column_encoding>
table_split::fit(const std::vector<int64_t>& samples) const {
  std::vector<column_encoding> result;
  for (auto c : features_) {
    auto& encoding = result.emplace_back(column_encoding{table_.columns()[c]});
    if (!is_categorical(c)) {
      encoding.fill = fill_value(c, samples);
      continue;
    }
    std::set<std::string> seen;
    for (auto i : samples)
      seen.emplace(value(rows_[static_cast<size_t>(i)], c));
    if (seen.size() > one_hot_cells_max / rows_.size())
      throw input_error(fmt::format("data.categorical: '{}' has too many "
                                    "categories ({}) for one-hot encoding",
                                    encoding.name, seen.size()));
    encoding.categories.assign(seen.begin(), seen.end());
  }
  return result;
}

bool table_split::fits(const std::vector<column_encoding>& columns) const {
  return columns.size() == features_.size()
         && std::ranges::all_of(features_, [&](size_t c) {
              auto encoding = std::ranges::find(columns, table_.columns()[c],
                                                &column_encoding::name);
              return encoding != columns.end()
                     && encoding->categories.empty() != is_categorical(c);
            });
}

void table_split::encode_numeric(const column_encoding& encoding, double* out,
                                 size_t stride) const {
  auto c = table_.column(encoding.name);
  size_t imputed = 0;
  for (size_t i = 0; i < rows_.size(); ++i) {
    auto is_missing = value(rows_[i], c).empty();
    out[i * stride] = is_missing ? encoding.fill : number(rows_[i], c);
    imputed += is_missing;
  }
  if (imputed > 0)
    note(fmt::format("column {:?}: imputed {} of {} values as {:g}",
                     encoding.name, imputed, rows_.size(), encoding.fill));
}

void table_split::encode_one_hot(const column_encoding& encoding, double* out,
                                 size_t stride) const {
  auto c = table_.column(encoding.name);
  std::map<std::string_view, size_t> index;
  for (size_t k = 0; k < encoding.categories.size(); ++k)
    index.emplace(encoding.categories[k], k);
  std::set<std::string> unseen;
  for (size_t i = 0; i < rows_.size(); ++i) {
    auto category = value(rows_[i], c);
    if (auto found = index.find(category); found != index.end())
      out[i * stride + found->second] = 1;
    else
      unseen.emplace(category);
  }
  if (!unseen.empty())
    note(fmt::format("column {:?}: categories not seen in training are encoded "
                     "as all zeros: {}",
                     encoding.name, name_list({unseen.begin(), unseen.end()})));
}

std::shared_ptr<const array_samples>
table_split::encode(const std::vector<column_encoding>& columns) const {
  size_t width = 0;
  for (const auto& column : columns)
    width += feature_count(column);
  auto matrix = std::make_shared<std::vector<double>>(rows_.size() * width);
  auto out = matrix->data();
  for (const auto& column : columns) {
    if (column.categories.empty())
      encode_numeric(column, out, width);
    else
      encode_one_hot(column, out, width);
    out += feature_count(column);
  }
  file_array array{table_.path(),
                   at::kDouble,
                   {std::ssize(rows_), static_cast<int64_t>(width)},
                   std::as_bytes(std::span{*matrix}),
                   matrix};
  return std::make_shared<array_samples>(std::move(array),
                                         /*channels_last=*/false, dtype_);
}

} // namespace caps
