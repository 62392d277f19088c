#include "runtime/recording/debugger/gnuplot.hpp"

#include "messages/base/options.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/format/printable.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Returns a single-quoted gnuplot string, in which only the quote itself needs
/// escaping.
std::string in_quotes(std::string_view text) {
  std::string result = "'";
  for (auto c : printable(std::string{text})) {
    result += c;
    if (c == '\'')
      result += c;
  }
  return result += '\'';
}

} // namespace

std::string gnuplot_script(const std::vector<series>& all,
                           std::string_view title, std::string_view axis,
                           plot_file_format format) {
  auto terminal = format == plot_file_format::png
                    ? "set terminal pngcairo noenhanced size 960,600"
                    : "set terminal svg noenhanced size 960,600";
  auto result = fmt::format("{}\nset title {}\nset xlabel {}\n"
                            "set grid\nset key outside\n",
                            terminal, in_quotes(title), in_quotes(axis));
  std::string plots;
  for (size_t i = 0; i < all.size(); ++i) {
    result += fmt::format("$data{} << EOD\n", i);
    for (const auto& point : all[i].points)
      result += fmt::format("{} {}\n", to_text(point.x), to_text(point.y));
    result += "EOD\n";
    auto series_name
      = all[i].node < 0 ? "all nodes" : fmt::format("node {}", all[i].node);
    plots += fmt::format("{}$data{} with linespoints pointsize 0.4 title {}",
                         i == 0 ? "" : ", ", i, in_quotes(series_name));
  }
  return result + "plot " + plots + "\n";
}

std::string run_gnuplot(const std::string& script) {
  return run_subprocess({"gnuplot", "--default-settings"}, "gnuplot-nox",
                        script);
}

} // namespace caps
