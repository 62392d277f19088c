#pragma once

// Reads a scenario from TOML. The input is a stack of layers: the included
// files, the file itself, and then each `--set`. A later layer overrides the
// earlier ones. Start at `load_scenario`.

#include "runtime/scenario/findings.hpp"
#include "runtime/scenario/scenario.hpp"

#include <array>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// Stands for the file name in the location of a protocol's default.
inline constexpr auto protocol_defaults_origin = "the protocol's defaults";

/// The table and key of each data file that a scenario pins. The file's SHA-256
/// has the same key with the suffix "_digest".
inline constexpr std::array pinned_file_keys{
  std::pair{"network", "matrix"}, std::pair{"topology", "file"},
  std::pair{"devices", "file"}, std::pair{"availability", "file"}};

/// Remembers where the user set each key, so that errors and warnings can point
/// there even after parsing. A location is "file:line:column" or "--set
/// key=value". The map also collects the findings, and knows which keys differ
/// from their defaults.
class source_map {
public:
  void add(std::string key, std::string location) {
    if (!defaults_.contains(key))
      locations_[std::move(key)] = std::move(location);
  }

  /// Whether a table or key was set explicitly.
  bool is_set(const std::string& key) const { return locations_.contains(key); }

  /// Returns the location of a key such as "topology.kind", falling back to its
  /// enclosing table and then to the file.
  std::string location(std::string key) const;

  /// Throws `input_error` with the location and the name of `key`.
  [[noreturn]] void refuse(const std::string& key,
                           std::string_view reason) const;

  /// Throws `input_error` with the location of `key`, but without its name.
  [[noreturn]] void fail_at(const std::string& key,
                            std::string_view text) const;

  void refuse_if(bool is_wrong, const std::string& key,
                 std::string_view reason) const {
    if (is_wrong)
      refuse(key, reason);
  }

  /// Calls `f` and prefixes any `input_error` with the location of `key`.
  template <class F>
  auto locate(const std::string& key, F f) const {
    try {
      return f();
    } catch (const input_error& e) {
      fail_at(key, e.what());
    }
  }

  /// Records that a key has the value of the protocol's defaults. It then
  /// counts as neither set nor changed.
  void mark_default(std::string key) { defaults_.insert(std::move(key)); }

  /// Records that a key has a non-default value, which `source` sets.
  void mark_changed(std::string key, std::string source) {
    if (!defaults_.contains(key))
      changes_[std::move(key)] = std::move(source);
  }

  /// Whether a key has a non-default value.
  bool changes(const std::string& key) const { return changes_.contains(key); }

  /// Returns the non-default keys that equal `key` or belong to that table.
  std::vector<std::string> changed_in(const std::string& key) const;

  /// Whether both keys are non-default and the source of `a` takes precedence
  /// over that of `b`. For example, a protocol that `--set` selects overrides
  /// the [topology] of the file, which is then no error even if it is unused.
  bool overrides_key(const std::string& a, const std::string& b) const;

  /// Records a warning about a key.
  void warn(const std::string& key, const std::string& text) {
    findings_.warn(location(key) + ": " + key + ": " + text);
  }

  /// Records a warning that has no location in the scenario.
  void warn(const std::string& text) { findings_.warn(text); }

  /// Records a note about a key, which only `check` prints.
  void note(const std::string& key, const std::string& text) {
    findings_.note(key + ": " + text);
  }

  const findings& found() const noexcept { return findings_; }

  /// Whether the scenario was written by a run instead of a user. That makes
  /// loading and planning stricter: such a scenario may not include files or
  /// measure its step time, and by default its code is refused.
  bool recorded() const noexcept { return recorded_; }

  void mark_recorded() noexcept { recorded_ = true; }

  /// Records a table that was not read, because the policy has skipped code
  /// that may declare its keys.
  void mark_unread(std::string table) { unread_.push_back(std::move(table)); }

  const std::vector<std::string>& unread_tables() const noexcept {
    return unread_;
  }

  /// Records a source file. A file must be added before those it includes.
  void add_file(std::string file) { files_.push_back(std::move(file)); }

  /// Number of files read.
  size_t files() const noexcept { return files_.size(); }

  /// Whether the source `first` overrides the source `second`. The command line
  /// ("--set ...") overrides files, and a file overrides those it includes.
  bool takes_precedence(const std::string& first,
                        const std::string& second) const;

private:
  std::map<std::string, std::string> locations_;
  /// The source of each non-default key; see `takes_precedence`.
  std::map<std::string, std::string> changes_;
  std::set<std::string> defaults_;
  findings findings_;
  std::vector<std::string> files_;
  std::vector<std::string> unread_;
  bool recorded_ = false;
};

/// A parsed scenario, with the origin of each of its keys.
struct loaded_scenario {
  caps::scenario scenario;
  source_map locations;
};

/// Loads a scenario file and applies `key=value` overrides from the command
/// line. A top-level `include = "file"`, relative to the including file,
/// supplies values for keys that are not set. Paths and code must pass
/// `registry.policy`.
/// @throws input_error with file, line, column, key, and the found and expected
///   value
loaded_scenario load_scenario(const std::filesystem::path& file,
                              const std::vector<std::string>& settings,
                              const components& registry);

/// Like `load_scenario`, from text. `origin` is the file name in errors.
loaded_scenario parse_scenario(std::string_view text, const std::string& origin,
                               const std::vector<std::string>& settings,
                               const components& registry);

/// As `parse_scenario`, for the scenario of a recording or run folder.
/// @throws data_error if it includes other files
loaded_scenario
parse_recorded_scenario(std::string_view text, const std::string& origin,
                        const std::vector<std::string>& settings,
                        const components& registry);

/// Returns the scenario of a new run that differs from `parent` by `settings`.
/// Keys that the parent had by default follow the defaults of the new protocol
/// and number of nodes.
loaded_scenario derive_scenario(const scenario& parent,
                                const std::vector<std::string>& settings,
                                const components& registry);

/// Returns the top-level tables and keys that a `key=value` setting changes.
/// @throws input_error if the setting is malformed
std::vector<std::string> tables_of_setting(const std::string& setting);

/// Whether any of `settings` changes any of these top-level tables.
bool changes_tables(const std::vector<std::string>& settings,
                    const std::set<std::string>& tables);

} // namespace caps
