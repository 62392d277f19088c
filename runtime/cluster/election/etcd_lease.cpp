// An etcd lease that a thread keeps alive. etcd deletes the keys attached to
// the lease when it expires or is revoked, which removes a dead head candidate
// from the `leader_election`. Once `valid` is false, it stays false: the
// candidate no longer leads, and needs a new lease to campaign again.

#include "runtime/cluster/election/etcd_lease.hpp"

#include <condition_variable>
#include <mutex>

namespace caps {

namespace {

constexpr int renewals_per_ttl = 8;

} // namespace

etcd_lease::etcd_lease(const etcd_client& client, std::chrono::seconds ttl)
  : client_(client), interval_(clock::duration{ttl} / renewals_per_ttl),
    validity_(ttl - interval_), deadline_(clock::now() + validity_),
    id_(etcd_integer(client.call("lease/grant", {{"TTL", ttl.count()}}), "ID")),
    thread_([this](const std::stop_token& stop) { keep_alive(stop); }) {}

etcd_lease::~etcd_lease() {
  thread_.request_stop();
  try {
    client_.call("lease/revoke", {{"ID", std::to_string(id_)}});
  } catch (const etcd_error&) {
    // The lease expires instead.
  }
}

bool etcd_lease::valid() const noexcept {
  if (clock::now() >= deadline_.load())
    expired_ = true;
  return !expired_;
}

void etcd_lease::keep_alive(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock{mutex};
  std::condition_variable_any timer;
  auto stopped = [&] { return stop.stop_requested(); };
  while (!timer.wait_for(lock, stop, interval_, stopped) && valid()) {
    try {
      renew();
    } catch (const std::exception&) {
      // Retry until the deadline.
    }
  }
}

void etcd_lease::renew() {
  // Count from before the request, so that the local deadline precedes etcd's.
  auto sent = clock::now();
  auto reply = client_.call("lease/keepalive", {{"ID", std::to_string(id_)}});
  if (etcd_integer(reply.at("result"), "TTL") <= 0) {
    expired_ = true;
    return;
  }
  // Renewals bypass Raft, so a member that has lost its quorum may still
  // confirm one. A linearizable read of any key proves that it has not.
  client_.call("kv/range", {{"key", etcd_encode("/caps")}});
  deadline_ = sent + validity_;
}

} // namespace caps
