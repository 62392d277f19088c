#pragma once

#include "models/confusion.hpp"
#include "runtime/analysis/picture_style.hpp"

#include <string>
#include <vector>

namespace caps {

/// "3 Dress", or the number alone.
std::string class_label(const std::vector<std::string>& names, int64_t which);

/// A confusion matrix as a picture: a row per actual class, the darker the
/// larger the share of the row.
///
/// @param names the class names; may be empty
std::string confusion_svg(const confusion_matrix& counts,
                          const std::vector<std::string>& names,
                          const std::string& title, picture_use use);

} // namespace caps
