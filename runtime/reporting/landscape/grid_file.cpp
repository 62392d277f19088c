// Saves a loss grid row by row, so that an interrupted computation can resume.
// A row holds the losses for one `beta` and all `alpha`, the coordinates of a
// plane in parameter space. `description` lists all inputs of the grid, so that
// rows of another landscape are never reused.

#include "runtime/reporting/landscape/grid_file.hpp"

#include "messages/base/csv_text.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/options.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/csv_reader.hpp"

#include <fmt/format.h>

#include <cassert>
#include <cmath>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto grid_name = "grid.csv";
constexpr auto description_name = "landscape.json";
constexpr auto header = "alpha,beta,loss,accuracy";

/// Returns why the directory's contents conflict with `description`; empty if
/// they do not.
std::string difference_from(const fs::path& folder,
                            const std::string& description) {
  std::error_code none;
  if (!fs::exists(folder / description_name, none))
    return has_entries_besides_lock(folder) ? "directory is not empty" : "";
  return text_of_file(folder / description_name) == description
           ? ""
           : "contains a different landscape (see landscape.json)";
}

} // namespace

std::vector<std::string> landscape_file_names() {
  return {"contour.png", "contour.svg", "grid.csv",      "landscape.json",
          "surface.png", "surface.svg", "trajectory.csv"};
}

grid_file::grid_file(fs::path folder, const std::string& description,
                     const grid_axis& alpha, const grid_axis& beta, bool force)
  : folder_(std::move(folder)), alpha_(alpha), beta_(beta) {
  if (fs::exists(folder_) && !fs::is_directory(folder_))
    throw input_error(fmt::format("--out {}: is a file, expected a directory",
                                  folder_.string()));
  ensure_directory(folder_);
  lock_.emplace(folder_);
  auto difference = difference_from(folder_, description);
  if (difference.empty() && fs::exists(folder_ / grid_name)
      && fs::exists(folder_ / description_name))
    read();
  else if (!difference.empty() && !force)
    throw input_error(fmt::format(
      "--out {}: {}; choose another directory, or start over with --force",
      folder_.string(), difference));
  // Remove stale rows and figures before writing the new description.
  if (rows_.empty())
    for (const auto& name : landscape_file_names())
      fs::remove(folder_ / name);
  write_file(folder_ / description_name, description);
  file_.emplace(folder_ / grid_name, text());
}

void grid_file::read() {
  csv_reader in{folder_ / grid_name, {"alpha", "beta", "loss", "accuracy"}};
  // Exact comparison is safe: numbers are written with round-trip precision.
  std::map<double, int64_t> row_of;
  for (int64_t i = 0; i < beta_.points; ++i)
    row_of[beta_.at(i)] = i;
  std::map<int64_t, std::vector<evaluation>> found;
  while (in.next()) {
    auto row = row_of.find(in.real("beta").value_or(NAN));
    if (row == row_of.end())
      continue;
    auto& values = found[row->second];
    if (in.real("alpha") == alpha_.at(std::ssize(values)))
      values.push_back({in.real("loss").value_or(NAN), in.real("accuracy")});
  }
  // Keep only complete rows. The others are computed again.
  for (auto& [row, values] : found)
    if (std::ssize(values) == alpha_.points)
      rows_.emplace(row, std::move(values));
}

std::string grid_file::lines_of(int64_t row) const {
  std::string result;
  const auto& values = rows_.at(row);
  for (int64_t i = 0; i < alpha_.points; ++i) {
    const auto& value = values[static_cast<size_t>(i)];
    result += fmt::format("{},{},{},{}\n", to_text(alpha_.at(i)),
                          to_text(beta_.at(row)), to_text(value.loss),
                          csv_field(value.accuracy));
  }
  return result;
}

std::string grid_file::text() const {
  auto result = fmt::format("{}\n", header);
  for (const auto& [row, unused] : rows_)
    result += lines_of(row);
  return result;
}

void grid_file::add(int64_t row, std::vector<evaluation> values) {
  assert(std::ssize(values) == alpha_.points);
  rows_.insert_or_assign(row, std::move(values));
  file_->append(lines_of(row));
}

std::vector<evaluation> grid_file::finish() {
  assert(rows() == beta_.points);
  std::vector<evaluation> result;
  for (const auto& [row, values] : rows_)
    result.insert(result.end(), values.begin(), values.end());
  file_->replace(text());
  return result;
}

} // namespace caps
