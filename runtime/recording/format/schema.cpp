// The SQLite tables of a recording (`run.caps`). The writer creates them from
// these statements, and readers refuse a file whose statements differ.
// schema.hpp documents the columns. In short: an event is one message handled
// by one node; `chain` and `checksum` hash a row together with the previous
// one; and a `seal` row ends each transaction with the last hash of every
// table. The `epoch` columns count the run's unit, which may also be steps or
// rounds.

#include "runtime/recording/format/schema.hpp"

#include <array>

namespace caps {

namespace {

constexpr std::array<recording_table, 8> tables{{
  {"meta", "CREATE TABLE meta(key TEXT PRIMARY KEY, value TEXT NOT NULL) "
           "STRICT, WITHOUT ROWID"},
  {"node", "CREATE TABLE node(id INTEGER PRIMARY KEY, role TEXT NOT NULL, name "
           "TEXT NOT NULL, neighbors TEXT NOT NULL) STRICT"},
  {"event",
   "CREATE TABLE event(sequence INTEGER PRIMARY KEY, time INTEGER NOT NULL, "
   "wall INTEGER NOT NULL, kind TEXT NOT NULL, source INTEGER NOT NULL, "
   "destination INTEGER NOT NULL, message INTEGER NOT NULL, step INTEGER NOT "
   "NULL, version INTEGER NOT NULL, staleness INTEGER, bytes INTEGER NOT NULL, "
   "digest INTEGER NOT NULL, state INTEGER, node_step INTEGER NOT NULL, loss "
   "REAL, norm REAL, cause INTEGER, sent INTEGER, chain INTEGER NOT NULL) "
   "STRICT"},
  {"metric",
   "CREATE TABLE metric(id INTEGER PRIMARY KEY, sequence INTEGER NOT NULL, "
   "time INTEGER NOT NULL, node INTEGER NOT NULL, epoch INTEGER, step INTEGER, "
   "name TEXT NOT NULL, value REAL, chain INTEGER NOT NULL) STRICT"},
  {"note",
   "CREATE TABLE note(id INTEGER PRIMARY KEY, sequence INTEGER NOT NULL, time "
   "INTEGER NOT NULL, node INTEGER NOT NULL, kind TEXT NOT NULL, text TEXT NOT "
   "NULL, chain INTEGER NOT NULL) STRICT"},
  {"snapshot",
   "CREATE TABLE snapshot(id INTEGER PRIMARY KEY, sequence INTEGER NOT NULL, "
   "node INTEGER NOT NULL, step INTEGER NOT NULL, epoch INTEGER NOT NULL, kind "
   "TEXT NOT NULL, encoding TEXT NOT NULL, bytes BLOB NOT NULL, checksum "
   "INTEGER NOT NULL) STRICT"},
  {"payload",
   "CREATE TABLE payload(sequence INTEGER PRIMARY KEY, node INTEGER NOT NULL, "
   "bytes BLOB NOT NULL, checksum INTEGER NOT NULL) STRICT"},
  {"seal",
   "CREATE TABLE seal(id INTEGER PRIMARY KEY, events INTEGER NOT NULL, chain "
   "INTEGER NOT NULL, metrics INTEGER NOT NULL, notes INTEGER NOT NULL, "
   "snapshots INTEGER NOT NULL, payloads INTEGER NOT NULL, rows INTEGER NOT "
   "NULL, walls INTEGER NOT NULL, facts INTEGER NOT NULL, chain_of_seals "
   "INTEGER NOT NULL) STRICT"},
}};

} // namespace

std::span<const recording_table> recording_tables() {
  return tables;
}

} // namespace caps
