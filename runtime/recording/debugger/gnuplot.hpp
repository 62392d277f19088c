#pragma once

#include "runtime/recording/debugger/series.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The file format of a plot.
enum class plot_file_format : uint8_t { png, svg };

/// Returns a gnuplot script that plots one line per series to standard output.
std::string gnuplot_script(const std::vector<series>& all,
                           std::string_view title, std::string_view axis,
                           plot_file_format format);

/// Runs a gnuplot script and returns its standard output. Used for debugger
/// plots, report figures and loss landscape contours.
/// @throws input_error if gnuplot is not installed
/// @throws error if it fails
std::string run_gnuplot(const std::string& script);

} // namespace caps
