// Trims, normalizes and case-folds UTF-8 text.

#include "messages/base/unicode_text.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

namespace caps {

namespace {

/// Returns `text` itself if it is not UTF-8.
std::string normalized(std::string_view text, int options) {
  utf8proc_uint8_t* bytes = nullptr;
  auto size
    = utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                   std::ssize(text), &bytes,
                   static_cast<utf8proc_option_t>(
                     UTF8PROC_STABLE | UTF8PROC_COMPOSE | options));
  std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner{bytes,
                                                                std::free};
  return size < 0 ? std::string{text} : std::string(bytes, bytes + size);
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
  // Nearly all cells of a table are ASCII.
  if (std::ranges::all_of(text, is_ascii_byte))
    return std::string{text};
  return normalized(text, 0);
}

std::string case_folded(std::string_view text) {
  return normalized(text,
                    UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
}

} // namespace caps
