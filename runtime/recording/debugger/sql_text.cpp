// Checks and splits the SQL fragments that a user types into the debugger. A
// fragment is pasted into a larger statement, in parentheses, so it must not be
// able to close them or to hide the rest.

#include "runtime/recording/debugger/sql_text.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <string>

namespace caps {

namespace {

char lower(char c) {
  return static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
}

bool in_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

/// Returns the offset past the quoted string or identifier that starts at `at`,
/// or `npos` if it is unterminated. A doubled quote is treated as two adjacent
/// strings.
size_t skip_quoted(std::string_view text, size_t at) {
  auto end = text.find(text[at] == '[' ? ']' : text[at], at + 1);
  return end == std::string_view::npos ? end : end + 1;
}

bool begins_quoted(char c) {
  return c == '\'' || c == '"' || c == '`' || c == '[';
}

/// Returns `text` with spaces in place of whatever is quoted or in parentheses.
std::string top_level_of(std::string_view text) {
  std::string result(text.size(), ' ');
  size_t depth = 0;
  for (size_t i = 0; i < text.size();) {
    auto c = text[i];
    if (begins_quoted(c)) {
      i = skip_quoted(text, i);
      continue; // npos ends the loop
    }
    if (c == '(')
      ++depth;
    else if (c == ')' && depth > 0)
      --depth;
    else if (depth == 0)
      result[i] = c;
    ++i;
  }
  return result;
}

} // namespace

void check_sql_text(std::string_view text) {
  auto refuse = [&](const std::string& description) {
    return input_error(
      fmt::format("invalid expression '{}': {}", text, description));
  };
  size_t depth = 0;
  for (size_t i = 0; i < text.size();) {
    auto c = text[i];
    if (begins_quoted(c)) {
      i = skip_quoted(text, i);
      if (i == std::string_view::npos)
        throw refuse(fmt::format("unclosed {}", c));
      continue;
    }
    if (c == '(')
      ++depth;
    if (c == ')' && depth-- == 0)
      throw refuse("unmatched )");
    // These characters would start another statement or a bind parameter.
    if (c == ';' || c == '?' || c == ':' || c == '@' || c == '$' || c == '#')
      throw refuse(fmt::format("'{}' is not allowed in an expression", c));
    if (text.substr(i).starts_with("--") || text.substr(i).starts_with("/*"))
      throw refuse("comments are not allowed in an expression");
    ++i;
  }
  if (depth > 0)
    throw refuse("unclosed (");
}

size_t find_sql_word(std::string_view text, std::string_view word) {
  auto top = top_level_of(text);
  for (auto first = std::ranges::find_if(top, in_word); first != top.end();) {
    auto last = std::find_if_not(first, top.end(), in_word);
    if (std::ranges::equal(std::string_view{first, last}, word, {}, lower,
                           lower))
      return static_cast<size_t>(first - top.begin());
    first = std::find_if(last, top.end(), in_word);
  }
  return std::string_view::npos;
}

std::vector<std::string_view> sql_expressions(std::string_view list) {
  auto top = top_level_of(list);
  std::vector<std::string_view> result;
  for (size_t first = 0; first <= list.size();) {
    auto end = std::min(top.find(',', first), list.size());
    auto expression = list.substr(first, end - first);
    result.push_back(expression.substr(0, find_sql_word(expression, "as")));
    first = end + 1;
  }
  return result;
}

} // namespace caps
