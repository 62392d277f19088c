// A run keeps copies of the user's Python files in its directory. This file
// collects them while they are loaded, and lists them in an index of checksums.
// Commands that execute the run again, such as `replay`, read them back as the
// `kept` files, so that later edits do not change the result.

#include "runtime/scenario/source_files.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/printable.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/input_locator.hpp"
#include "runtime/scenario/scenario.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <sstream>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Lists the original files in the format of `sha256sum`.
constexpr auto source_index = "sha256sums.txt";
constexpr size_t source_digest_length = 64;
/// Bounds what an untrusted index can make this process read.
constexpr uintmax_t source_bytes_max = 256 << 20;

/// Lets factories, which see only their own keys, reach the files of the
/// scenario that this thread is parsing.
thread_local std::shared_ptr<source_files> sources_being_parsed;

/// Whether a path is absolute, fits on a line of the index, and is safe to
/// print.
bool is_source_path(std::string_view file) {
  return file.starts_with('/') && printable(std::string{file}) == file;
}

/// Prefixes the file name with a part of its digest, because files from
/// different directories can have the same name.
std::string name_of_copy(const fs::path& file, std::string_view digest) {
  return fmt::format("{}-{}", digest.substr(0, 12), file.filename().string());
}

/// Reads a regular file if it fits into `bytes_left`, which it then reduces.
std::optional<std::string> read_source(const fs::path& file,
                                       uintmax_t& bytes_left) {
  std::error_code problem;
  auto size = fs::file_size(file, problem);
  if (problem || size > bytes_left)
    return std::nullopt;
  bytes_left -= size;
  return size > 0 ? text_of_file(file) : ""; // one in /proc may never end
}

[[noreturn]] void refuse_corrupt_source(const fs::path& file) {
  throw data_error(fmt::format("{}: is missing or corrupt; restore it, or "
                               "remove {} to use the original files",
                               file.string(), file.parent_path().string()));
}

/// Returns today's paths of a run's Python files. One that is not found moves
/// with the others of its directory, which may import it.
std::vector<std::string> locate_sources(const std::vector<std::string>& stored,
                                        const fs::path& run) {
  input_locator locator{run};
  std::vector<std::string> result;
  std::map<std::string, std::string> moved_folders;
  for (const auto& file : stored)
    if (result.emplace_back(locator.locate(file)) != file)
      moved_folders.emplace(fs::path{file}.remove_filename(),
                            fs::path{result.back()}.remove_filename());
  for (auto [file, found] : std::views::zip(stored, result))
    for (const auto& [from, to] : moved_folders)
      if (found == file && file.starts_with(from))
        found = to + file.substr(from.size());
  return result;
}

/// Returns the files that the index in `folder` lists, as they were in the run.
/// @param warnings receives a line for each original that differs from its copy
source_files::contents read_kept_sources(const fs::path& folder,
                                         std::vector<std::string>& warnings) {
  auto bytes_left = source_bytes_max;
  auto index = read_source(path_beneath(folder, source_index), bytes_left);
  if (!index)
    refuse_corrupt_source(folder / source_index);
  std::vector<std::string> digests, files;
  std::istringstream lines{*index};
  for (std::string line; std::getline(lines, line);) {
    // A line is the hexadecimal digest, two spaces and the path.
    auto digest = line.substr(0, line.find_first_not_of("0123456789abcdef"));
    auto file = line.substr(std::min(line.size(), source_digest_length + 2));
    if (digest.size() != source_digest_length || !is_source_path(file))
      refuse_corrupt_source(folder / source_index);
    digests.push_back(std::move(digest));
    files.push_back(std::move(file));
  }
  files = locate_sources(files, folder.parent_path());
  source_files::contents result;
  for (auto [digest, file] : std::views::zip(digests, files)) {
    // The copy is needed only if the original has changed or is gone.
    auto content = read_source(file, bytes_left);
    if (!content || sha256_text(*content) != digest) {
      auto copy = path_beneath(folder, name_of_copy(file, digest));
      warnings.push_back(fmt::format(
        "{} {}; using the run's copy, {}", file,
        content ? "has changed since the run" : "is missing", copy.string()));
      content = read_source(copy, bytes_left);
      if (!content || sha256_text(*content) != digest)
        refuse_corrupt_source(copy);
    }
    result.emplace(std::move(file), std::move(*content));
  }
  return result;
}

/// Prints each warning once per process, because a command may open the same
/// run many times.
void warn_of_copies(const std::vector<std::string>& warnings) {
  static std::mutex mutex;
  static std::set<std::string> printed;
  std::lock_guard lock{mutex};
  for (const auto& text : warnings)
    if (printed.insert(text).second)
      print_diagnostic("warning: {}\n", text);
}

} // namespace

source_files::parse_scope::parse_scope(std::shared_ptr<source_files> files)
  : outer_(std::exchange(sources_being_parsed, std::move(files))) {}

source_files::parse_scope::~parse_scope() {
  sources_being_parsed = std::move(outer_);
}

std::shared_ptr<source_files> source_files::being_parsed() {
  return sources_being_parsed ? sources_being_parsed
                              : std::make_shared<source_files>();
}

source_files::source_files(contents kept, fs::path run)
  : kept_(std::move(kept)), run_(std::move(run)) {}

void source_files::check(const std::string& file, const file_digest& digest,
                         std::string_view expected) const {
  if (auto copy = kept_.find(file); copy != kept_.end())
    digest.check(copy->second, file);
  else
    read_pinned_file(file, digest, expected);
}

void source_files::add(std::string file, std::string content) {
  std::lock_guard lock{mutex_};
  if (is_source_path(file))
    loaded_.emplace(std::move(file), std::move(content));
}

void source_files::include(std::shared_ptr<const source_files> other) {
  std::lock_guard lock{mutex_};
  if (!std::ranges::contains(included_, other))
    included_.push_back(std::move(other));
}

size_t source_files::revision() const {
  std::lock_guard lock{mutex_};
  auto result = kept_.size() + loaded_.size();
  for (const auto& other : included_)
    result += other->revision();
  return result;
}

source_files::contents source_files::all() const {
  std::lock_guard lock{mutex_};
  auto result = kept_;
  result.insert(loaded_.begin(), loaded_.end());
  for (const auto& other : included_)
    result.merge(other->all());
  return result;
}

source_files::contents source_files::folder_contents() const {
  contents result;
  for (auto& [file, content] : all()) {
    auto digest = sha256_text(content);
    result[source_index] += fmt::format("{}  {}\n", digest, file);
    result[name_of_copy(file, digest)] = std::move(content);
  }
  return result;
}

components with_kept_sources(components registry, const fs::path& run,
                             bool warns) {
  std::error_code unknown;
  auto parent = fs::is_directory(run, unknown) ? run : run.parent_path();
  if (!fs::exists(parent / sources_folder / source_index, unknown))
    return registry;
  auto folder = path_beneath(parent, sources_folder);
  std::vector<std::string> warnings;
  auto kept = read_kept_sources(folder, warnings);
  // A copy that differs from the file on disk is code from the run directory,
  // which may be someone else's. It therefore needs its own permission.
  auto allows = registry.policy ? registry.policy : refuse_code;
  if (!warnings.empty()
      && !allows({resource::kind::code, "the run's copy of its Python files",
                  fs::absolute(folder / "*").string(), run.string()}))
    return registry;
  if (warns)
    warn_of_copies(warnings);
  registry.sources = std::make_shared<source_files>(
    std::move(kept), fs::absolute(folder).parent_path());
  return registry;
}

components with_sources_of(components registry, const scenario& original) {
  registry.sources = original.sources;
  return registry;
}

} // namespace caps
