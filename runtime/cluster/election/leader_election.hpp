#pragma once

#include "runtime/cluster/election/etcd_lease.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// The winner of an election.
struct elected_leader {
  /// Higher than the term of every earlier leader.
  int64_t term = 0;
  /// The value passed to `proclaim`; empty until then.
  std::string value;
};

/// Elects the head of a run with `--rendezvous`, and stores one value that only
/// this leader can change. The head proclaims its address, which lapses with
/// its term, and commits a `run_commit`, which tells its successor where to
/// resume. Uses these keys in etcd:
///
///     /caps/RUN/leader/LEASE  one per candidate, attached to its lease
///     /caps/RUN/committed     the committed value
///
/// This is etcd's own election protocol, which `etcdctl elect --listen
/// /caps/RUN/leader` can observe: the candidate with the oldest key leads, and
/// the revision that created the key is its term.
///
/// All members that contact etcd throw `etcd_error` if it is unavailable, and
/// can be called again. Only `campaign` is not thread-safe. Destruction
/// resigns.
class leader_election {
public:
  /// Does not contact etcd.
  /// @throws input_error if a certificate or key cannot be loaded
  explicit leader_election(const etcd_url& url);

  // -- observers --------------------------------------------------------------

  /// Returns the current leader, if any.
  std::optional<elected_leader> leader() const;

  /// Returns the last committed value; empty if there is none.
  std::string committed() const;

  // -- candidates -------------------------------------------------------------

  /// Joins the queue of candidates, again if the lease was lost, and returns
  /// whether this candidate is now the leader. Call it until it is.
  bool campaign();

  /// Whether this candidate was elected and its lease is still valid. Becomes
  /// false before the lease expires in etcd. Does not contact etcd.
  bool leading() const noexcept { return elected_ && lease_->valid(); }

  /// @pre `campaign` has returned true
  int64_t term() const noexcept { return term_; }

  /// Publishes a value, such as an address, for the rest of this term.
  /// @pre `campaign` has returned true
  /// @throws etcd_error also if the term has ended
  void proclaim(const std::string& value) const;

  /// Stores `value` in a transaction that is conditional on leadership.
  /// @returns false if this candidate is not, or no longer, the leader
  [[nodiscard]] bool commit(const std::string& value) const;

private:
  /// Returns this candidate's key, encoded for the gateway.
  std::string own_key() const;

  /// Creates this candidate's key unless it exists, and returns its revision.
  int64_t enqueue() const;

  etcd_client client_;
  std::chrono::seconds ttl_;
  /// Name of the election: the prefix of the candidates' keys.
  std::string name_;
  /// Encoded for the gateway.
  std::string committed_key_;
  std::optional<etcd_lease> lease_;
  /// 0 while the candidate is not in the queue.
  int64_t term_ = 0;
  bool elected_ = false;
};

} // namespace caps
