// Turns the texts in a table's column into the names of classes, categories or
// clients. People spell one name in several ways, and each spelling would
// otherwise silently become a class of its own.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace caps {

/// The values of `data.spellings`, which documents them.
enum class spelling_rule : uint8_t { check, ignore_case, match_case, exact };

/// Returns the name that a field stands for. Unless the rule is `exact`, it has
/// no outer spaces, is in Unicode's form NFC, and is "7" for "7.0".
std::string category_name(std::string_view field, spelling_rule rule);

/// Maps the `category_name` of each of `names` to its first position. Names
/// that were saved with weights may have another spelling than today's data.
std::map<std::string, size_t>
index_categories(const std::vector<std::string>& names, spelling_rule rule);

/// Finds the names in a column that differ only in case or inner spaces. These
/// may be one name, as "No" and "no", or two, as the genotypes "Aa" and "aa".
class similar_names {
public:
  /// Adds a name. If it is new and resembles an earlier one, returns that one,
  /// and otherwise null. The result is valid as long as this object.
  const std::string* add(const std::string& name);

  /// The number of distinct names.
  size_t size() const noexcept { return names_.size(); }

private:
  std::unordered_set<std::string> names_;
  std::unordered_map<std::string, std::string> first_by_key_;
};

} // namespace caps
