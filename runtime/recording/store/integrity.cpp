// Checks the rows of a recording against their checksums, and finds the intact
// beginning of a damaged one, from which a run can still resume. Also
// implements `event_reader`.
//
// Each row's checksum (`chain`) covers the previous row's. A `seal` row ends
// each transaction with the last checksum of every table.

#include "runtime/recording/store/integrity.hpp"

#include "messages/base/errors.hpp"
#include "messages/node_id.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/row_digest.hpp"
#include "runtime/recording/format/schema.hpp"
#include "runtime/recording/store/recording_writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace caps {

namespace {

/// Reads the columns of a recording row in order and checks their types. A type
/// mismatch indicates a corrupt file and throws `data_error`.
class typed_columns {
public:
  typed_columns(query& row, const std::string& path, const char* table)
    : row_(row), path_(path), table_(table) {}

  int64_t integer() {
    auto value = row_.integer(next_);
    if (!value)
      fail();
    ++next_;
    return *value;
  }

  node_id node() {
    auto id = row_.integer(next_);
    if (!id || *id < no_node || *id > std::numeric_limits<node_id>::max())
      fail();
    ++next_;
    return static_cast<node_id>(*id);
  }

  std::optional<int64_t> integer_or_null() {
    auto value = row_.integer(next_);
    if (!value && !row_.is_null(next_))
      fail();
    ++next_;
    return value;
  }

  std::optional<double> real_or_null() {
    if (row_.is_real(next_))
      return row_.real(next_++);
    if (!row_.is_null(next_))
      fail();
    ++next_;
    return std::nullopt;
  }

  std::string text() {
    if (!row_.is_text(next_))
      fail();
    return row_.text(next_++);
  }

private:
  [[noreturn]] void fail() {
    auto number
      = next_ > 0 ? fmt::format(" {}", row_.number(0)) : std::string{};
    throw data_error(
      fmt::format("{}: corrupt: {}{}: column {} has the wrong type", path_,
                  table_, number, row_.name(next_)));
  }

  query& row_;
  const std::string& path_;
  const char* table_;
  int next_ = 0;
};

/// A row of the table `seal`.
struct seal_row {
  int64_t events = 0;
  int64_t chain = 0;
  int64_t metrics = 0;
  int64_t notes = 0;
  int64_t snapshots = 0;
  int64_t payloads = 0;
  /// The number of metric, note, snapshot and payload rows so far. `walls` is
  /// the hash of the wall-clock times of the transaction's events.
  int64_t rows = 0;
  int64_t walls = 0;
  /// The hash of the tables `meta` and `node`.
  int64_t facts = 0;
};

/// Checks a recording table by table.
class integrity_checker {
public:
  explicit integrity_checker(recording_file& file)
    : file_(file), path_(file.path().string()) {}

  recording_contents run() {
    check_header();
    read_seals();
    check_metadata();
    check_events();
    check_metrics();
    check_notes();
    check_snapshots();
    check_payloads();
    check_rows();
    return result_;
  }

  intact_prefix find_prefix() {
    check_header();
    keeps_chains_ = true;
    attempt(&integrity_checker::read_seals);
    if (seals_.empty())
      throw data_error(corruption_);
    check_prefix_metadata();
    // Check every table even after a failure, to learn how far each is intact.
    for (auto check :
         {&integrity_checker::check_events, &integrity_checker::check_metrics,
          &integrity_checker::check_notes, &integrity_checker::check_snapshots,
          &integrity_checker::check_payloads, &integrity_checker::check_rows})
      attempt(check);
    if (corruption_.empty())
      return {{}, result_.ended, {}};
    // Fail now if the first page of a table is corrupt, because then not even
    // an empty prefix of the table can be read.
    for (auto table : {"metric", "note", "snapshot", "payload"})
      query{file_, fmt::format("SELECT 1 FROM {} LIMIT 1", table)}.next();
    // The prefix ends at the last transaction that is intact in all tables.
    auto metrics = rows_at_seals(chains_[0], &seal_row::metrics);
    auto notes = rows_at_seals(chains_[1], &seal_row::notes);
    auto snapshots = rows_at_seals(chains_[2], &seal_row::snapshots);
    auto payloads = rows_at_seals(chains_[3], &seal_row::payloads);
    auto intact_seals = std::min({sealed_, metrics.size(), notes.size(),
                                  snapshots.size(), payloads.size()});
    if (intact_seals == 0)
      throw data_error(corruption_);
    return {{seals_[intact_seals - 1].events, metrics[intact_seals - 1],
             notes[intact_seals - 1], snapshots[intact_seals - 1]},
            false,
            corruption_};
  }

private:
  /// Runs a check without throwing `data_error`; keeps the first such error in
  /// `corruption_`.
  void attempt(void (integrity_checker::*check)()) {
    try {
      (this->*check)();
    } catch (const data_error& e) {
      if (corruption_.empty())
        corruption_ = e.what();
    }
  }

  /// Returns the row count of a table at each seal, stopping at the first seal
  /// that does not match.
  std::vector<int64_t> rows_at_seals(const std::vector<int64_t>& chains,
                                     int64_t seal_row::* chain) const {
    std::vector<int64_t> result;
    size_t row_count = 0;
    for (const auto& seal : seals_) {
      auto last = [&] { return row_count == 0 ? 0 : chains[row_count - 1]; };
      while (row_count < chains.size() && last() != seal.*chain)
        ++row_count;
      if (last() != seal.*chain)
        break;
      result.push_back(static_cast<int64_t>(row_count));
    }
    return result;
  }

  void check_rows() {
    const auto& last = seals_.back();
    auto rows
      = result_.metrics + result_.notes + result_.snapshots + result_.payloads;
    if (rows != last.rows)
      fail("found {} metric, note, snapshot and payload rows, expected {}",
           rows, last.rows);
  }

  template <class... Args>
  [[noreturn]] void fail(fmt::format_string<Args...> format, Args&&... args) {
    throw data_error(
      fmt::format("{}: corrupt: {}", path_,
                  fmt::format(format, std::forward<Args>(args)...)));
  }

  void check_header() {
    if (file_.application_id() != recording_application_id)
      fail("the header has application id {:#x}, expected {:#x}",
           static_cast<uint32_t>(file_.application_id()),
           recording_application_id);
    if (file_.header_version() != file_.version())
      fail("the header has schema version {}, but the meta table has {}",
           file_.header_version(), file_.version());
  }

  void read_seals() {
    query rows{file_, "SELECT id, events, chain, metrics, notes, snapshots, "
                      "payloads, rows, walls, facts, chain_of_seals FROM seal "
                      "ORDER BY id"};
    uint64_t before = 0;
    while (rows.next()) {
      typed_columns row{rows, path_, "seal"};
      auto id = row.integer();
      seal_row seal;
      row_digest digest{before};
      for (auto field : {&seal.events, &seal.chain, &seal.metrics, &seal.notes,
                         &seal.snapshots, &seal.payloads, &seal.rows,
                         &seal.walls, &seal.facts}) {
        *field = row.integer();
        digest.add(*field);
      }
      before = digest.result();
      auto good = id == static_cast<int64_t>(seals_.size()) + 1
                  && row.integer() == signed_bits(before);
      if (!good || (!seals_.empty() && seal.events < seals_.back().events))
        fail("seal {}: checksum mismatch", seals_.size() + 1);
      seals_.push_back(seal);
    }
    if (seals_.empty())
      fail("the seal table is empty");
    result_.transactions = static_cast<int64_t>(seals_.size());
  }

  void read_metadata() {
    query rows{file_, "SELECT key, value FROM meta"};
    while (rows.next()) {
      typed_columns row{rows, path_, "meta"};
      auto key = row.text();
      metadata_.meta[key] = row.text();
    }
    query others{file_, "SELECT id, role, name, neighbors FROM node"};
    while (others.next()) {
      typed_columns row{others, path_, "node"};
      auto id = row.node();
      auto role = row.text();
      auto name = row.text();
      metadata_.nodes.push_back({id, role, name, row.text()});
    }
  }

  void check_metadata() {
    read_metadata();
    if (signed_bits(metadata_digest(metadata_)) != seals_.back().facts)
      fail("meta or node table: checksum mismatch");
    result_.ended = metadata_.meta.contains("ended");
  }

  /// Like `check_metadata`, but also accepts metadata that is intact except for
  /// the keys added at the end of the run.
  void check_prefix_metadata() {
    read_metadata();
    auto digest = signed_bits(metadata_digest(metadata_));
    result_.ended
      = digest == seals_.back().facts && metadata_.meta.contains("ended");
    if (result_.ended || digest == seals_.front().facts)
      return;
    for (auto key : {"ended", "events", "chain", "snapshots_left_out"})
      metadata_.meta.erase(key);
    if (signed_bits(metadata_digest(metadata_)) != seals_.front().facts)
      fail("meta or node table: checksum mismatch");
  }

  void check_events() {
    event_reader rows{file_, std::numeric_limits<int64_t>::min()};
    auto seal = seals_.begin();
    uint64_t chain_before = 0;
    uint64_t walls = 0;
    // Checks the seals that end at the current event. There can be several,
    // because a transaction need not contain an event.
    auto close = [&] {
      for (; seal != seals_.end() && seal->events == result_.events; ++seal) {
        if (seal->chain != signed_bits(chain_before))
          fail("event {}: checksum does not match the transaction's seal",
               result_.events);
        if (seal->walls != signed_bits(walls))
          fail(
            "event {}: checksum mismatch in the wall times of its transaction",
            result_.events);
        walls = 0;
        ++sealed_;
      }
    };
    close();
    event_row event;
    while (rows.next(event)) {
      auto expected = result_.events + 1;
      if (event.sequence != expected)
        fail("event {}: row is missing", expected);
      chain_before = chain(event, chain_before);
      if (rows.chain() != signed_bits(chain_before))
        fail("event {}: checksum mismatch", expected);
      if (seal == seals_.end())
        fail("event {}: not part of a sealed transaction", expected);
      walls = row_digest{walls}.add(event.wall).result();
      result_.events = expected;
      close();
    }
    // A seal that was not reached covers events that were removed from the end.
    if (seal != seals_.end())
      fail("event {}: row is missing", result_.events + 1);
  }

  /// Checks the checksum chain of one table.
  /// @param place the table's index in `chains_`
  /// @param numbered whether the ids must be consecutive, starting at 1
  /// @param count incremented for each intact row
  /// @param sealed the checksum of the table's last row, according to the last
  ///   seal
  /// @param read reads a row's columns after the id, and adds them to a digest
  template <class F>
  void check_table(size_t place, const char* table, const char* sql,
                   bool numbered, int64_t& count, int64_t sealed, F read) {
    query rows{file_, sql};
    uint64_t before = 0;
    while (rows.next()) {
      typed_columns row{rows, path_, table};
      auto id = row.integer();
      if (numbered && id != count + 1)
        fail("{} {}: row is missing", table, count + 1);
      row_digest digest{before};
      read(id, row, digest);
      before = digest.result();
      if (row.integer() != signed_bits(before))
        fail("{} {}: checksum mismatch", table, id);
      ++count;
      if (keeps_chains_)
        chains_[place].push_back(signed_bits(before));
    }
    // The chain alone cannot reveal that rows at its end were removed.
    if (signed_bits(before) != sealed)
      fail("{} {}: row is missing", table, count + 1);
  }

  void check_metrics() {
    check_table(0, "metric",
                "SELECT id, sequence, time, node, epoch, step, name, value, "
                "chain FROM metric ORDER BY id",
                /*numbered=*/true, result_.metrics, seals_.back().metrics,
                [](int64_t, typed_columns& row, row_digest& digest) {
                  digest.add(row.integer()).add(row.integer());
                  digest.add(int64_t{row.node()});
                  digest.add(row.integer_or_null()).add(row.integer_or_null());
                  digest.add(row.text()).add(row.real_or_null());
                });
  }

  void check_notes() {
    check_table(1, "note",
                "SELECT id, sequence, time, node, kind, text, chain FROM note "
                "ORDER BY id",
                /*numbered=*/true, result_.notes, seals_.back().notes,
                [&](int64_t id, typed_columns& row, row_digest& digest) {
                  digest.add(row.integer()).add(row.integer());
                  digest.add(int64_t{row.node()});
                  auto kind = row.text();
                  if (kind != "failure" && kind != "note")
                    fail("note {}: unknown kind '{}'", id, kind);
                  digest.add(kind, row.text());
                });
  }

  void check_snapshots() {
    check_table(2, "snapshot",
                "SELECT id, sequence, node, step, epoch, kind, encoding, "
                "bytes, checksum FROM snapshot ORDER BY id",
                /*numbered=*/true, result_.snapshots, seals_.back().snapshots,
                [](int64_t, typed_columns& row, row_digest& digest) {
                  // The four integer columns, then the three text or blob
                  // columns.
                  for (int i = 0; i < 4; ++i)
                    digest.add(row.integer());
                  for (int i = 0; i < 3; ++i)
                    digest.add(row.text());
                });
  }

  void check_payloads() {
    check_table(3, "payload",
                "SELECT sequence, node, bytes, checksum FROM payload ORDER BY "
                "sequence",
                /*numbered=*/false, result_.payloads, seals_.back().payloads,
                [](int64_t sequence, typed_columns& row, row_digest& digest) {
                  digest.add(sequence).add(row.integer());
                  digest.add(row.text());
                });
  }

  recording_file& file_;
  std::string path_;
  recording_metadata metadata_;
  std::vector<seal_row> seals_;
  /// Number of leading seals that match the events.
  size_t sealed_ = 0;
  /// Checksums of the intact metric, note, snapshot and payload rows. Filled
  /// only if `keeps_chains_` is set.
  std::array<std::vector<int64_t>, 4> chains_;
  bool keeps_chains_ = false;
  std::string corruption_;
  recording_contents result_;
};

} // namespace

event_reader::event_reader(recording_file& file, int64_t first)
  : path_(file.path().string()),
    rows_(file, fmt::format("SELECT {}, chain FROM event WHERE sequence >= ? "
                            "ORDER BY sequence",
                            event_columns)) {
  rows_.bind(first);
}

bool event_reader::next(event_row& event) {
  if (!rows_.next())
    return false;
  typed_columns row{rows_, path_, "event"};
  event.sequence = row.integer();
  event.time = row.integer();
  event.wall = row.integer();
  event.kind = row.text();
  event.source = row.node();
  event.destination = row.node();
  event.message = row.integer();
  event.step = row.integer();
  event.version = row.integer();
  event.staleness = row.integer_or_null();
  event.bytes = row.integer();
  event.digest = row.integer();
  event.state = row.integer_or_null();
  event.node_step = row.integer();
  event.loss = row.real_or_null();
  event.norm = row.real_or_null();
  event.cause = row.integer_or_null();
  event.sent = row.integer_or_null();
  chain_ = row.integer();
  return true;
}

recording_contents check_integrity(recording_file& file) {
  return integrity_checker{file}.run();
}

intact_prefix find_intact_prefix(recording_file& file) {
  return integrity_checker{file}.find_prefix();
}

} // namespace caps
