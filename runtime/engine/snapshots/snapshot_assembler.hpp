#pragma once

#include "actors/observation/run_snapshot.hpp"
#include "messages/node_id.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

// Splits and joins the run snapshots of a multi-process run. A share is the
// portion of a snapshot that one process saves. The head stores every complete
// snapshot, so a run can resume even if the other hosts are lost.

namespace caps {

/// Serializes a share for another process.
std::string serialize_share(const run_snapshot& share);

/// @throws error if `bytes` is not a result of `serialize_share`
run_snapshot deserialize_share(const std::string& bytes);

/// Returns the share from which a node process that hosts `nodes` resumes.
/// References to events are negated, to tell them from the events of the new
/// recording part.
run_snapshot share_to_resume(const run_snapshot& whole,
                             const std::vector<node_id>& nodes);

/// Joins the shares of all processes at the head. Discards snapshots that a
/// view change has made inconsistent. Thread-safe.
class snapshot_assembler {
public:
  /// @param nodes_by_process the nodes of each node process
  /// @param on_complete receives the snapshots in ascending order
  snapshot_assembler(std::vector<std::vector<node_id>> nodes_by_process,
                     std::function<void(run_snapshot)> on_complete);

  /// Adds the share of a process; the head's index follows the last node
  /// process's.
  void add(size_t process, run_snapshot share);

  /// Returns the number of the latest snapshot that is complete or given up.
  int64_t last_ended() const noexcept { return last_ended_; }

private:
  /// Maps a process index to that process's share of one snapshot.
  using share_map = std::map<size_t, run_snapshot>;

  /// Limits the snapshots that wait for the head, whose evaluator may lag.
  /// Beyond the limit, the newest one is discarded.
  static constexpr size_t pending_max = 3;

  bool is_complete(const share_map& shares) const;
  bool is_consistent(const share_map& shares) const;
  run_snapshot assemble(share_map shares);

  std::vector<std::vector<node_id>> nodes_by_process_;
  size_t node_count_ = 0;
  std::function<void(run_snapshot)> on_complete_;
  std::mutex mutex_;
  /// The shares of the incomplete snapshots, keyed by snapshot number.
  std::map<int64_t, share_map> pending_;
  /// The head's observations (its reported metrics and other results) that no
  /// complete snapshot holds yet.
  std::multimap<int64_t, std::string> observed_;
  /// Numbers of the last complete snapshot and of the head's last share.
  int64_t completed_ = 0;
  int64_t head_number_ = 0;
  std::atomic<int64_t> last_ended_ = 0;
};

} // namespace caps
