#pragma once

#include "models/training/confusion.hpp"
#include "runtime/reporting/report/figure_style.hpp"

#include <string>
#include <vector>

namespace caps {

/// Returns a label such as "3 Dress", or just the index if the class has no
/// name.
std::string class_label(const std::vector<std::string>& names, int64_t which);

/// A heat map of a confusion matrix, with one row per true class. Shading is
/// normalized by row.
///
/// @param names the class names; may be empty
std::string confusion_svg(const confusion_matrix& counts,
                          const std::vector<std::string>& names,
                          const std::string& title, figure_target use);

} // namespace caps
