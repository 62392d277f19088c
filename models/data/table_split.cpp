// One CSV file, interpreted as features and labels. It is the training or the
// test split of the `csv` dataset. This file selects the columns and rows, fits
// and applies their encoding, and warns of common mistakes in the data.

#include "models/data/table_split.hpp"

#include "messages/base/csv_values.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/mapped_file.hpp"
#include "messages/base/name_list.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/base/unicode_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <ranges>
#include <set>
#include <utility>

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

/// Reads a table that can hold features and a label.
csv_table read_data_table(const std::string& path,
                          const table_options& options) {
  mapped_file file{path};
  csv_table table{
    {reinterpret_cast<const char*>(file.bytes().data()), file.bytes().size()},
    path,
    {.delimiter = options.delimiter.front(), .header = options.header}};
  const auto& names = table.columns();
  if (names.empty())
    throw data_error(fmt::format("{}: the file is empty", path));
  if (names.size() < 2)
    throw data_error(fmt::format("{}:{}: has 1 column, expected features and a "
                                 "label; check data.delimiter",
                                 path, table.first_line()));
  for (size_t c = 0; c < names.size(); ++c)
    if (!table.is_unnamed(c) && table.column(names[c]) != c)
      throw data_error(fmt::format("{}:{}: duplicate column name '{}'; if this "
                                   "line is data, set data.header = false",
                                   path, table.first_line(),
                                   abbreviated(names[c])));
  return table;
}

/// Whether a column is no part of the data, but was added when it was saved.
bool is_added_column(const csv_table& table, size_t column) {
  return table.is_blank(column) || table.is_index(column);
}

/// Whether pandas or a spreadsheet has saved this in place of a value.
bool is_error_value(std::string_view text) {
  static const std::vector<std::string> texts{
    "<NA>",    "NaT",    "#NV",   "#N/B",    "#N/D",  "#DIV/0!", "#NAME?",
    "#VALUE!", "#WERT!", "#REF!", "#BEZUG!", "#NUM!", "#ZAHL!"};
  return is_among(texts, text);
}

} // namespace

table_split::table_split(const std::string& path, const table_options& options,
                         at::ScalarType dtype, const table_split* train,
                         raw_data& data)
  : table_(read_data_table(path, options)), options_(options), dtype_(dtype),
    data_(data), spellings_(options.rule_of_spellings()),
    categorical_(table_.columns().size()) {
  if (table_.first_line() > 1)
    note(fmt::format("the table starts on line {}", table_.first_line()));
  if (!options.client_id.empty())
    client_ = table_.find(options.client_id);
  if (train != nullptr)
    match_columns(*train);
  else
    select_columns();
  detect_decimal_commas();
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
  auto label = options_.label.empty()
                 ? std::nullopt
                 : std::optional{table_.column(options_.label)};
  if (label && (dropped.contains(*label) || label == client_))
    throw input_error(fmt::format(
      "data.label: '{}' is also in data.drop_columns or data.client_id",
      options_.label));
  for (size_t c = 0; c < table_.columns().size(); ++c) {
    if (dropped.contains(c) || c == client_
        || (c != label && table_.is_blank(c)))
      continue;
    if (c == label || !table_.is_unnamed(c))
      features_.push_back(c);
    else if (table_.is_index(c))
      note(fmt::format("skipped column {}, a row index without a name", c));
    else
      throw data_error(fmt::format(
        "{}:{}: column {} has no name and may be a row index; name it, or add "
        "{:?} to data.drop_columns. If this line is a title, remove it",
        table_.path(), table_.first_line(), c,
        abbreviated(table_.columns()[c])));
  }
  if (features_.size() < 2)
    throw input_error(
      fmt::format("data.drop_columns: must leave a feature and the label in {}",
                  table_.path()));
  label_ = label.value_or(features_.back());
  std::erase(features_, label_);
  for (const auto& name : options_.categorical) {
    categorical_[table_.column(name)] = true;
    if (categorical_[label_])
      throw input_error(fmt::format(
        "data.categorical: '{}' is the label column; list only features",
        name));
  }
}

/// Finds the training file's columns in this test file, by name.
void table_split::match_columns(const table_split& train) {
  const auto& expected = train.table_.columns();
  auto mismatch = [&](const std::string& name) {
    return data_error(fmt::format(
      "{} and {}: only one has the column {:?}; check data.header and "
      "data.drop_columns",
      train.table_.path(), table_.path(), abbreviated(name)));
  };
  for (size_t c = 0; c < table_.columns().size(); ++c)
    if (!train.table_.find(table_.columns()[c]) && !is_added_column(table_, c))
      throw mismatch(table_.columns()[c]);
  // The test file may lack a dropped column or the client id, but only if it
  // has a header. Without one, an absent column would shift the others.
  for (size_t c = 0; c < expected.size() && !options_.header; ++c)
    if (!table_.find(expected[c]) && !is_added_column(train.table_, c))
      throw mismatch(expected[c]);
  std::set<size_t> taken;
  auto take = [&](size_t train_column) {
    auto own = table_.find(expected[train_column]);
    if (!own || !taken.insert(*own).second)
      throw mismatch(expected[train_column]);
    categorical_[*own] = train.is_categorical(train_column);
    return *own;
  };
  label_ = take(train.label_);
  for (auto c : train.features_)
    features_.push_back(take(c));
}

void table_split::detect_decimal_commas() {
  auto numeric = features_;
  std::erase_if(numeric, [this](size_t c) { return is_categorical(c); });
  if (options_.regression)
    numeric.push_back(label_);
  has_decimal_commas_
    = options_.decimal == "," || table_.has_decimal_commas(numeric);
  // If data.delimiter is set, points are decimal unless data.decimal is ",".
  if (has_decimal_commas_ || options_.delimiter != ",")
    return;
  if (auto cell = table_.find_ambiguous_point(numeric))
    table_.fail(cell->first, cell->second,
                fmt::format("'{}' may have a thousands separator; save all "
                            "numbers without one, or set data.delimiter = "
                            "\";\" if the point is decimal",
                            table_.field(cell->first, cell->second)));
}

void table_split::select_rows() {
  // A label cannot be imputed, so every policy requires it.
  std::vector<size_t> required{label_};
  if (options_.missing == "error" || options_.missing == "drop")
    required.insert(required.end(), features_.begin(), features_.end());
  std::vector<int64_t> dropped_lines;
  for (size_t row = 0; row < table_.rows(); ++row) {
    auto is_missing = [&](size_t c) { return value(row, c).empty(); };
    // pandas and R save an empty row with its index and missing values.
    if (is_missing(label_) && std::ranges::all_of(features_, is_missing))
      continue;
    auto gap = std::ranges::find_if(required, is_missing);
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
/// sorted by class, such a row index reveals the label. In any order, that also
/// holds for distinct integers under a name that R or pandas gives an index.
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
    std::set<int64_t> seen;
    auto is_new_integer = [&](size_t row) {
      auto integer = parse_csv_integer(value(row, c));
      return integer && seen.insert(*integer).second;
    };
    if (std::ranges::adjacent_find(rows_, breaks_sequence) == rows_.end()
        || (is_among({"X", "...1", "index", "level_0"}, table_.columns()[c])
            && std::ranges::all_of(rows_, is_new_integer)))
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
      if (count(table_.delimiter()) != newlines * (width - 1))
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
  if (is_among(options_.missing_values, text))
    return {};
  auto trimmed = without_outer_spaces(text);
  if (trimmed.size() == text.size() || spellings_ == spelling_rule::exact)
    return text;
  return is_among(options_.missing_values, trimmed) ? "" : trimmed;
}

std::string table_split::category(size_t row, size_t column) const {
  return category_name(value(row, column), spellings_);
}

std::optional<double> table_split::parse_real(std::string_view text) const {
  if (!has_decimal_commas_)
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
    table_.fail(row, column,
                fmt::format("{} {}", abbreviated(text), float32_overflow));
  if (text == "True" || text == "TRUE" || text == "true")
    return 1;
  if (text == "False" || text == "FALSE" || text == "false")
    return 0;
  if (has_separator(text, has_decimal_commas_ ? '.' : ',')
      && options_.decimal == ".")
    table_.fail(
      row, column,
      fmt::format("expected a number, found '{}', which may have a thousands "
                  "separator; save all numbers without one and with the same "
                  "decimal separator, or set data.decimal",
                  abbreviated(text)));
  auto hint = parsed             ? "data.missing_values"
              : column == label_ ? "data.label and data.decimal"
                                 : "data.categorical, data.drop_columns, "
                                   "data.missing_values and data.decimal";
  table_.fail(row, column,
              fmt::format("expected a {}number, found '{}'; see {}",
                          parsed ? "finite " : "", abbreviated(text), hint));
}

int64_t table_split::integer_label(size_t row) const {
  if (auto exact = parse_field<int64_t>(value(row, label_)))
    return *exact;
  auto parsed = number(row, label_);
  if (!is_exact_integer(parsed))
    table_.fail(row, label_,
                fmt::format("expected a class, found {}; for regression set "
                            "data.regression = true",
                            abbreviated(value(row, label_))));
  return static_cast<int64_t>(parsed);
}

bool table_split::has_numeric_labels() const {
  auto is_numeric
    = [&](size_t row) { return parse_real(value(row, label_)).has_value(); };
  auto text = std::ranges::find_if_not(rows_, is_numeric);
  if (text != rows_.end() && std::ranges::any_of(rows_, is_numeric))
    warn(fmt::format("labels mix numbers and text ({:?} on line {}); each "
                     "spelling is a class",
                     abbreviated(value(*text, label_)), table_.line(*text)));
  return text == rows_.end();
}

void table_split::require_clients() const {
  if (!options_.client_id.empty())
    table_.column(options_.client_id);
}

std::string table_split::find_similar_names(
  size_t column, similar_names& names,
  const std::map<std::string, size_t>& declared) const {
  std::string result;
  for (auto row : rows_) {
    auto name = category(row, column);
    if (result.empty() && is_error_value(name) && !declared.contains(name))
      result = fmt::format("{}:{}: {}: {:?} seems to be a missing value; add "
                           "it to data.missing_values, or set data.spellings "
                           "to \"match_case\" if it is a name",
                           table_.path(), table_.line(row),
                           abbreviated(table_.columns()[column]), name);
    if (auto other = names.add(name);
        other != nullptr && result.empty()
        && !(declared.contains(name) && declared.contains(*other)))
      result = fmt::format("{}:{}: {}: the {} {:?} and {:?} differ only in "
                           "case or spaces; correct one, or set data.spellings "
                           "to \"ignore_case\" or \"match_case\"",
                           table_.path(), table_.line(row),
                           abbreviated(table_.columns()[column]),
                           column == label_ ? "labels" : "categories",
                           abbreviated(*other), abbreviated(name));
  }
  return result;
}

void table_split::check_label_spellings(const table_split* test,
                                        int64_t class_count,
                                        const preprocessing* saved) const {
  if (spellings_ != spelling_rule::check)
    return;
  std::map<std::string, size_t> declared;
  if (saved != nullptr)
    declared = index_categories(saved->class_names, spellings_);
  similar_names names;
  auto problem = find_similar_names(label_, names, declared);
  auto in_test = test != nullptr
                   ? test->find_similar_names(test->label_, names, declared)
                   : "";
  if (problem.empty())
    problem = in_test;
  if (!problem.empty() && std::cmp_not_equal(names.size(), class_count))
    throw data_error(problem);
}

void table_split::check_category_spellings(const table_split* test,
                                           const preprocessing* saved) const {
  if (spellings_ != spelling_rule::check)
    return;
  std::map<size_t, std::map<std::string, size_t>> declared;
  if (saved != nullptr && fits(saved->columns))
    for (const auto& column : saved->columns)
      declared[table_.column(column.name)]
        = index_categories(column.categories, spellings_);
  for (size_t i = 0; i < features_.size(); ++i) {
    auto c = features_[i];
    if (!is_categorical(c))
      continue;
    // Another spelling of a declared category would be encoded as unseen.
    similar_names names;
    for (const auto& entry : declared[c])
      names.add(entry.first);
    auto problem = find_similar_names(c, names, declared[c]);
    if (problem.empty() && test != nullptr)
      problem
        = test->find_similar_names(test->features_[i], names, declared[c]);
    if (!problem.empty())
      throw data_error(problem);
  }
}

labeled_samples table_split::read_labels(bool as_integers,
                                         const preprocessing* saved) const {
  std::map<std::string, size_t> saved_classes;
  if (saved != nullptr)
    saved_classes = index_categories(saved->class_names, spellings_);
  auto class_name = [&](size_t row) {
    auto name = category(row, label_);
    auto found = saved_classes.find(name);
    return found != saved_classes.end() ? saved->class_names[found->second]
                                        : name;
  };
  // Ids are not typed by hand, so their case always matters.
  auto id_rule = spellings_ == spelling_rule::exact ? spellings_
                                                    : spelling_rule::match_case;
  labeled_samples result;
  for (auto row : rows_) {
    if (options_.regression)
      result.targets.push_back(number(row, label_));
    else if (as_integers)
      result.labels.push_back(std::to_string(integer_label(row)));
    else
      result.labels.push_back(class_name(row));
    // "NA" is a valid id, so `missing_values` does not apply.
    if (client_
        && result.clients
             .emplace_back(category_name(table_.field(row, *client_), id_rule))
             .empty())
      table_.fail(row, *client_, "missing client id");
  }
  warn_of_totals(result.labels);
  return result;
}

/// Warns of a last row that is alone in its class, while no other row is.
void table_split::warn_of_totals(const std::vector<std::string>& labels) const {
  constexpr size_t rows_min = 20;
  if (labels.size() < rows_min)
    return;
  std::map<std::string_view, size_t> counts;
  for (const auto& label : labels)
    ++counts[label];
  if (counts.size() > 2 && counts[labels.back()] == 1
      && !parse_real(labels.back())
      && std::ranges::count(counts | std::views::values, size_t{1}) == 1)
    warn(fmt::format("only the last row has the label {:?}; if it holds "
                     "totals, remove line {}",
                     abbreviated(labels.back()), table_.line(rows_.back())));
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
      seen.insert(category(rows_[static_cast<size_t>(i)], c));
    if (seen.size() > one_hot_cells_max / rows_.size())
      throw input_error(fmt::format("data.categorical: '{}' has too many "
                                    "categories ({}) for one-hot encoding",
                                    encoding.name, seen.size()));
    encoding.categories.assign(seen.begin(), seen.end());
  }
  return result;
}

bool table_split::fits(const std::vector<column_encoding>& columns) const {
  std::set<size_t> unmatched{features_.begin(), features_.end()};
  auto match = [&](const column_encoding& encoding) {
    auto c = table_.find(encoding.name);
    return c && unmatched.erase(*c) > 0
           && encoding.categories.empty() != is_categorical(*c);
  };
  return std::ranges::all_of(columns, match) && unmatched.empty();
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
  auto index = index_categories(encoding.categories, spellings_);
  std::set<std::string> unseen;
  for (size_t i = 0; i < rows_.size(); ++i) {
    auto name = category(rows_[i], c);
    if (auto found = index.find(name); found != index.end())
      out[i * stride + found->second] = 1;
    else
      unseen.insert(std::move(name));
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
