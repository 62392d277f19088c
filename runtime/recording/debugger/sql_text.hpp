// Checks and splits the SQL fragments that a user types into the debugger.

#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace caps {

/// Checks that user-supplied `text` is safe to embed in parentheses in an SQL
/// statement.
/// @throws input_error on unbalanced quotes or parentheses, a comment, a bind
///   parameter or a second statement
void check_sql_text(std::string_view text);

/// Finds the whole word `word` outside quotes and parentheses, ignoring case.
/// Returns its offset or `npos`.
size_t find_sql_word(std::string_view text, std::string_view word);

/// Splits an expression list at top-level commas and strips AS aliases.
std::vector<std::string_view> sql_expressions(std::string_view list);

} // namespace caps
