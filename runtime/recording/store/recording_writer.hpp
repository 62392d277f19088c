#pragma once

#include "messages/node_id.hpp"
#include "runtime/recording/format/metric_reader.hpp"
#include "runtime/recording/store/rows.hpp"
#include "runtime/recording/store/snapshot_encoder.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// A row of the table `node`.
struct node_row {
  node_id id = no_node;
  std::string role;
  std::string name;
  /// A JSON array of node ids.
  std::string neighbors;
};

/// The contents of the `meta` and `node` tables, known before the run starts.
struct recording_metadata {
  std::map<std::string, std::string> meta;
  std::vector<node_row> nodes;
};

/// The guarantee for a recording whose writer does not finish.
enum class recording_durability : uint8_t {
  /// All committed transactions remain readable.
  readable,
  /// No guarantee. Journaling is disabled, which makes writing faster. Merging
  /// uses it, because the parts remain if the merge fails.
  disposable,
};

/// Writes the rows of a recording in checksummed SQLite transactions. Not
/// thread-safe.
///
/// If a write fails, e.g. on a full disk, functions throw an `error` that names
/// the file. Committed data remains readable, but the writer must not be used
/// again.
class recording_writer {
public:
  /// Creates the file, replacing any existing one, and commits the metadata.
  recording_writer(std::filesystem::path file, recording_metadata metadata,
                   recording_durability unfinished
                   = recording_durability::readable);

  /// Opens a truncated or finished recording for appending and marks it as
  /// unfinished.
  explicit recording_writer(std::filesystem::path file);

  /// Appends an event. Events must be added in sequence order.
  void add(const event_row& event);

  void add(const recorded_metric& metric);

  void add(const note_row& note);

  /// A row of the `snapshot` table before compression.
  struct snapshot_row {
    int64_t sequence = 0;
    node_id node = no_node;
    int64_t step = 0;
    int64_t position = 0;
    std::string kind;
    /// Format of `bytes`: an element type or "safetensors".
    std::string content;
    std::span<const std::byte> bytes;
    /// If set, it keeps `bytes` alive and unchanged, which saves a copy.
    std::shared_ptr<const void> owner{};
  };

  void add(const snapshot_row& snapshot);

  void add_payload(int64_t sequence, node_id node,
                   std::span<const std::byte> bytes);

  /// Commits the current transaction, if there is one. Its last row is a
  /// `seal`, with the row counts and the latest checksum of each table.
  void commit();

  /// Commits the final metadata, to which it adds "events" and "chain", and
  /// makes the recording a self-contained file.
  void finish(std::map<std::string, std::string> meta);

  /// Returns the size of the snapshots and payloads in the current transaction.
  size_t uncommitted_bytes() const noexcept { return uncommitted_bytes_; }

  /// Returns an estimate of the file size. The estimate is identical for two
  /// recordings of the same run.
  size_t bytes() const noexcept { return bytes_; }

  int64_t events() const noexcept { return events_; }

private:
  /// A table whose rows end with a checksum that covers the previous row's.
  struct chained_table {
    std::optional<SQLite::Statement> insert;
    /// The checksum of the last row.
    uint64_t chain = 0;
  };

  template <class F>
  void guarded(F f);
  /// Appends a row of `columns`, followed by their checksum.
  void append(chained_table& table, const auto&... columns);
  void open();
  void create_tables();
  void prepare();
  void read_metadata();
  void read_last_seal();
  void put_metadata(const std::map<std::string, std::string>& meta);
  void open_transaction();
  void seal();
  void leave_wal_mode();

  std::filesystem::path file_;
  recording_metadata metadata_;
  bool uses_wal_;
  std::optional<SQLite::Database> database_;
  chained_table event_table_;
  chained_table metric_table_;
  chained_table note_table_;
  chained_table snapshot_table_;
  chained_table payload_table_;
  chained_table seal_table_;
  bool in_transaction_ = false;
  size_t uncommitted_bytes_ = 0;
  size_t bytes_ = 0;
  snapshot_encoder packer_;
  int64_t events_ = 0;
  int64_t snapshots_ = 0;
  int64_t rows_ = 0;
  /// Hashes the events' wall-clock times since the last seal. They are not part
  /// of the events' chain, so that equal runs have equal chains.
  uint64_t walls_ = 0;
};

/// Returns the digest of the `meta` and `node` tables that `seal` rows store.
uint64_t metadata_digest(const recording_metadata& metadata);

} // namespace caps
