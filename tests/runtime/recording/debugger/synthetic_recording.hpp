#pragma once

#include "runtime/recording/debugger/recorded_event.hpp"
#include "tests/support/files.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caps::test {

/// A recording that a test builds row by row, in a temporary directory.
class synthetic_recording {
public:
  /// Three peers in a ring.
  synthetic_recording();

  synthetic_recording(const synthetic_recording&) = delete;
  synthetic_recording& operator=(const synthetic_recording&) = delete;

  const std::filesystem::path& file() const noexcept { return file_; }
  std::filesystem::path operator/(const std::string& name) const {
    return folder_ / name;
  }

  void meta(const std::string& key, const std::string& value);
  void event(const event_row& entry);
  void metric(int64_t sequence, int64_t time, int64_t node, int64_t epoch,
              const std::string& name, std::optional<double> value);
  /// Adds a float32 snapshot of parameters or buffers.
  void snapshot(int64_t sequence, int64_t node, int64_t step,
                const std::string& kind, const std::vector<float>& values,
                int64_t epoch = 0);
  /// Executes arbitrary SQL, for example to corrupt the recording.
  void execute(const std::string& sql);

  /// Commits all pending rows as one transaction.
  void commit();

private:
  temporary_folder folder_;
  std::filesystem::path file_;
  SQLite::Database database_;
  std::optional<SQLite::Statement> put_event_;
  int64_t snapshot_chain_ = 0;
};

/// Writes a run of three peers in a ring, with `steps` steps of 10 ms. In each
/// step, a node computes a gradient ("gradient_ready", which also updates it)
/// and sends "parameters" to both neighbors, which handle them on arrival 2 ms
/// later. Nodes 0 to 2 start at events 1 to 3, and each step has nine events.
/// An epoch has two steps; at its last event, every node reports "test_loss" =
/// 1/epoch.
///
/// Event 4 + 9k + i is gradient k of node i. Event 7 + 9k + j is message j of
/// step k, in the order 0->1, 0->2, 1->0, 1->2, 2->0, 2->1. Staleness is k mod
/// 3, and the loss is 1/(k + 1).
///
/// The weights have two layers, "a" with 3 elements and "b" with 2. Node i has
/// snapshots at the start (all 0) and at the end (all i + 1).
void make_ring(synthetic_recording& to, int64_t steps);

} // namespace caps::test
