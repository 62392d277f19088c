// Expands lists of values for scenario keys into all their combinations.

#pragma once

#include <string>
#include <vector>

namespace caps {

/// One combination of the values of `compare --vary`.
struct variant {
  /// One "key=value" per varied key, in the order of the options.
  std::vector<std::string> settings;
};

/// Returns all combinations; the last key varies fastest. Without `varied`,
/// there is one variant without settings.
/// @param varied each "key=a,b,c"; commas in brackets or quotes do not separate
/// @throws input_error if one is malformed, or a key is varied twice
std::vector<variant> variants_of(const std::vector<std::string>& varied);

/// Returns the value of a "key=value" setting, without surrounding quotes.
std::string value_of_setting(const std::string& setting);

} // namespace caps
