#pragma once

#include "messages/base/file_digest.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

// A run keeps copies of the user's Python files in its directory. Commands that
// execute the run again load the copies under the original paths, so `__file__`
// still leads to the user's data. See _executor/user_code/sources.py for the
// other side.

namespace caps {

struct components;
struct scenario;

/// The subdirectory of a run that has the copies.
inline constexpr auto sources_folder = "sources";

/// Collects the user's Python files that a scenario loads, so that the run can
/// save copies of them. For the scenario of an earlier run, it also supplies
/// that run's copies. Thread-safe.
class source_files {
public:
  /// File contents by absolute path.
  using contents = std::map<std::string, std::string>;

  /// Sets `being_parsed` for its lifetime. Scopes may nest.
  class parse_scope {
  public:
    explicit parse_scope(std::shared_ptr<source_files> files);
    ~parse_scope();

    parse_scope(const parse_scope&) = delete;
    parse_scope& operator=(const parse_scope&) = delete;

  private:
    std::shared_ptr<source_files> outer_;
  };

  /// Returns the files of the scenario that this thread is parsing, or an empty
  /// set outside of parsing. Factories need this function because they see only
  /// their own keys, and not the scenario.
  static std::shared_ptr<source_files> being_parsed();

  explicit source_files(contents kept = {}, std::filesystem::path run = {});

  /// The files of an earlier run, which take precedence over those on disk.
  const contents& kept() const noexcept { return kept_; }

  /// The absolute directory of that run; empty if there is none.
  const std::filesystem::path& run() const noexcept { return run_; }

  /// Compares the kept copy of `file` with `digest`, or the file on disk if
  /// there is no copy. Throws like `read_pinned_file`.
  void check(const std::string& file, const file_digest& digest,
             std::string_view expected) const;

  /// Records a file that a Python executor has loaded. If the path is already
  /// recorded, the first content stays.
  void add(std::string file, std::string content);

  /// Adds all files of `other`, including those that it gains later. This
  /// serves a Python executor that several scenarios share.
  void include(std::shared_ptr<const source_files> other);

  /// Returns a number that grows with each added file, so that a caller can
  /// tell whether its copies are up to date. It is 0 without files.
  size_t revision() const;

  /// Returns the contents of `sources_folder` by file name. The index comes
  /// last.
  contents folder_contents() const;

private:
  contents all() const;

  contents kept_;
  std::filesystem::path run_;
  mutable std::mutex mutex_;
  contents loaded_;
  std::vector<std::shared_ptr<const source_files>> included_;
};

/// Returns `registry` with the files that a run has kept, if any. Copies that
/// differ from the user's files are code that `registry.policy` must allow.
/// @param run an untrusted run directory, or a file in it
/// @param warns whether to print the files that differ, once per process
/// @throws input_error if the policy refuses the copies, or one is a link
/// @throws data_error if the index or a copy that is needed is corrupt
components with_kept_sources(components registry,
                             const std::filesystem::path& run,
                             bool warns = true);

/// Returns `registry` for parsing a variant of `original` with the same code.
components with_sources_of(components registry, const scenario& original);

} // namespace caps
