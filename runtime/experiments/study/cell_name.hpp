#pragma once

#include <string>

namespace caps {

/// Converts a title to a path component for study cell names. Keeps digits,
/// dots and lowercased letters, and replaces each run of other characters with
/// a dash.
std::string slugify(const std::string& name);

} // namespace caps
