// The character-level tokenizer of the `text` dataset.

#pragma once

#include "models/data/token_sequence.hpp"

#include <string>
#include <vector>

namespace caps {

/// Returns the distinct characters of UTF-8 files, in code point order.
/// @throws data_error naming the position of invalid UTF-8
std::vector<std::string>
distinct_characters(const std::vector<std::string>& paths);

/// Encodes each character of a UTF-8 file as its index in `vocabulary`.
/// @throws data_error naming the position of an invalid or unknown character
token_sequence encode_characters(const std::string& path,
                                 const std::vector<std::string>& vocabulary);

} // namespace caps
