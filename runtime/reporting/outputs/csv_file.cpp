// An append-only CSV file among a run's results, such as metrics.csv. Other
// programs can read it during the run. A metric that first appears mid-run
// needs a new column, for which the whole file is rewritten.

#include "runtime/reporting/outputs/csv_file.hpp"

#include "messages/base/csv_text.hpp"
#include "messages/base/files.hpp"
#include "messages/base/options.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

csv_file::csv_file(std::filesystem::path file, std::string_view header)
  : out_(std::move(file)) {
  append(fmt::format("{}\n", header));
}

void csv_file::add_columns(const std::vector<std::string>& names) {
  std::string suffix, text;
  for (const auto& name : names)
    suffix += ',' + csv_text(name);
  // Append the names to the header, and empty fields to every other line. A
  // newline within quotes does not end a line.
  auto in_quotes = false;
  for (auto character : text_of_file(out_.path())) {
    if (character == '"')
      in_quotes = !in_quotes;
    else if (character == '\n' && !in_quotes)
      text += std::exchange(suffix, std::string(names.size(), ','));
    text += character;
  }
  out_.replace(text);
}

std::string csv_field(const std::optional<double>& value) {
  return value ? to_text(*value) : std::string{};
}

} // namespace caps
