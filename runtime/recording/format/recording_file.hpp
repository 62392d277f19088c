#pragma once

#include "actors/observation/progress_unit.hpp"
#include "runtime/recording/format/read_guard.hpp"

#include <SQLiteCpp/Database.h>
#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

class run_timeline;
struct node_roles;

/// A row of a recording's `node` table.
struct recorded_node {
  int64_t id = 0;
  std::string role;
  std::string name;
  /// Ids of the nodes it sends to, ascending.
  std::vector<int64_t> neighbors;
};

/// The id of the last intact row of each table in a damaged recording. A
/// resumed run copies no rows beyond these.
struct readable_rows {
  int64_t events = INT64_MAX;
  int64_t metrics = INT64_MAX;
  int64_t notes = INT64_MAX;
  int64_t snapshots = INT64_MAX;
};

/// Read-only access to a finished, live or truncated recording (`run.caps`).
///
/// The file is untrusted; see `read_guard`. Queries see the rows that a live
/// run appends, but `last` is updated only on opening and by `refresh`.
/// @throws data_error if the file is missing, corrupt or not a recording, or
///   has an unsupported schema version
class recording_file {
public:
  explicit recording_file(std::filesystem::path path);

  const std::filesystem::path& path() const noexcept { return path_; }

  /// Looks up a key in the `meta` table. The "scenario" and a fork's "changes"
  /// have today's keys and paths; see scenario/stored_scenario.hpp.
  std::optional<std::string> meta(std::string_view key);

  /// The schema version that the file was written with; 0 if it has none.
  int64_t version();

  /// Returns the parsed `meta` value "ended", which says how the run ended. It
  /// is not an object if the run is in progress or was killed.
  nlohmann::json ending();

  /// What the `epoch` column of the `snapshot` table counts: epochs, steps or
  /// rounds.
  progress_unit unit();

  /// Like `unit`, for the `metric` table, which counts intervals instead if the
  /// run evaluates at fixed times.
  progress_unit report_unit();

  /// The schema version and application id in the file header. Only
  /// `check-recording` checks them.
  int32_t header_version() const noexcept { return header_version_; }
  int32_t application_id() const noexcept { return application_id_; }

  /// Returns the nodes in ascending id order.
  const std::vector<recorded_node>& nodes() const noexcept { return nodes_; }

  /// Returns the node with this id.
  /// @throws input_error if it does not exist, stating the valid range
  const recorded_node& node(int64_t id) const;

  /// Returns the nodes' roles, such as worker or server, from the run's
  /// outline. The viewer's recording of a cluster's status has no outline, so
  /// all its nodes are training nodes with the role "node".
  /// @throws data_error if the outline is corrupt
  node_roles roles();

  /// Number of events.
  int64_t events() const noexcept { return events_; }

  /// The sequence numbers of the first and last event. Without events, `last()`
  /// is `first() - 1`.
  int64_t first() const noexcept { return first_; }
  int64_t last() const noexcept { return last_; }

  /// Reloads the event count and metric names of a live recording. Returns
  /// whether they changed.
  bool refresh();

  /// For a damaged recording. Treats all rows after `rows` as corrupt: `events`
  /// and `last` exclude them, and no run resumes from them.
  void end_at(const readable_rows& rows);
  const readable_rows& readable() const noexcept { return readable_; }

  /// Names of all metrics, in alphabetical order.
  const std::vector<std::string>& metrics() const noexcept { return metrics_; }

  /// Returns the nodes' activities. The first call reads all events, or those
  /// up to an `event_index::problem`.
  const run_timeline& timeline();

  /// Lets queries call the functions of `run_timeline::add_sql_functions`.
  /// @throws data_error if the timeline is incomplete
  void load_waits();

  read_guard& guard() noexcept { return guard_; }

  SQLite::Database& connection() noexcept { return connection_; }

  /// Translates an SQLite exception and throws it as `data_error`,
  /// `input_error` or `error`.
  [[noreturn]] void fail(const SQLite::Exception& e) const;

private:
  std::optional<std::string> stored_meta(std::string_view key);
  void read();
  void check_schema();
  void check_version();
  void read_nodes();
  void read_range();
  void check_range();
  void read_metrics();

  std::filesystem::path path_;
  SQLite::Database connection_;
  read_guard guard_;
  int32_t header_version_ = 0;
  int32_t application_id_ = 0;
  std::vector<recorded_node> nodes_;
  std::vector<std::string> metrics_;
  int64_t events_ = 0;
  int64_t first_ = 1;
  int64_t last_ = 0;
  readable_rows readable_;
  std::shared_ptr<run_timeline> timeline_;
};

} // namespace caps
