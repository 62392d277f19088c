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
// still leads to the user's data. See _worker/user_code/sources.py for the
// other side.

namespace caps {

struct components;
struct scenario;

/// The subdirectory of a run that has the copies.
inline constexpr auto sources_folder = "sources";

/// The Python files of one scenario. Thread-safe.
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

  /// The files of the scenario that this thread is parsing, for factories,
  /// which see only their own keys. Returns an empty set if there is none.
  static std::shared_ptr<source_files> being_parsed();

  explicit source_files(contents kept = {}, std::filesystem::path run = {});

  /// The files of an earlier run, which take precedence over those on disk.
  const contents& kept() const noexcept { return kept_; }

  /// The absolute directory of that run; empty if there is none.
  const std::filesystem::path& run() const noexcept { return run_; }

  /// Verifies the kept copy of `file`, or else the file itself. Throws like
  /// `read_pinned_file`.
  void check(const std::string& file, const file_digest& digest,
             std::string_view expected) const;

  /// Records a file that a worker has loaded, unless its path is known.
  void add(std::string file, std::string content);

  /// Adds the present and future files of a worker that scenarios share.
  void include(std::shared_ptr<const source_files> other);

  /// A number that starts at 0 without files, and grows with each one.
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
