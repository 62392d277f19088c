#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

namespace {

constexpr std::string_view replacement = "\xef\xbf\xbd"; // U+FFFD

/// Returns the byte length of the character at `i`; 0 if it is not valid in
/// XML.
size_t character_at(std::string_view text, size_t i) {
  auto byte = [&](size_t k) {
    return k < text.size() ? static_cast<unsigned char>(text[k]) : 0U;
  };
  auto first = byte(i);
  if (first < 0x80)
    return (first >= 0x20 && first != 0x7f) || first == '\n' || first == '\t';
  size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4)
    return 0;
  for (size_t k = 1; k < length; ++k)
    if ((byte(i + k) & 0xc0) != 0x80)
      return 0;
  auto second = byte(i + 1);
  auto third = byte(i + 2);
  // Overlong encodings, surrogates, values beyond Unicode, and U+0080 to
  // U+009F.
  if ((first == 0xe0 && second < 0xa0) || (first == 0xed && second > 0x9f)
      || (first == 0xf0 && second < 0x90) || (first == 0xf4 && second > 0x8f)
      || (first == 0xc2 && second < 0xa0))
    return 0;
  // U+FFFE and U+FFFF.
  if (first == 0xef && second == 0xbf && third >= 0xbe)
    return 0;
  return length;
}

} // namespace

std::string escaped(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size();) {
    auto length = character_at(text, i);
    if (length == 0)
      result += replacement;
    else if (text[i] == '&')
      result += "&amp;";
    else if (text[i] == '<')
      result += "&lt;";
    else if (text[i] == '>')
      result += "&gt;";
    else if (text[i] == '"')
      result += "&quot;";
    else if (text[i] == '\'')
      result += "&#39;";
    else
      result += text.substr(i, length);
    i += length == 0 ? 1 : length;
  }
  return result;
}

std::string shortened(const std::string& text, size_t length) {
  if (characters_in(text) <= length)
    return text;
  size_t end = 0;
  for (size_t i = 0; i + 1 < length; ++i)
    do
      ++end;
    while (end < text.size() && (text[end] & 0xc0) == 0x80);
  return text.substr(0, end) + "…";
}

size_t characters_in(std::string_view text) {
  size_t result = 0;
  for (auto c : text)
    result += (c & 0xc0) != 0x80 ? 1 : 0;
  return result;
}

std::string coordinate(double x) {
  auto rounded = std::round(x * 100) / 100;
  return fmt::format("{}", rounded == 0 ? 0. : rounded);
}

} // namespace caps
