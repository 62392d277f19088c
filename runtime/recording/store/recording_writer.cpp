// Writes the rows of a recording in checksummed SQLite transactions. Each row
// stores a checksum (`chain`) of its columns and the previous row's checksum.
// An event's wall-clock time is hashed separately, in `walls_`, so that equal
// runs have equal chains.
//
// A run writes with SQLite's WAL, so that its recording survives a crash. Only
// the merge of a multi-process run writes a disposable file, without a journal.

#include "runtime/recording/store/recording_writer.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/recording/format/lock_probe.hpp"
#include "runtime/recording/format/row_digest.hpp"
#include "runtime/recording/format/schema.hpp"

#include <fmt/format.h>

#include <SQLiteCpp/Exception.h>

#include <algorithm>
#include <chrono>
#include <system_error>
#include <thread>

namespace caps {

namespace {

/// Database page size. Inserting events is faster than with SQLite's default
/// size.
constexpr size_t page_bytes = 8192;

/// Approximate size at which SQLite checkpoints its WAL.
constexpr size_t wal_checkpoint_bytes = size_t{4} << 20;

/// Estimated row sizes on disk; see `recording_writer::bytes`.
constexpr size_t event_bytes = 88;
constexpr size_t metric_bytes = 40;

/// Estimates the size of a row with a blob, including the unused rest of its
/// last page.
constexpr size_t blob_bytes(size_t bytes) {
  constexpr size_t columns = 64;
  return columns + bytes + std::min(bytes, page_bytes / 2);
}

void remove_existing_database(const std::filesystem::path& file) {
  pinned_directory folder{file.parent_path()};
  for (auto ending : {"", "-wal", "-shm", "-journal"}) {
    std::error_code problem;
    std::filesystem::remove(folder / file.filename() += ending, problem);
    if (problem)
      throw error(fmt::format("cannot replace {}{}: {}", file.string(), ending,
                              problem.message()));
  }
}

void bind_column(SQLite::Statement& to, int index, const auto& number) {
  to.bind(index, number);
}

void bind_column(SQLite::Statement& to, int index, const std::string& text) {
  to.bindNoCopy(index, text);
}

void bind_column(SQLite::Statement& to, int index,
                 std::span<const std::byte> blob) {
  // A null pointer would bind NULL instead of an empty blob.
  to.bindNoCopy(index,
                blob.empty() ? "" : static_cast<const void*>(blob.data()),
                static_cast<int>(blob.size()));
}

template <class T>
void bind_column(SQLite::Statement& to, int index,
                 const std::optional<T>& value) {
  if (value)
    to.bind(index, *value);
  else
    to.bind(index); // NULL
}

/// Executes `statement` with one parameter per column, even if its previous
/// execution has failed.
void execute_with(SQLite::Statement& statement, const auto&... columns) {
  statement.tryReset();
  int index = 0;
  (bind_column(statement, ++index, columns), ...);
  statement.exec();
}

} // namespace

template <class F>
void recording_writer::guarded(F f) {
  try {
    f();
  } catch (const SQLite::Exception& e) {
    throw error(fmt::format("cannot write {}: {}", file_.string(), e.what()));
  }
}

void recording_writer::append(chained_table& table, const auto&... columns) {
  // The digest holds a copy of the columns. As a temporary, it frees that copy
  // before SQLite makes its own.
  table.chain = row_digest{table.chain}.add(columns...).result();
  guarded([&] {
    open_transaction();
    execute_with(*table.insert, columns..., signed_bits(table.chain));
  });
}

recording_writer::recording_writer(std::filesystem::path file,
                                   recording_metadata metadata,
                                   recording_durability unfinished)
  : file_(std::move(file)), metadata_(std::move(metadata)),
    uses_wal_(unfinished == recording_durability::readable) {
  remove_existing_database(file_);
  guarded([&] {
    open();
    database_->exec(
      fmt::format("PRAGMA application_id = {}", recording_application_id));
    database_->exec(fmt::format("PRAGMA user_version = {}", recording_version));
    create_tables();
    // Move the tables from SQLite's WAL into the main file, so that the file is
    // a valid recording even if it is copied without the WAL.
    if (uses_wal_)
      database_->tryExec("PRAGMA wal_checkpoint(PASSIVE)");
  });
}

recording_writer::recording_writer(std::filesystem::path file)
  : file_(std::move(file)), uses_wal_(true) {
  for (auto ending : {"", "-wal", "-shm"})
    require_unshared(file_.string() + ending);
  // A rollback journal holds no rows of a recording, but it can name any file
  // as its super-journal, which SQLite would delete.
  std::filesystem::remove(file_.string() + "-journal");
  guarded([&] {
    open();
    read_metadata();
    read_last_seal();
    prepare();
  });
}

void recording_writer::open() {
  database_.emplace(file_.string(),
                    SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE
                      | SQLite::OPEN_NOMUTEX,
                    static_cast<int>(recording_lock_timeout.count()));
  database_->exec(fmt::format("PRAGMA page_size = {}", page_bytes));
  if (!uses_wal_) // cache an entire transaction
    database_->exec("PRAGMA cache_size = -32768");
  database_->exec(uses_wal_ ? "PRAGMA journal_mode = WAL"
                            : "PRAGMA journal_mode = OFF");
  database_->exec(uses_wal_ ? "PRAGMA synchronous = NORMAL"
                            : "PRAGMA synchronous = OFF");
  database_->exec(fmt::format("PRAGMA wal_autocheckpoint = {}",
                              wal_checkpoint_bytes / page_bytes));
}

void recording_writer::read_metadata() {
  open_transaction();
  // Remove the keys that mark a finished run. `finish` writes them again.
  database_->exec("DELETE FROM meta WHERE key IN ('ended', 'events', 'chain', "
                  "'snapshots_left_out')");
  SQLite::Statement meta{*database_, "SELECT key, value FROM meta"};
  while (meta.executeStep())
    metadata_.meta[meta.getColumn(0)] = meta.getColumn(1).getString();
  SQLite::Statement nodes{*database_, "SELECT id, role, name, neighbors FROM "
                                      "node ORDER BY id"};
  while (nodes.executeStep())
    metadata_.nodes.push_back(
      {static_cast<node_id>(nodes.getColumn(0).getInt64()),
       nodes.getColumn(1).getString(), nodes.getColumn(2).getString(),
       nodes.getColumn(3).getString()});
}

void recording_writer::read_last_seal() {
  SQLite::Statement seal{*database_,
                         "SELECT events, chain, metrics, notes, snapshots, "
                         "payloads, rows, chain_of_seals, (SELECT "
                         "coalesce(max(id), 0) FROM snapshot) FROM seal ORDER "
                         "BY id DESC LIMIT 1"};
  if (!seal.executeStep())
    throw data_error(
      fmt::format("{}: corrupt: the seal table is empty", file_.string()));
  auto number = [&](int column) { return seal.getColumn(column).getInt64(); };
  auto digest
    = [&](int column) { return static_cast<uint64_t>(number(column)); };
  events_ = number(0);
  event_table_.chain = digest(1);
  metric_table_.chain = digest(2);
  note_table_.chain = digest(3);
  snapshot_table_.chain = digest(4);
  payload_table_.chain = digest(5);
  rows_ = number(6);
  seal_table_.chain = digest(7);
  snapshots_ = number(8);
  std::error_code unknown;
  bytes_ = std::filesystem::file_size(file_, unknown);
}

void recording_writer::create_tables() {
  open_transaction();
  for (const auto& table : recording_tables())
    database_->exec(std::string{table.definition});
  put_metadata(metadata_.meta);
  SQLite::Statement insert{*database_, "INSERT INTO node VALUES(?, ?, ?, ?)"};
  for (const auto& node : metadata_.nodes)
    execute_with(insert, node.id, node.role, node.name, node.neighbors);
  prepare();
  seal();
}

void recording_writer::prepare() {
  event_table_.insert.emplace(*database_,
                              "INSERT INTO event VALUES(?, ?, ?, ?, ?, ?, "
                              "?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
  metric_table_.insert.emplace(
    *database_, "INSERT INTO metric VALUES(NULL, ?, ?, ?, ?, ?, ?, ?, ?)");
  note_table_.insert.emplace(*database_,
                             "INSERT INTO note VALUES(NULL, ?, ?, ?, ?, ?, ?)");
  snapshot_table_.insert.emplace(
    *database_, "INSERT INTO snapshot VALUES(NULL, ?, ?, ?, ?, ?, ?, ?, ?)");
  payload_table_.insert.emplace(*database_,
                                "INSERT INTO payload VALUES(?, ?, ?, ?)");
  seal_table_.insert.emplace(
    *database_, "INSERT INTO seal VALUES(NULL, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
}

void recording_writer::put_metadata(
  const std::map<std::string, std::string>& meta) {
  SQLite::Statement insert{*database_, "INSERT INTO meta VALUES(?, ?)"};
  for (const auto& [key, value] : meta)
    execute_with(insert, key, value);
}

void recording_writer::open_transaction() {
  if (in_transaction_)
    return;
  database_->exec("BEGIN");
  in_transaction_ = true;
}

void recording_writer::add(const event_row& event) {
  // Unlike in `append`, the checksum does not cover all columns.
  event_table_.chain = chain(event, event_table_.chain);
  guarded([&] {
    open_transaction();
    with_columns(event, [&](const auto&... columns) {
      execute_with(*event_table_.insert, columns...,
                   signed_bits(event_table_.chain));
    });
  });
  walls_ = row_digest{walls_}.add(event.wall).result();
  bytes_ += event_bytes;
  ++events_;
}

void recording_writer::add(const recorded_metric& metric) {
  append(metric_table_, metric.sequence, metric.time, metric.node,
         metric.position, metric.step, metric.name, metric.value);
  bytes_ += metric_bytes + metric.name.size();
  ++rows_;
}

void recording_writer::add(const note_row& note) {
  append(note_table_, note.sequence, note.time, int64_t{note.node},
         std::string{note.failure ? "failure" : "note"}, note.text);
  bytes_ += metric_bytes + note.text.size();
  ++rows_;
}

void recording_writer::add(const snapshot_row& snapshot) {
  auto packed
    = packer_.delta_encode(++snapshots_, snapshot.node, snapshot.kind,
                           snapshot.content, snapshot.bytes, snapshot.owner);
  auto bytes = std::as_bytes(std::span{packed.bytes});
  append(snapshot_table_, snapshot.sequence, int64_t{snapshot.node},
         snapshot.step, snapshot.position, snapshot.kind, packed.encoding,
         bytes);
  uncommitted_bytes_ += bytes.size();
  bytes_ += blob_bytes(bytes.size());
  ++rows_;
}

void recording_writer::add_payload(int64_t sequence, node_id node,
                                   std::span<const std::byte> bytes) {
  append(payload_table_, sequence, int64_t{node}, bytes);
  uncommitted_bytes_ += bytes.size();
  bytes_ += blob_bytes(bytes.size());
  ++rows_;
}

/// Ends the transaction with a row that holds the last checksum of each table.
/// The checksum chains alone would not reveal rows missing at a table's end.
void recording_writer::seal() {
  append(seal_table_, events_, signed_bits(event_table_.chain),
         signed_bits(metric_table_.chain), signed_bits(note_table_.chain),
         signed_bits(snapshot_table_.chain), signed_bits(payload_table_.chain),
         rows_, signed_bits(walls_), signed_bits(metadata_digest(metadata_)));
  walls_ = 0;
  uncommitted_bytes_ = 0;
  database_->exec("COMMIT");
  in_transaction_ = false;
}

void recording_writer::commit() {
  if (in_transaction_)
    guarded([&] { seal(); });
}

void recording_writer::finish(std::map<std::string, std::string> meta) {
  meta["events"] = std::to_string(events_);
  meta["chain"] = std::to_string(signed_bits(event_table_.chain));
  check_may_write(); // SQLite creates and removes its side files by name
  guarded([&] {
    // A disposable recording was written without syncing, so sync it at the
    // end.
    if (!uses_wal_) {
      commit();
      database_->exec("PRAGMA synchronous = NORMAL");
    }
    open_transaction();
    put_metadata(meta);
    metadata_.meta.insert(meta.begin(), meta.end());
    seal();
    for (auto table : {&event_table_, &metric_table_, &note_table_,
                       &snapshot_table_, &payload_table_, &seal_table_})
      table->insert.reset();
    if (uses_wal_)
      leave_wal_mode();
    database_.reset();
  });
}

/// Checkpoints and removes SQLite's WAL. This briefly needs exclusive access;
/// live viewers close the recording once it is marked as ended. If another
/// reader keeps it open, an empty WAL file remains.
void recording_writer::leave_wal_mode() {
  auto end = std::chrono::steady_clock::now() + recording_lock_timeout;
  while (database_->tryExec("PRAGMA journal_mode = DELETE") != SQLite::OK) {
    if (std::chrono::steady_clock::now() > end) {
      database_->tryExec("PRAGMA wal_checkpoint(TRUNCATE)");
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
}

uint64_t metadata_digest(const recording_metadata& metadata) {
  row_digest digest{0};
  for (const auto& [key, value] : metadata.meta)
    digest.add(key, value);
  for (const auto& node : metadata.nodes)
    digest.add(int64_t{node.id}, node.role, node.name, node.neighbors);
  return digest.result();
}

} // namespace caps
