// Parses the numbers in the fields of a user's table.

#include "messages/base/csv_values.hpp"

#include "messages/base/parse_number.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Removes the leading digits from `text`, and returns them.
std::string_view take_digits(std::string_view& text) {
  auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

/// The digits on both sides of a number's only separator; none without one.
struct separated_digits {
  std::string_view before{};
  std::string_view after{};
};

separated_digits split_digits(std::string_view field, char separator) {
  if (!field.contains(separator))
    return {};
  if (field.starts_with('-') || field.starts_with('+'))
    field.remove_prefix(1);
  auto before = take_digits(field);
  if (before.empty() || !field.starts_with(separator))
    return {};
  field.remove_prefix(1);
  auto after = take_digits(field);
  if (field.find_first_of(",.") != field.npos)
    return {};
  return {before, after};
}

} // namespace

std::optional<double> parse_csv_number(std::string_view field) {
  auto result = parse_number<double>(field);
  return result && std::isfinite(*result) ? result : std::nullopt;
}

std::optional<int64_t> parse_csv_integer(std::string_view field) {
  if (field.ends_with(",0")) // with a decimal comma
    return parse_number<int64_t>(field.substr(0, field.size() - 2));
  if (!field.contains('.') && !field.contains("e+"))
    return parse_number<int64_t>(field);
  // From 2^53 on, several integers round to the same double.
  auto real = parse_csv_number(field);
  if (!real || *real != std::trunc(*real) || std::abs(*real) >= 0x1p53)
    return std::nullopt;
  return static_cast<int64_t>(*real);
}

bool has_separator(std::string_view field, char separator) {
  return !split_digits(field, separator).after.empty();
}

bool may_group_thousands(std::string_view field, char separator) {
  auto [before, after] = split_digits(field, separator);
  return after.size() == 3 && before.size() <= 3 && before.front() != '0';
}

} // namespace caps
