#pragma once

#include <string>
#include <string_view>

// Makes texts comparable that people regard as the same, such as the labels in
// a table. Text that is not UTF-8 stays as it is.

namespace caps {

/// Removes outer white space, including no-break and zero-width spaces.
std::string_view without_outer_spaces(std::string_view text);

/// Returns Unicode's normalization form C, in which "e" followed by a combining
/// accent is the single character "é".
std::string to_nfc(std::string_view text);

/// Like `to_nfc`, but also folds case, replaces compatibility characters such
/// as full-width letters, and drops invisible ones such as soft hyphens.
std::string case_folded(std::string_view text);

} // namespace caps
