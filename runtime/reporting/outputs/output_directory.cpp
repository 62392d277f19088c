// Manages a command's output directory and replaces earlier results
// transactionally. The manifest lists the result files, so that other files are
// never touched. Earlier results move to a backup; `commit` deletes it, and
// otherwise the destructor, or the next command after a kill, restores it.

#include "runtime/reporting/outputs/output_directory.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <fstream>
#include <optional>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto manifest_name = "files.txt";
/// Holds the earlier results until the new ones are committed. The backup is
/// complete once it contains a manifest, which is moved there last.
constexpr auto backup_name = "earlier_results";
/// The name of the backup while `commit` deletes it.
constexpr auto dropped_name = "dropped_results";

/// Reads a manifest, skipping entries that escape the directory. Returns
/// `nullopt` if there is none.
std::optional<std::vector<fs::path>>
read_results_manifest(const fs::path& folder) {
  std::ifstream in{path_beneath(folder, manifest_name)};
  if (!in)
    return std::nullopt;
  std::vector<fs::path> result;
  std::set<std::string> seen{manifest_name, backup_name,
                             directory_lock::file_name};
  for (std::string name; std::getline(in, name);)
    if (is_plain_name(name) && seen.insert(name).second)
      result.emplace_back(name);
  return result;
}

/// Removes temporary files and empty directories left by a killed process.
void remove_partial_results(const fs::path& folder) {
  auto names = read_results_manifest(folder).value_or(std::vector<fs::path>{});
  names.emplace_back(manifest_name);
  for (const auto& name : names) {
    auto entry = folder / name;
    fs::remove(fs::path{entry} += atomic_file::temporary_suffix);
    if (!fs::is_directory(fs::symlink_status(entry)))
      continue;
    throw_if_locked(entry); // such as one run of a comparison
    remove_partial_results(entry);
    if (fs::is_empty(entry))
      fs::remove(entry);
  }
}

/// Collects manifest entries recursively, relative to `folder`. Each manifest
/// follows its entries.
void find_results(const fs::path& folder, const fs::path& within,
                  std::vector<fs::path>& result) {
  auto names = read_results_manifest(folder / within);
  if (!names)
    return;
  for (const auto& plain : *names) {
    auto status = fs::symlink_status(folder / within / plain);
    if (fs::is_directory(status))
      find_results(folder, within / plain, result);
    else if (fs::exists(status))
      result.push_back(within / plain);
  }
  result.push_back(within / manifest_name);
}

std::vector<fs::path> results_in(const fs::path& folder) {
  std::vector<fs::path> result;
  find_results(folder, {}, result);
  return result;
}

/// Removes the empty directories between `top` and `top / file`.
void prune(const fs::path& top, const fs::path& file) {
  std::error_code problem;
  for (auto parent = file.parent_path(); !parent.empty();
       parent = parent.parent_path())
    if (!fs::remove(top / parent, problem) || problem)
      return;
}

void move_file(const fs::path& from, const fs::path& to, const fs::path& file) {
  fs::create_directories(path_beneath(to, file.parent_path()));
  fs::rename(from / file, to / file);
  prune(from, file);
}

/// Moves all results, and moves them back on failure. The manifest goes last,
/// so that it still lists the files if the process is killed midway.
void move_results(const fs::path& from, const fs::path& to) {
  std::vector<fs::path> moved;
  try {
    for (const auto& result : results_in(from)) {
      move_file(from, to, result);
      moved.push_back(result);
    }
  } catch (const std::exception&) {
    for (const auto& file : moved)
      move_file(to, from, file);
    throw;
  }
}

void remove_results(const fs::path& folder) {
  for (const auto& result : results_in(folder)) {
    fs::remove(folder / result);
    prune(folder, result);
  }
}

/// Removes the files of a run that was killed while it prepared `folder`, and
/// so has nothing to keep or to resume. A run creates metrics.csv right after
/// its recording. It lists SQLite's journal until it exits in order.
void remove_unstarted_run(const fs::path& folder) {
  fs::remove(folder / manifest_name += atomic_file::temporary_suffix);
  auto exists = [&](const char* name) { return fs::exists(folder / name); };
  if (!is_in_manifest(folder, "run.caps-journal")
      || std::ranges::any_of(
        std::array{"metrics.csv", "edges.csv", "summary.json", backup_name},
        exists))
    return;
  remove_partial_results(folder);
  remove_results(folder);
}

/// Replaces the uncommitted new results with the backup.
void restore_backup(const fs::path& folder) {
  remove_results(folder);
  move_results(path_beneath(folder, backup_name), folder);
  std::error_code not_empty;
  fs::remove(folder / backup_name, not_empty);
}

} // namespace

output_directory::output_directory(fs::path folder, bool force,
                                   std::string_view option, bool is_nested)
  : folder_(std::move(folder)), option_(option) {
  std::error_code problem;
  if (fs::exists(folder_, problem) && !fs::is_directory(folder_, problem))
    throw input_error(fmt::format("{} {}: is a file, expected a directory",
                                  option_, folder_.string()));
  ensure_directory(folder_);
  if (!is_nested)
    lock_.emplace(folder_);
  remove_unstarted_run(folder_);
  if (!force && has_entries_besides_lock(folder_))
    throw input_error(
      fmt::format("{} {}: the directory is not empty; choose another, or use "
                  "--force to replace its results (other files are kept)",
                  option_, folder_.string()));
  try {
    // Recover from a killed command. If it left a complete backup, it never
    // committed its own results, so the backup replaces them.
    fs::remove_all(folder_ / dropped_name);
    auto backup = path_beneath(folder_, backup_name);
    remove_partial_results(folder_);
    if (fs::exists(backup))
      remove_partial_results(backup);
    if (fs::exists(backup / manifest_name))
      restore_backup(folder_);
    // Set the earlier results aside until the new ones are committed.
    if (!fs::exists(folder_ / manifest_name))
      return;
    move_results(folder_, backup);
    has_backup_ = true;
  } catch (const fs::filesystem_error& e) {
    throw error(fmt::format("cannot replace the results in {}: {}",
                            folder_.string(), e.what()));
  }
}

output_directory::~output_directory() {
  check_may_write();
  if (has_backup_)
    restore();
  else
    trim();
}

/// Lists files in the manifest before they are written, so that a killed
/// command leaves no unlisted results. `trim` drops those never written.
void output_directory::claim(const std::vector<std::string>& names) {
  check_may_write();
  std::vector<std::string> fresh;
  for (const auto& name : names) {
    if (claimed_.contains(name))
      continue;
    if (fs::exists(fs::symlink_status(checked_subdirectory(folder_, name))))
      throw input_error(
        fmt::format("{} {}: {} already exists and is not a result of an "
                    "earlier run; choose another directory",
                    option_, folder_.string(), name));
    fresh.push_back(name);
  }
  claimed_.insert(fresh.begin(), fresh.end());
  if (!fresh.empty())
    write_manifest();
}

void output_directory::commit() noexcept {
  pinned_directory folder{folder_};
  if (!std::exchange(has_backup_, false))
    return;
  try {
    // Rename first, so that a partly deleted backup is never restored.
    auto dropped = folder / dropped_name;
    fs::rename(folder / backup_name, dropped);
    fs::remove_all(dropped);
  } catch (const std::exception& e) {
    print_diagnostic("error: cannot remove the earlier results: {}\n",
                     e.what());
  }
}

void output_directory::carry(const std::vector<std::string>& names) {
  claim(names);
  pinned_directory folder{folder_};
  for (const auto& name : names)
    if (auto file = folder / backup_name / name; fs::is_regular_file(file)) {
      link_file(file, folder / name);
      carried_.emplace(name, fs::last_write_time(folder / name));
    }
}

void output_directory::drop_carried() noexcept {
  pinned_directory folder{folder_};
  for (const auto& [name, written] : carried_) {
    std::error_code gone;
    // An unchanged modification time means that the file was not replaced.
    if (fs::last_write_time(folder / name, gone) == written && !gone)
      fs::remove(folder / name, gone);
  }
  carried_.clear();
}

void output_directory::trim() noexcept {
  try {
    auto size = claimed_.size();
    std::erase_if(claimed_, [&](const std::string& name) {
      return !fs::exists(fs::symlink_status(folder_ / name));
    });
    if (claimed_.size() != size)
      write_manifest();
  } catch (const std::exception& e) {
    print_diagnostic("error: cannot update {}: {}\n",
                     (folder_ / manifest_name).string(), e.what());
  }
}

void output_directory::write_manifest() const {
  write_results_manifest(folder_, {claimed_.begin(), claimed_.end()});
}

void output_directory::restore() noexcept {
  try {
    restore_backup(pinned_directory{folder_}.path());
  } catch (const std::exception& e) {
    print_diagnostic(
      "error: cannot restore the earlier results; they remain in {}: {}\n",
      (folder_ / backup_name).string(), e.what());
  }
}

void restore_earlier_results(const fs::path& folder) {
  auto backup = path_beneath(folder, backup_name);
  try {
    if (fs::exists(backup / manifest_name)) {
      restore_backup(folder);
      return;
    }
    if (!fs::exists(backup))
      return;
    // The command was killed while creating the backup.
    for (const auto& name :
         read_results_manifest(folder).value_or(std::vector<fs::path>{}))
      if (fs::exists(backup / name) && !fs::exists(folder / name))
        fs::rename(backup / name, folder / name);
    std::error_code not_empty;
    fs::remove(backup, not_empty);
  } catch (const fs::filesystem_error& e) {
    throw error(fmt::format("cannot restore the earlier results in {}: {}",
                            folder.string(), e.what()));
  }
}

bool is_in_manifest(const fs::path& folder, const std::string& name) {
  auto names = read_results_manifest(folder);
  return names && std::ranges::contains(*names, fs::path{name});
}

std::optional<fs::path> find_result(const fs::path& folder,
                                    const fs::path& path) {
  std::error_code missing;
  auto relative = fs::canonical(path, missing)
                    .lexically_relative(fs::canonical(folder, missing));
  if (relative.empty() || *relative.begin() == "..")
    return std::nullopt;
  // The results are the entries that each directory on the way lists.
  auto parent = folder;
  for (const auto& name : relative) {
    if (name != backup_name && !is_in_manifest(parent, name))
      return std::nullopt;
    parent /= name;
  }
  return relative;
}

void link_file(const fs::path& from, const fs::path& to) {
  std::error_code no_links;
  fs::create_hard_link(from, to, no_links);
  if (no_links)
    fs::copy_file(from, to);
}

std::filesystem::path output_directory::earlier() const {
  return has_backup_ ? folder_ / backup_name : fs::path{};
}

std::vector<std::string> result_file_names() {
  return {
    "checkpoints",       "confusion.csv",    "edges.csv",    "log.txt",
    "metrics.csv",       "protocol.csv",     "report.html",  "rounds.csv",
    "run.caps",          "run.caps-journal", "run.caps-shm", "run.caps-wal",
    "scenario.toml",     "summary.json",     "tensorboard",  "views.csv",
    "run.caps-snapshot", "clients.csv",      outline_file};
}

void write_results_manifest(const fs::path& folder,
                            const std::vector<std::string>& names) {
  write_file(folder / manifest_name,
             fmt::format("{}\n", fmt::join(names, "\n")));
}

void add_to_manifest(const fs::path& folder, const std::string& name) {
  auto listed = read_results_manifest(folder);
  if (!listed)
    return;
  std::set<std::string> names{listed->begin(), listed->end()};
  names.insert(name);
  write_results_manifest(folder, {names.begin(), names.end()});
}

void ensure_directory(const fs::path& folder) {
  std::error_code problem;
  auto existing = folder;
  while (existing.has_relative_path() && !fs::exists(existing, problem))
    existing = existing.parent_path();
  pinned_directory ancestor{existing};
  fs::create_directories(ancestor / folder.lexically_proximate(existing),
                         problem);
  if (problem)
    throw error(fmt::format("cannot create the directory {}: {}",
                            folder.string(), problem.message()));
}

fs::path checked_subdirectory(const fs::path& folder, const std::string& name) {
  if (!is_plain_name(name))
    throw input_error(
      fmt::format("'{}' is not a valid name for a subdirectory of {}: it must "
                  "not be empty, '.' or '..', or contain '/'",
                  name, folder.string()));
  return folder / name;
}

fs::path default_location(const fs::path& folder, const fs::path& relative) {
  try {
    return path_beneath(folder, relative);
  } catch (const input_error& e) {
    throw input_error(
      fmt::format("{}; to write to {} anyway, name it with --out", e.what(),
                  (folder / relative).string()));
  }
}

fs::path default_output_directory(const std::string& scenario_name) {
  // "runs" may be the user's own link to a larger disk. A run directory may
  // come from somebody else, however, so do not follow a link inside one.
  auto is_in_run = fs::exists(manifest_name) || fs::exists("run.caps");
  auto runs = is_in_run ? default_location({}, "runs") : "runs";
  auto seconds = std::time(nullptr);
  std::tm now{};
  ::localtime_r(&seconds, &now);
  auto stem
    = fmt::format("{}-{:%Y%m%d-%H%M%S}",
                  checked_subdirectory(runs, scenario_name).string(), now);
  fs::path result{stem};
  for (int i = 2; fs::exists(fs::symlink_status(result)); ++i)
    result = fmt::format("{}-{}", stem, i);
  return result;
}

} // namespace caps
