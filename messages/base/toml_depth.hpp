// Detects TOML keys that are nested too deeply, before the document is parsed.

#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace caps {

/// Maximum components of a dotted TOML key; "a.b.c" has three. Each component
/// nests a table, and recursive traversal, including destruction, could
/// overflow the stack.
inline constexpr size_t key_parts_max = 16;

/// One-based line and column.
struct text_position {
  size_t line = 1;
  size_t column = 1;
};

/// Finds the first key with more than `key_parts_max` components, so that the
/// document can be rejected before parsing. Does not check the syntax.
std::optional<text_position> find_deep_key(std::string_view toml);

} // namespace caps
