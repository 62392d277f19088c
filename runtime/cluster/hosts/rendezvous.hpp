#pragma once

#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Loads the identity in `folder`.
/// @throws input_error if it is not the identity of a head
identity load_head_identity(const std::filesystem::path& folder);

/// Answers the connection requests at the head: it enrolls hosts, assigns each
/// joining host a process index, and admits only the process that belongs to
/// that host. It is unrelated to the option `--rendezvous`, which elects a
/// head. Thread-safe.
class rendezvous {
public:
  /// @param run the ID that processes must present
  /// @param status returns the reply to status requests
  rendezvous(const hosts_file& hosts, std::string run, process_group& group,
             std::function<nlohmann::json()> status);

  connection_decision decide(const connection_request& request);

  /// Records that the processes are being launched.
  /// @param servers the IDs of the parameter servers
  void mark_started(const placement& placement,
                    const std::set<node_id>& servers);

private:
  /// One process index of the run, and the host that occupies it.
  struct slot {
    /// Empty for the head's own process, and until an unlisted host joins.
    std::string host;
    bool is_unlisted = false;
    bool is_connected = false;
    /// Whether `host` has ever been connected.
    bool has_joined = false;
    /// That of the process that was admitted last; each restart is a new one.
    std::optional<uint32_t> incarnation{};
    /// Known once the run has started.
    std::vector<node_id> nodes{};
    bool has_server = false;
  };

  /// Shared with the host monitors, which may outlive this object.
  struct slot_table {
    std::mutex mutex;
    std::vector<slot> slots;
    bool started = false;

    /// Returns the slot of a host; null if it has none.
    slot* find(const std::string& host);
    /// Also considers the slots that an unlisted host may take.
    slot* find_or_vacant(const std::string& host);
  };

  connection_decision enroll_host(const connection_request& request) const;
  connection_decision renew_host(const connection_request& request) const;
  connection_decision admit_agent(const connection_request& request);
  void connect_agent(const connection_request& request, host_spec host,
                     std::unique_ptr<byte_stream> stream);
  connection_decision admit_process(const connection_request& request);
  connection_decision release_host(const std::string& host);
  connection_decision report_status() const;

  const hosts_file& hosts_;
  std::string run_;
  process_group& group_;
  std::function<nlohmann::json()> status_;
  std::shared_ptr<slot_table> table_ = std::make_shared<slot_table>();
};

} // namespace caps
