// Identifies the run from which a fork was branched, and the last event that
// the two share. The fork's metadata stores the parent's path. That path is
// untrusted, so it is accepted only if the file there has the stored
// fingerprint.

#include "runtime/recording/format/fork_parent.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace caps {

namespace {

namespace fs = std::filesystem;
int64_t column_at(recording_file& file, const char* column, int64_t event) {
  query row{file,
            fmt::format("SELECT {} FROM event WHERE sequence = ?", column)};
  return row.bind(event).first_integer().value_or(0);
}

/// Identifies a recording's events up to `event`. The event's chained checksum
/// alone would be predictable for a public scenario, so its wall-clock time is
/// included.
nlohmann::json fingerprint(recording_file& file, int64_t event) {
  event = std::max(event, file.first()); // the start has no row
  return {column_at(file, "chain", event), column_at(file, "wall", event)};
}

bool is_parent(const fs::path& path, int64_t event,
               const nlohmann::json& expected) {
  // Opening any other SQLite database could write to its WAL index.
  if (path.extension() != ".caps")
    return false;
  try {
    recording_file file{path};
    return file.events() > 0 && event >= 0 && event <= file.last()
           && fingerprint(file, event) == expected;
  } catch (const error&) {
    return false;
  }
}

} // namespace

std::string describe_parent(recording_file& parent, int64_t after,
                            const fs::path& out,
                            const std::vector<std::string>& settings) {
  // A relative path stays valid when both runs move together.
  auto path = fs::proximate(parent.path(), fs::absolute(out));
  return nlohmann::json{{"path", path.string()},
                        {"after", after},
                        {"settings", settings},
                        {"time", column_at(parent, "time", after)},
                        {"fingerprint", fingerprint(parent, after)}}
    .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::optional<fork_parent> find_parent(recording_file& fork) {
  auto text = fork.meta("parent");
  if (!text)
    return std::nullopt;
  try {
    auto meta = nlohmann::json::parse(*text);
    fork_parent result;
    meta.at("after").get_to(result.event);
    meta.at("time").get_to(result.time);
    result.settings = meta.value("settings", std::vector<std::string>{});
    for (auto& change : parse_changes(fork.meta("changes").value_or("[]")))
      if (change.after == result.event)
        result.settings = std::move(change.settings);
    std::error_code missing;
    auto path = fs::canonical(
      fork.path().parent_path() / meta.at("path").get<std::string>(), missing);
    if (is_parent(path, result.event, meta.at("fingerprint")))
      result.recording = path;
    return result;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  } catch (const data_error&) {
    return std::nullopt;
  }
}

} // namespace caps
