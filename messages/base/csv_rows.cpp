// Reads a CSV file that a scenario names, such as the device table, one row at
// a time. The first line names the columns.

#include "messages/base/csv_rows.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

namespace caps {

csv_rows::csv_rows(const std::string& file, const file_digest& digest,
                   const std::vector<std::string>& required,
                   const std::vector<std::string>& optional)
  : file_(file), text_(read_pinned_file(file, digest, "a CSV file")),
    records_(text_, file) {
  if (records_.next())
    header_ = records_.fields();
  auto expected = fmt::format(
    "expected a header with the columns {}{}{}", fmt::join(required, ", "),
    optional.empty() ? "" : " and any of ", fmt::join(optional, ", "));
  for (const auto& column : header_) {
    if (!std::ranges::contains(required, column)
        && !std::ranges::contains(optional, column))
      fail(fmt::format("unknown column '{}'; {}", column, expected));
    if (std::ranges::count(header_, column) > 1)
      fail(fmt::format("column '{}' occurs twice", column));
  }
  if (!std::ranges::all_of(required,
                           [this](const auto& column) { return has(column); }))
    fail(expected);
}

bool csv_rows::has(std::string_view column) const {
  return std::ranges::contains(header_, column);
}

void csv_rows::for_each(const std::function<void()>& read_row) {
  if (!records_.next())
    fail("expected rows after the header");
  do {
    if (auto found = records_.fields().size(); found != header_.size())
      fail(fmt::format("expected {} fields, found {}", header_.size(), found));
    try {
      read_row();
    } catch (const input_error& e) {
      fail(e.what());
    }
  } while (records_.next());
}

std::string_view csv_rows::operator[](std::string_view column) const {
  auto found = std::ranges::find(header_, column);
  if (found == header_.end())
    return {};
  return records_.fields()[static_cast<size_t>(found - header_.begin())];
}

void csv_rows::fail(std::string_view text) const {
  throw input_error(
    fmt::format("{}:{}: {}", file_, std::max<int64_t>(1, line()), text));
}

std::optional<double> parse_csv_number(std::string_view field) {
  auto result = parse_number<double>(field);
  return result && std::isfinite(*result) ? result : std::nullopt;
}

size_t parse_csv_node(std::string_view field, int64_t nodes) {
  auto id = parse_number<int64_t>(field);
  if (!id || *id < 0)
    throw input_error(
      fmt::format("'{}' is not a valid id: expected an integer from 0 to {}",
                  field, nodes - 1));
  if (*id >= nodes)
    throw input_error(
      fmt::format("there is no training node {}, nodes are 0 to {}; raise "
                  "nodes.count, or remove this row",
                  *id, nodes - 1));
  return static_cast<size_t>(*id);
}

} // namespace caps
