#include "runtime/recording/recording_writer.hpp"

#include "models/errors.hpp"
#include "runtime/run_file/row_digest.hpp"
#include "runtime/run_file/schema.hpp"

#include <fmt/format.h>

#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>

#include <algorithm>
#include <chrono>
#include <system_error>
#include <thread>

namespace caps {

namespace {

/// How long others may take to let go of a recording: those who watch the run,
/// and a process that is about to end.
constexpr std::chrono::milliseconds patience{3000};

/// Of the file. Events come faster into large pages than into SQLite's usual
/// ones.
constexpr size_t page_bytes = 8192;

/// The log grows to about so many bytes before they are written to the file.
constexpr size_t log_bytes = size_t{4} << 20;

/// What rows take in the file, about: see `recording_writer::bytes`.
constexpr size_t event_bytes = 88;
constexpr size_t metric_bytes = 40;

/// A row with a blob: what does not fill its last page is lost.
constexpr size_t blob_bytes(size_t bytes) {
  constexpr size_t columns = 64;
  return columns + bytes + std::min(bytes, page_bytes / 2);
}

void remove_older(const std::filesystem::path& file) {
  for (auto ending : {"", "-wal", "-shm", "-journal"}) {
    std::error_code problem;
    std::filesystem::remove(file.string() + ending, problem);
    if (problem)
      throw error(fmt::format("cannot replace {}{}: {}", file.string(), ending,
                              problem.message()));
  }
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

recording_writer::recording_writer(std::filesystem::path file,
                                   recording_facts facts,
                                   unfinished_recording unfinished)
  : file_(std::move(file)), facts_(std::move(facts)),
    has_log_(unfinished == unfinished_recording::readable) {
  remove_older(file_);
  guarded([&] {
    open();
    database_->exec(
      fmt::format("PRAGMA application_id = {}", recording_application_id));
    database_->exec(fmt::format("PRAGMA user_version = {}", recording_version));
    create_tables();
  });
}

recording_writer::recording_writer(std::filesystem::path file)
  : file_(std::move(file)), has_log_(true) {
  guarded([&] {
    open();
    read_facts();
    read_last_seal();
    prepare();
  });
}

void recording_writer::open() {
  database_.emplace(file_.string(),
                    SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE
                      | SQLite::OPEN_NOMUTEX,
                    static_cast<int>(patience.count()));
  database_->exec(fmt::format("PRAGMA page_size = {}", page_bytes));
  if (!has_log_) // room for what is written between two commits
    database_->exec("PRAGMA cache_size = -32768");
  database_->exec(has_log_ ? "PRAGMA journal_mode = WAL"
                           : "PRAGMA journal_mode = OFF");
  database_->exec(has_log_ ? "PRAGMA synchronous = NORMAL"
                           : "PRAGMA synchronous = OFF");
  database_->exec(
    fmt::format("PRAGMA wal_autocheckpoint = {}", log_bytes / page_bytes));
}

void recording_writer::read_facts() {
  open_transaction();
  for (auto key : {"ended", "events", "chain", "snapshots_left_out"})
    (insertion{*database_, "DELETE FROM meta WHERE key = ?"}
     << std::string{key})
      .put();
  SQLite::Statement meta{*database_, "SELECT key, value FROM meta"};
  while (meta.executeStep())
    facts_.meta[meta.getColumn(0)] = meta.getColumn(1).getString();
  SQLite::Statement nodes{*database_, "SELECT id, role, name, neighbours FROM "
                                      "node ORDER BY id"};
  while (nodes.executeStep())
    facts_.nodes.push_back({static_cast<node_id>(nodes.getColumn(0).getInt64()),
                            nodes.getColumn(1).getString(),
                            nodes.getColumn(2).getString(),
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
      fmt::format("{}: damaged: it has no seal", file_.string()));
  auto number = [&](int column) { return seal.getColumn(column).getInt64(); };
  auto digest
    = [&](int column) { return static_cast<uint64_t>(number(column)); };
  events_ = number(0);
  event_chain_ = digest(1);
  metric_chain_ = digest(2);
  note_chain_ = digest(3);
  snapshot_chain_ = digest(4);
  payload_chain_ = digest(5);
  rows_ = number(6);
  seal_chain_ = digest(7);
  snapshots_ = number(8);
  std::error_code unknown;
  bytes_ = std::filesystem::file_size(file_, unknown);
}

void recording_writer::create_tables() {
  open_transaction();
  for (const auto& table : recording_tables())
    database_->exec(std::string{table.definition});
  put_facts(facts_.meta);
  put_nodes();
  prepare();
  seal();
}

void recording_writer::prepare() {
  put_event_.emplace(*database_, "INSERT INTO event VALUES(?, ?, ?, ?, ?, ?, "
                                 "?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
  put_metric_.emplace(*database_, "INSERT INTO metric VALUES(NULL, ?, ?, ?, ?, "
                                  "?, ?, ?, ?)");
  put_note_.emplace(*database_,
                    "INSERT INTO note VALUES(NULL, ?, ?, ?, ?, ?, ?)");
  put_snapshot_.emplace(*database_, "INSERT INTO snapshot VALUES(NULL, ?, ?, "
                                    "?, ?, ?, ?, ?, ?)");
  put_payload_.emplace(*database_, "INSERT INTO payload VALUES(?, ?, ?, ?)");
}

void recording_writer::put_facts(
  const std::map<std::string, std::string>& meta) {
  insertion put{*database_, "INSERT INTO meta VALUES(?, ?)"};
  for (const auto& [key, value] : meta)
    (put << key << value).put();
}

void recording_writer::put_nodes() {
  insertion put{*database_, "INSERT INTO node VALUES(?, ?, ?, ?)"};
  for (const auto& x : facts_.nodes)
    (put << int64_t{x.id} << x.role << x.name << x.neighbours).put();
}

void recording_writer::open_transaction() {
  if (in_transaction_)
    return;
  database_->exec("BEGIN");
  in_transaction_ = true;
}

void recording_writer::add(const event_row& x) {
  guarded([&] {
    open_transaction();
    event_chain_ = chain(x, event_chain_);
    with_columns(
      x, [&](const auto&... column) { (*put_event_ << ... << column); });
    (*put_event_ << signed_bits(event_chain_)).put();
  });
  walls_ = row_digest{walls_}.add(x.wall).result();
  bytes_ += event_bytes;
  ++events_;
}

void recording_writer::add(const metric_row& x) {
  guarded([&] {
    open_transaction();
    metric_chain_ = chain(x, metric_chain_);
    (*put_metric_ << x.sequence << x.time << int64_t{x.node} << x.epoch
                  << x.step << x.name << x.value << signed_bits(metric_chain_))
      .put();
  });
  bytes_ += metric_bytes + x.name.size();
  ++rows_;
}

void recording_writer::add(const note_row& x) {
  guarded([&] {
    open_transaction();
    note_chain_ = chain(x, note_chain_);
    (*put_note_ << x.sequence << x.time << int64_t{x.node}
                << std::string{x.failure ? "failure" : "note"} << x.text
                << signed_bits(note_chain_))
      .put();
  });
  bytes_ += metric_bytes + x.text.size();
  ++rows_;
}

void recording_writer::add(const snapshot_row& x) {
  auto packed = packer_.pack(++snapshots_, x.node, x.kind, x.content, x.bytes);
  auto bytes = std::as_bytes(std::span{packed.bytes});
  guarded([&] {
    open_transaction();
    row_digest digest{snapshot_chain_};
    digest.add(x.sequence).add(int64_t{x.node}).add(x.step).add(x.epoch);
    digest.add(std::string_view{x.kind});
    digest.add(std::string_view{packed.encoding});
    snapshot_chain_ = digest.add(bytes).result();
    (*put_snapshot_ << x.sequence << int64_t{x.node} << x.step << x.epoch
                    << x.kind << packed.encoding << bytes
                    << signed_bits(snapshot_chain_))
      .put();
  });
  uncommitted_bytes_ += bytes.size();
  bytes_ += blob_bytes(bytes.size());
  ++rows_;
}

void recording_writer::add_payload(int64_t sequence, node_id node,
                                   std::span<const std::byte> bytes) {
  guarded([&] {
    open_transaction();
    row_digest digest{payload_chain_};
    payload_chain_
      = digest.add(sequence).add(int64_t{node}).add(bytes).result();
    (*put_payload_ << sequence << int64_t{node} << bytes
                   << signed_bits(payload_chain_))
      .put();
  });
  uncommitted_bytes_ += bytes.size();
  bytes_ += blob_bytes(bytes.size());
  ++rows_;
}

void recording_writer::seal() {
  auto facts = caps::facts_digest(facts_.meta, facts_.nodes);
  row_digest digest{seal_chain_};
  auto number = [&](auto x) {
    auto value = static_cast<int64_t>(x);
    digest.add(value);
    return value;
  };
  insertion put{*database_, "INSERT INTO seal VALUES(NULL, ?, ?, ?, ?, "
                            "?, ?, ?, ?, ?, ?)"};
  put << number(events_) << number(event_chain_) << number(metric_chain_)
      << number(note_chain_) << number(snapshot_chain_)
      << number(payload_chain_) << number(rows_) << number(walls_)
      << number(facts);
  seal_chain_ = digest.result();
  (put << signed_bits(seal_chain_)).put();
  walls_ = 0;
  uncommitted_bytes_ = 0;
  database_->exec("COMMIT");
  in_transaction_ = false;
}

void recording_writer::commit() {
  if (in_transaction_)
    guarded([&] { seal(); });
}

void recording_writer::finish(const std::map<std::string, std::string>& meta) {
  guarded([&] {
    if (!has_log_) {
      commit();
      database_->exec("PRAGMA synchronous = NORMAL");
    }
    open_transaction();
    put_facts(meta);
    facts_.meta.insert(meta.begin(), meta.end());
    seal();
    for (auto statement :
         {&put_event_, &put_metric_, &put_note_, &put_snapshot_, &put_payload_})
      statement->reset();
    if (has_log_)
      stand_alone();
    database_.reset();
  });
}

/// Puts all into one file, without a log beside it. That takes a moment in
/// which nobody else has it open: those who watch a run let go of its recording
/// when it says that it has ended. For others there stays a log, if an empty
/// one.
void recording_writer::stand_alone() {
  auto end = std::chrono::steady_clock::now() + patience;
  while (database_->tryExec("PRAGMA journal_mode = DELETE") != SQLite::OK) {
    if (std::chrono::steady_clock::now() > end) {
      database_->tryExec("PRAGMA wal_checkpoint(TRUNCATE)");
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
}

uint64_t facts_digest(const std::map<std::string, std::string>& meta,
                      const std::vector<node_row>& nodes) {
  row_digest digest{0};
  for (const auto& [key, value] : meta)
    digest.add(std::string_view{key}).add(std::string_view{value});
  for (const auto& x : nodes) {
    digest.add(int64_t{x.id}).add(std::string_view{x.role});
    digest.add(std::string_view{x.name}).add(std::string_view{x.neighbours});
  }
  return digest.result();
}

} // namespace caps
