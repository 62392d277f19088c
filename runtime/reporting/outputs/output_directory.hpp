#pragma once

#include "messages/base/atomic_file.hpp"

#include "runtime/os/directory_lock.hpp"
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Manages a command's output directory and replaces earlier results
/// transactionally. The manifest `files.txt` lists all result files and
/// directories, so unrelated files are never touched.
///
/// Earlier results are moved to `earlier_results` before anything is written,
/// and deleted by `commit`. Without that call, the destructor removes the new
/// results and restores the earlier ones. If the process is killed, the next
/// command does so.
class output_directory {
public:
  /// Creates the directory, and holds its `directory_lock`.
  /// @param option command-line flag to name in errors
  /// @param is_nested whether the lock of an enclosing directory covers it
  /// @throws input_error if the directory is not empty and `force` is false, or
  ///   if a manifest or the backup is a link
  /// @throws error if it is in use or cannot be created, or earlier results
  ///   cannot be moved
  output_directory(std::filesystem::path folder, bool force,
                   std::string_view option = "--out", bool is_nested = false);

  ~output_directory();

  output_directory(const output_directory&) = delete;
  output_directory& operator=(const output_directory&) = delete;

  const std::filesystem::path& path() const noexcept { return folder_; }

  /// Adds names to the manifest. Call this before creating the files.
  /// @throws input_error if an unrelated file has one of the names
  /// @throws error if the manifest cannot be written
  void claim(const std::vector<std::string>& names);

  /// Commits the new results and deletes the earlier ones.
  void commit() noexcept;

  /// Claims `names`, and keeps the earlier files of these names in the
  /// directory until they are replaced, or until `drop_carried`.
  /// @throws like `claim`, or std::filesystem::filesystem_error
  void carry(const std::vector<std::string>& names);

  /// Removes carried-over files that were not replaced.
  void drop_carried() noexcept;

  /// Backup directory of the earlier results; empty if there is none.
  std::filesystem::path earlier() const;

private:
  void restore() noexcept;
  void write_manifest() const;

  /// Removes manifest entries that were never written.
  void trim() noexcept;

  std::filesystem::path folder_;
  std::string option_;
  std::optional<directory_lock> lock_;
  std::set<std::string> claimed_;
  bool has_backup_ = false;
  /// Carried-over files and their modification times.
  std::map<std::string, std::filesystem::file_time_type> carried_;
};

/// Restores the backup that a killed command left in `folder`.
/// @throws error on failure
void restore_earlier_results(const std::filesystem::path& folder);

/// Whether the manifest of `folder` contains `name`.
bool is_in_manifest(const std::filesystem::path& folder,
                    const std::string& name);

/// If `path` is, or links to, one of the results that a new run in `folder`
/// would replace, returns that result relative to `folder`.
std::optional<std::filesystem::path>
find_result(const std::filesystem::path& folder,
            const std::filesystem::path& path);

/// Creates a hard link, or a copy where links are unsupported.
void link_file(const std::filesystem::path& from,
               const std::filesystem::path& to);

/// Returns all names that a run may write, except for its weight files.
std::vector<std::string> result_file_names();

/// Writes the manifest of a directory of derived results. The files need not
/// exist.
/// @throws error on failure
void write_results_manifest(const std::filesystem::path& folder,
                            const std::vector<std::string>& names);

/// Adds a derived file or directory to an existing manifest, so that it is
/// replaced with the other results.
/// @throws error if the manifest cannot be written
void add_to_manifest(const std::filesystem::path& folder,
                     const std::string& name);

/// Creates a directory and its parents.
/// @throws error on failure
void ensure_directory(const std::filesystem::path& folder);

/// Returns `folder / name` for an untrusted name.
/// @throws input_error unless `is_plain_name(name)`
std::filesystem::path checked_subdirectory(const std::filesystem::path& folder,
                                           const std::string& name);

/// Returns `folder / relative` as the default value of `--out`.
/// @throws input_error if `path_beneath` refuses the path; the message suggests
///   `--out`
std::filesystem::path default_location(const std::filesystem::path& folder,
                                       const std::filesystem::path& relative);

/// Returns "runs/<scenario>-<date>-<time>", with a numeric suffix if that
/// exists.
std::filesystem::path
default_output_directory(const std::string& scenario_name);

} // namespace caps
