// Reads a run's CSV file row by row, with columns accessed by name, for reports
// and landscapes. A column that the file lacks reads as empty or 0, unless it
// is `required`.

#include "runtime/reporting/report/csv_reader.hpp"

#include "messages/base/csv_text.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"

#include <fmt/format.h>

#include <charconv>
#include <ranges>
#include <utility>

namespace caps {

namespace {

/// An unterminated last line is still being written, or was when the run died.
std::string_view terminated_lines(std::string_view text) {
  return text.substr(0, text.rfind('\n') + 1); // empty without a newline
}

} // namespace

csv_reader::csv_reader(std::filesystem::path file,
                       const std::vector<std::string_view>& required)
  : file_(std::move(file)), text_(text_of_file(file_)),
    records_(terminated_lines(text_), file_.string()) {
  if (!records_.next())
    throw data_error(
      fmt::format("{}: file is unreadable or empty", file_.string()));
  for (const auto& name : records_.fields())
    columns_.emplace(without_formula_guard(name), columns_.size());
  for (auto name : required)
    if (!columns_.contains(name))
      fail(fmt::format("missing column '{}'", name));
}

std::vector<std::string> csv_reader::columns() const {
  return std::ranges::to<std::vector>(std::views::keys(columns_));
}

bool csv_reader::next() {
  if (!records_.next())
    return false;
  if (auto count = records_.fields().size(); count != columns_.size())
    fail(fmt::format("{} fields, expected {}", count, columns_.size()));
  return true;
}

std::string csv_reader::text(std::string_view column) const {
  auto i = columns_.find(column);
  return i == columns_.end()
           ? ""
           : without_formula_guard(records_.fields()[i->second]);
}

std::optional<double> csv_reader::real(std::string_view column) const {
  auto field = text(column);
  if (field.empty())
    return std::nullopt;
  double result = 0;
  auto end = field.data() + field.size();
  if (std::from_chars(field.data(), end, result).ptr != end)
    fail(fmt::format("{}: expected a number, found '{}'", column, field));
  return result;
}

int64_t csv_reader::integer(std::string_view column) const {
  auto field = text(column);
  int64_t result = 0;
  auto end = field.data() + field.size();
  if (columns_.contains(column)
      && (field.empty()
          || std::from_chars(field.data(), end, result).ptr != end))
    fail(fmt::format("{}: expected an integer, found '{}'", column, field));
  return result;
}

void csv_reader::fail(const std::string& description) const {
  throw data_error(fmt::format("{}:{}: malformed CSV: {}", file_.string(),
                               records_.line(), description));
}

} // namespace caps
