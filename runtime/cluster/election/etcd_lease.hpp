#pragma once

#include "runtime/cluster/election/etcd_client.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>

namespace caps {

/// An etcd lease that a thread keeps alive. etcd deletes the keys attached to
/// the lease when it expires or is revoked, which removes a dead head candidate
/// from the `leader_election`.
class etcd_lease {
public:
  /// @param client must outlive the lease
  /// @throws etcd_error
  etcd_lease(const etcd_client& client, std::chrono::seconds ttl);

  /// Revokes the lease if etcd is available.
  ~etcd_lease();

  int64_t id() const noexcept { return id_; }

  /// Whether the lease cannot have expired yet, according to the local clock.
  /// A head leads only while this holds. Once false, it stays false.
  /// Thread-safe, and never blocks.
  bool valid() const noexcept;

private:
  using clock = std::chrono::steady_clock;

  void keep_alive(const std::stop_token& stop);
  void renew();

  const etcd_client& client_;
  /// The time between renewals, and the margin for clock drift.
  clock::duration interval_;
  /// How long the lease is valid after a request to grant or renew it was sent.
  clock::duration validity_;
  std::atomic<clock::time_point> deadline_;
  mutable std::atomic<bool> expired_{false};
  int64_t id_;
  std::jthread thread_;
};

} // namespace caps
