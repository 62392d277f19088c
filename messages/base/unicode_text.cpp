// Trims, normalizes (Unicode Standard Annex 15) and case-folds UTF-8 text. The
// build generates the tables with cmake/unicode_tables.py.

#include "messages/base/unicode_text.hpp"

#include "messages/base/utf8.hpp"

#include <boost/locale/encoding_utf.hpp>

#include <algorithm>
#include <array>
#include <span>

namespace caps {

namespace {

// Each table is sorted, and each row starts with the characters to look up.
#include <unicode_tables.inc>

using boost::locale::conv::utf_to_utf;

/// Returns the rest of the row that starts with `key`; empty if there is none.
template <size_t Width, size_t Rows>
std::span<const char32_t>
look_up(const std::array<char32_t, Width> (&table)[Rows],
        std::u32string_view key) {
  auto key_of = [&](const auto& row) {
    return std::u32string_view{row.data(), key.size()};
  };
  auto row = std::ranges::lower_bound(table, key, {}, key_of);
  if (row == std::end(table) || key_of(*row) != key)
    return {};
  return std::span<const char32_t>{*row}.subspan(key.size());
}

std::u32string replace_characters(const std::u32string& text,
                                  const auto& table) {
  std::u32string result;
  for (auto character : text)
    if (auto found = look_up(table, {&character, 1}); found.empty())
      result += character;
    else
      result.append(found.begin(), std::ranges::find(found, U'\0'));
  return result;
}

/// 0 for a base character, such as a letter.
char32_t combining_class(char32_t character) {
  auto found = look_up(combining_classes, {&character, 1});
  return found.empty() ? 0 : found.front();
}

std::u32string nfc_of(const std::u32string& text) {
  // Split off all accents, and sort those of each base character.
  auto parts = replace_characters(text, decompositions);
  for (auto first = parts.begin(); first != parts.end();) {
    auto last = std::ranges::find(first, parts.end(), U'\0', combining_class);
    std::ranges::stable_sort(first, last, {}, combining_class);
    first = last == parts.end() ? last : last + 1;
  }
  // Join each character to the last base character, unless one of the same
  // class stands between them.
  std::u32string result;
  auto base = result.npos;
  for (auto character : parts) {
    auto own_class = combining_class(character);
    if (base != result.npos
        && (base + 1 == result.size()
            || combining_class(result.back()) < own_class))
      if (auto joined
          = look_up(compositions, std::u32string{result[base], character});
          !joined.empty()) {
        result[base] = joined.front();
        continue;
      }
    if (own_class == 0)
      base = result.size();
    result += character;
  }
  return result;
}

std::u32string code_points_of(std::string_view text) {
  return utf_to_utf<char32_t>(text.data(), text.data() + text.size());
}

bool is_ascii_byte(char byte) {
  return static_cast<unsigned char>(byte) < 0x80;
}

} // namespace

std::string_view without_outer_spaces(std::string_view text) {
  static constexpr std::string_view spaces[]{
    " ",      "\t",     "\n",     "\r",     "\u00a0", "\u2000", "\u2001",
    "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007", "\u2008",
    "\u2009", "\u200a", "\u200b", "\u202f", "\u205f", "\u3000", "\ufeff"};
  auto is_visible = [](char byte) { return is_ascii_byte(byte) && byte > ' '; };
  for (size_t size = 0; size != text.size();) {
    size = text.size();
    if (is_visible(text.front()) && is_visible(text.back()))
      break;
    for (auto space : spaces) {
      if (text.starts_with(space))
        text.remove_prefix(space.size());
      if (text.ends_with(space))
        text.remove_suffix(space.size());
    }
    if (text.empty())
      break;
  }
  return text;
}

std::string to_nfc(std::string_view text) {
  if (std::ranges::all_of(text, is_ascii_byte) || !is_utf8(text))
    return std::string{text};
  return utf_to_utf<char>(nfc_of(code_points_of(text)));
}

std::string case_folded(std::string_view text) {
  if (!is_utf8(text))
    return std::string{text};
  if (!std::ranges::all_of(text, is_ascii_byte))
    return utf_to_utf<char>(
      nfc_of(replace_characters(nfc_of(code_points_of(text)), foldings)));
  std::string result{text};
  for (auto& letter : result)
    if (letter >= 'A' && letter <= 'Z')
      letter = static_cast<char>(letter - 'A' + 'a');
  return result;
}

} // namespace caps
