#pragma once

#include "runtime/recording/debugger/series.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Renders a metric's series as an ASCII plot for the command-line debugger,
/// with a digit or letter per node and '*' where they overlap. `title` appears
/// above the plot and `axis` below.
/// @pre at least one series has a point
std::string text_plot(const std::vector<series>& all, std::string_view title,
                      std::string_view axis);

} // namespace caps
