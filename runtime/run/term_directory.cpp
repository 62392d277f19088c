// Manages the output directories `term-N` of a run with an elected head. A term
// is the time in office of one head. A new head resumes from a copy of an
// earlier term's directory, because the deposed head may still write to the
// original. The link `final` names the term that finished the run.

#include "runtime/run/term_directory.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <chrono>
#include <map>
#include <thread>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr int copy_attempts_max = 60;
constexpr std::chrono::milliseconds copy_retry_interval{250};

/// Returns the size and modification time of each file.
auto file_versions_in(const fs::path& folder) {
  std::map<fs::path, std::pair<uintmax_t, fs::file_time_type>> result;
  for (const auto& entry : fs::recursive_directory_iterator{folder})
    if (entry.is_regular_file())
      result[entry.path()] = {entry.file_size(), entry.last_write_time()};
  return result;
}

} // namespace

fs::path term_directory(const fs::path& out, int64_t term) {
  return path_beneath(out, fmt::format("term-{}", term));
}

void copy_term_directory(const fs::path& from, const fs::path& to) {
  std::string problem;
  for (int i = 0; i < copy_attempts_max; ++i) {
    try {
      auto before = file_versions_in(from);
      fs::copy(from, to,
               fs::copy_options::recursive | fs::copy_options::copy_symlinks);
      if (file_versions_in(from) == before)
        return;
      problem = "the previous head is still writing";
    } catch (const fs::filesystem_error& e) {
      problem = e.what();
    }
    fs::remove_all(to);
    std::this_thread::sleep_for(copy_retry_interval);
  }
  throw error(fmt::format("cannot copy {} to {}: {}", from.string(),
                          to.string(), problem));
}

fs::path final_term_link(const fs::path& out) {
  return out / "final";
}

void link_final_term(const fs::path& out, int64_t term) {
  // Every candidate tries, because the leader may die right after its commit.
  auto results = term_directory(out, term);
  std::error_code problem;
  fs::create_directory_symlink(results.filename(), final_term_link(out),
                               problem);
  if (problem && problem != std::errc::file_exists)
    print_diagnostic(
      "warning: cannot create the link {}: {}; the results are in {}\n",
      final_term_link(out).string(), problem.message(), results.string());
}

} // namespace caps
