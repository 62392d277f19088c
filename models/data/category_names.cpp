// Normalizes and compares the names of classes, categories and clients.

#include "models/data/category_names.hpp"

#include "messages/base/csv_values.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/base/unicode_text.hpp"

#include <utility>

namespace caps {

std::string category_name(std::string_view field, spelling_rule rule) {
  if (rule == spelling_rule::exact)
    return std::string{field};
  field = without_outer_spaces(field);
  // One missing value makes pandas save a column of integers as real numbers.
  // Plain integers keep their text, because "007" and "7" may be two codes.
  if (auto integer = parse_csv_integer(field);
      integer && !parse_number<int64_t>(field))
    return std::to_string(*integer);
  return rule == spelling_rule::ignore_case ? case_folded(field)
                                            : to_nfc(field);
}

std::map<std::string, size_t>
index_categories(const std::vector<std::string>& names, spelling_rule rule) {
  std::map<std::string, size_t> result;
  for (size_t i = 0; i < names.size(); ++i)
    result.emplace(category_name(names[i], rule), i);
  return result;
}

const std::string* similar_names::add(const std::string& name) {
  if (!names_.insert(name).second)
    return nullptr;
  auto key = case_folded(name);
  std::erase_if(key, [](char c) { return c == ' ' || c == '\t' || c == '\n'; });
  auto [first, is_new] = first_by_key_.emplace(std::move(key), name);
  return is_new ? nullptr : &first->second;
}

} // namespace caps
