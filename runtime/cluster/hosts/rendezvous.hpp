#pragma once

#include "runtime/cluster/hosts/control_session.hpp"
#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// A connected host that is waiting for a run.
struct waiting_host {
  std::unique_ptr<control_session> session;
  std::string address;
  uint16_t port = 0;
  size_t threads = 1;
  size_t gpus = 0;
};

/// Loads the identity in `folder`.
/// @throws input_error if it is not the identity of a head
identity load_head_identity(const std::filesystem::path& folder);

/// Enrolls hosts at the head and holds their connections until a run claims
/// them. The listener thread adds hosts, and another thread takes them.
class rendezvous {
public:
  /// @param identity the head's identity directory, used to enroll new hosts
  /// @param hosts the expected hosts
  /// @param term the head's term, or 0; hosts that expect another must wait
  rendezvous(std::filesystem::path identity,
             const std::vector<host_entry>& hosts, int64_t term = 0);

  /// Accepts or rejects a request to enroll, renew a certificate or join a run.
  connection_decision decide(const connection_request& x);

  /// Returns the expected hosts that are not connected.
  std::vector<std::string> missing();

  /// Returns the status text of each expected host.
  std::map<std::string, std::string> states();

  /// Claims a connected host. Later connections with the same name are
  /// rejected.
  waiting_host take(const std::string& name);

  /// Reopens admission for a claimed host that was lost, and returns the host
  /// once it has reconnected.
  std::optional<waiting_host> take_reconnected(const std::string& name);

private:
  connection_decision enroll_host(const connection_request& x) const;
  connection_decision renew_host(const connection_request& x) const;
  connection_decision admit_host(const std::string& name,
                                 const connection_request& x);

  std::filesystem::path identity_;
  int64_t term_;
  std::set<std::string> expected_;
  std::mutex mutex_;
  std::map<std::string, waiting_host> connected_;
};

} // namespace caps
