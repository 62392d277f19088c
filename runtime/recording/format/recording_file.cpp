// Read-only access to a finished, live or truncated recording (`run.caps`). A
// recording is an SQLite database that may come from anyone, so opening it
// checks its schema and version. The debugger, the viewer, reports and `resume`
// all read through this class.

#include "runtime/recording/format/recording_file.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/base/printable.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/os/directory_lock.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/schema.hpp"
#include "runtime/recording/format/timeline/run_timeline.hpp"
#include "runtime/scenario/input_locator.hpp"
#include "runtime/scenario/scenario_upgrade.hpp"
#include "runtime/scenario/stored_scenario.hpp"

#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <sqlite3.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <utility>

namespace caps {

namespace {

/// How long to wait for a lock held by the writing run.
constexpr int busy_milliseconds = 2000;

/// Caps the number of metric names, which protocols can define freely.
constexpr size_t metric_names_max = 500;

/// Returns a read-only SQLite URI, e.g. "file:/tmp/a%20b.caps?mode=ro".
std::string uri(const std::filesystem::path& path) {
  std::string result = "file:";
  for (auto c : std::filesystem::absolute(path).string()) {
    auto plain = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '/'
                 || c == '-' || c == '_' || c == '.';
    result += plain ? std::string{c}
                    : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  result += "?mode=ro";
  // A live or killed run has its latest transactions in the WAL file. Otherwise
  // there is no writer, so open the file as immutable, which needs no write
  // access for locking.
  auto has_content = [](const std::string& file) {
    std::error_code missing;
    return std::filesystem::file_size(file, missing) > 0 && !missing;
  };
  // SQLite keeps its side files next to the target of a link.
  auto is_link = std::filesystem::is_symlink(path);
  auto target = (is_link ? std::filesystem::canonical(path) : path).string();
  if (!has_content(target) || !has_content(target + "-wal"))
    return result + "&immutable=1";
  // SQLite indexes its WAL in shared memory, which machines do not share. A
  // reader on another machine could get wrong rows, and corrupt that index.
  if (auto host
      = remote_lock_holder(std::filesystem::absolute(target).parent_path()))
    throw error(
      fmt::format("{}: is being written on host {}, and SQLite cannot share it "
                  "between hosts; read it there, or wait for the run to end",
                  path.string(), *host));
  // Even a reader opens these side files, so they must not lead to someone
  // else's data. It also writes the WAL index, unless `readonly_shm` is set.
  for (auto suffix : {"-wal", "-shm", "-journal"})
    require_unshared(target + suffix);
  return is_link ? result + "&readonly_shm=1" : result;
}

SQLite::Database open(const std::filesystem::path& path) {
  std::error_code failure;
  auto status = std::filesystem::status(path, failure);
  if (!std::filesystem::exists(status))
    throw data_error(fmt::format("{}: no such file", path.string()));
  if (!std::filesystem::is_regular_file(status))
    throw data_error(
      fmt::format("{}: not a regular file; expected a recording (run.caps)",
                  path.string()));
  auto name = uri(path);
  try {
    return SQLite::Database{
      name, SQLite::OPEN_READONLY | SQLite::OPEN_URI | SQLite::OPEN_NOMUTEX,
      busy_milliseconds};
  } catch (const SQLite::Exception& e) {
    throw data_error(
      fmt::format("{}: cannot be opened: {}", path.string(), e.what()));
  }
}

} // namespace

recording_file::recording_file(std::filesystem::path path)
  : path_(std::move(path)), connection_(open(path_)), guard_(connection_) {
  try {
    read();
  } catch (const data_error& e) {
    throw data_error(printable(e.what()));
  } catch (const input_error& e) {
    // No user query has run yet, so the file is at fault.
    throw data_error(
      printable(fmt::format("{}: corrupt: {}", path_.string(), e.what())));
  }
}

void recording_file::read() {
  // The authorizer denies pragmas, so it comes after the calls that need them.
  try {
    guard_.prepare();
    application_id_ = connection_.execAndGet("PRAGMA application_id").getInt();
    header_version_ = connection_.execAndGet("PRAGMA user_version").getInt();
    check_schema();
  } catch (const SQLite::Exception& e) {
    fail(e);
  }
  guard_.install_authorizer();
  read_nodes();
  read_range();
  read_metrics();
}

bool recording_file::refresh() {
  auto events = events_;
  auto metrics = std::exchange(metrics_, {});
  read_range();
  read_metrics();
  end_at(readable_);
  return events_ != events || metrics_ != metrics;
}

void recording_file::fail(const SQLite::Exception& e) const {
  // If the guard aborted the query, report the cancellation or the timeout.
  guard_.check();
  // The low byte of an extended result code is the primary code.
  auto code = e.getErrorCode() & 0xff;
  if (code == SQLITE_BUSY || code == SQLITE_LOCKED)
    throw error(fmt::format("{}: in use by another program: {}", path_.string(),
                            e.what()));
  // These codes point to the SQL statement, which the user may have written.
  if (code == SQLITE_ERROR || code == SQLITE_AUTH || code == SQLITE_MISMATCH
      || code == SQLITE_RANGE || code == SQLITE_TOOBIG)
    throw input_error(e.what());
  if (code == SQLITE_NOMEM)
    throw error(fmt::format("{}: {}", path_.string(), e.what()));
  if (code == SQLITE_CANTOPEN)
    throw data_error(fmt::format("{}: cannot be opened with its write-ahead "
                                 "log (-wal); is the directory writable? {}",
                                 path_.string(), e.what()));
  if (code == SQLITE_NOTADB)
    throw data_error(
      fmt::format("{}: not a recording: {}", path_.string(), e.what()));
  throw data_error(fmt::format("{}: corrupt: {}", path_.string(), e.what()));
}

void recording_file::check_schema() {
  auto refuse = [&](const std::string& description) {
    return data_error(
      fmt::format("{}: not a recording: {}", path_.string(), description));
  };
  // Accept only the known tables and SQLite's automatic indexes. A view or a
  // trigger could run SQL that the file's author chose.
  std::map<std::string, std::string, std::less<>> found;
  SQLite::Statement schema_objects{connection_,
                                   "SELECT type, name, sql FROM sqlite_master"};
  while (schema_objects.executeStep()) {
    auto type = schema_objects.getColumn(0).getString();
    auto name = schema_objects.getColumn(1).getString();
    auto is_known = std::ranges::any_of(
      recording_tables(), [&](const auto& x) { return x.name == name; });
    if (type == "table" && is_known)
      found[name] = schema_objects.getColumn(2).getString();
    else if (type != "index" || !schema_objects.getColumn(2).isNull())
      throw refuse(fmt::format("unexpected {} '{}'", type, name));
  }
  if (!found.contains("meta"))
    throw refuse("table 'meta' is missing");
  // Check the version first; other versions legitimately have different tables.
  check_version();
  for (const auto& table : recording_tables())
    if (found[std::string{table.name}] != table.definition)
      throw refuse(fmt::format("table '{}' does not match the recording schema",
                               table.name));
}

void recording_file::check_version() {
  if (!is_released_version(version()))
    throw data_error(fmt::format(
      "{}: unsupported recording schema {} (written by version {}); this "
      "program reads the schemas {}; open it with that version, or repeat the "
      "run",
      path_.string(), meta("schema").value_or("unknown"),
      meta("version").value_or("unknown"), fmt::join(released_versions, ", ")));
}

int64_t recording_file::version() {
  return parse_number<int64_t>(stored_meta("schema").value_or("")).value_or(0);
}

progress_unit recording_file::unit() {
  auto name = meta("progress_unit");
  for (auto candidate : {progress_unit::step, progress_unit::round})
    if (name == unit_name(candidate))
      return candidate;
  return progress_unit::epoch;
}

progress_unit recording_file::report_unit() {
  return meta("interval") ? progress_unit::interval : unit();
}

std::optional<std::string> recording_file::meta(std::string_view key) {
  auto text = stored_meta(key);
  if (text && key == "scenario")
    return current_scenario(*text, version(), path_.parent_path());
  if (!text || key != "changes")
    return text;
  input_locator locator{path_.parent_path()};
  auto changes = parse_changes(*text);
  for (auto& change : changes)
    for (auto& setting : change.settings)
      setting = upgrade_setting(locator.locate_all(setting), version());
  return to_json(changes);
}

std::optional<std::string> recording_file::stored_meta(std::string_view key) {
  query row{*this, "SELECT value FROM meta WHERE key = ?"};
  row.bind(std::string{key});
  if (!row.next() || row.is_null(0))
    return std::nullopt;
  return row.text(0);
}

nlohmann::json recording_file::ending() {
  return nlohmann::json::parse(meta("ended").value_or(""), nullptr, false);
}

node_roles recording_file::roles() {
  if (auto text = meta(outline_key))
    return run_outline::parse(*text, path_.string()).roles;
  return {.training_nodes = INT64_MAX};
}

void recording_file::read_nodes() {
  query rows{*this, "SELECT id, role, name, neighbors FROM node ORDER BY id"};
  while (rows.next()) {
    recorded_node entry;
    entry.id = rows.integer(0).value_or(-1);
    entry.role = rows.text(1);
    entry.name = rows.text(2);
    auto json = nlohmann::json::parse(rows.text(3), nullptr, false);
    auto good
      = json.is_array()
        && std::ranges::all_of(json, &nlohmann::json::is_number_integer);
    if (!good)
      throw data_error(fmt::format(
        "{}: corrupt: the neighbors of node {} are not a list of node ids",
        path_.string(), entry.id));
    json.get_to(entry.neighbors);
    nodes_.push_back(std::move(entry));
  }
}

void recording_file::read_range() {
  query low{*this, "SELECT min(sequence) FROM event"};
  query high{*this, "SELECT max(sequence) FROM event"};
  if (low.next() && high.next() && low.integer(0) && high.integer(0)) {
    first_ = *low.integer(0);
    last_ = *high.integer(0);
    check_range();
    events_ = last_ - first_ + 1;
  }
}

void recording_file::check_range() {
  // Reject a huge, sparse range, over which loops would never finish: at least
  // half of the evenly spaced probes must exist. `check-recording` reports
  // individual gaps.
  constexpr int64_t probes = 64;
  auto fail = [&] {
    throw data_error(
      fmt::format("{}: corrupt: events between {} and {} are missing",
                  path_.string(), first_, last_));
  };
  constexpr auto sequence_max = int64_t{1} << 48;
  if (first_ < 0 || last_ < first_ || last_ > sequence_max)
    fail();
  auto stride = std::max<int64_t>(1, (last_ - first_) / probes);
  int64_t present = 0;
  int64_t missing = 0;
  for (auto sequence = first_; sequence <= last_; sequence += stride) {
    query one{*this, "SELECT 1 FROM event WHERE sequence = ?1"};
    ++(one.bind(sequence).next() ? present : missing);
  }
  if (missing > present)
    fail();
}

void recording_file::end_at(const readable_rows& rows) {
  readable_ = rows;
  last_ = std::min(last_, std::max(rows.events, first_ - 1));
  events_ = last_ - first_ + 1;
}

void recording_file::read_metrics() {
  // Metrics per edge or layer have a dot in their names, and can be numerous.
  // Read them last, so that the limit on names drops them first.
  query rows{
    *this,
    "SELECT DISTINCT name FROM metric ORDER BY instr(name, '.') > 0, name"};
  while (metrics_.size() < metric_names_max && rows.next())
    metrics_.push_back(rows.text(0));
  std::ranges::sort(metrics_);
}

const recorded_node& recording_file::node(int64_t id) const {
  auto found = std::ranges::find(nodes_, id, &recorded_node::id);
  if (found != nodes_.end())
    return *found;
  if (nodes_.empty())
    throw input_error("this recording has no nodes");
  throw input_error(fmt::format("node {} does not exist: expected {} to {}", id,
                                nodes_.front().id, nodes_.back().id));
}

const run_timeline& recording_file::timeline() {
  if (!timeline_) {
    timeline_ = std::make_shared<run_timeline>(*this);
    timeline_->add_sql_functions();
  }
  while (std::ssize(timeline_->events()) < events_
         && timeline_->read(std::chrono::minutes{1}))
    continue;
  return *timeline_;
}

void recording_file::load_waits() {
  if (const auto& problem = timeline().events().problem(); !problem.empty())
    throw data_error(
      fmt::format("{}: cannot compute the waits: {}", path_.string(), problem));
}

} // namespace caps
