#include "runtime/reporting/outputs/csv_file.hpp"

#include "models/base/options.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

csv_file::csv_file(std::filesystem::path file, std::string_view header)
  : out_(std::move(file)) {
  append(fmt::format("{}\n", header));
}

std::string csv_field(const std::optional<double>& x) {
  return x ? to_text(*x) : std::string{};
}

} // namespace caps
