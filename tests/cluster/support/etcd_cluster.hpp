#pragma once

#include "runtime/cluster/election/etcd_client.hpp"
#include "tests/support/files.hpp"
#include "tests/support/process.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caps::test {

/// Calls `f` until etcd serves it, and returns its result.
template <class F>
auto retry_etcd(F f) {
  auto deadline = std::chrono::steady_clock::now() + default_timeout;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{50})) {
    try {
      return f();
    } catch (const etcd_error&) {
      if (std::chrono::steady_clock::now() > deadline)
        throw;
    }
  }
}

/// Three etcd members on a loopback address, which require TLS and a client
/// certificate. Destruction kills them.
class etcd_cluster {
public:
  /// Returns once every member serves requests.
  /// @throws error if the cluster does not start
  etcd_cluster();

  /// Returns the URL of a run, with valid credentials.
  /// @param ttl the time to live of leases, in seconds
  /// @param members the members that the URL lists
  std::string url(const std::string& run, int ttl,
                  const std::vector<size_t>& members = {0, 1, 2}) const;

  /// Revokes the lease of a term's leader, instead of waiting for it to expire.
  void expire_lease(const std::string& run, int64_t term) const;

  process& member(size_t i) { return *members_.at(i); }

private:
  void create_certificates(const std::string& address) const;

  temporary_folder folder_;
  std::vector<endpoint> clients_;
  std::vector<std::unique_ptr<process>> members_;
};

} // namespace caps::test
