#pragma once

#include "messages/base/file_digest.hpp"

#include <string>
#include <string_view>

namespace caps {

/// Returns the content of a file after verifying its digest.
/// @param expected the kind of file, for error messages
/// @throws input_error if the file is missing or has another digest
std::string read_pinned_file(const std::string& file, const file_digest& digest,
                             std::string_view expected);

} // namespace caps
