#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Queues the requests of hosts to leave a run. The listener thread adds them,
/// and another thread consumes them.
class leave_requests {
public:
  /// Accepts or rejects a host's request to leave.
  /// @param all the run's hosts, by process index
  /// @param is_elastic whether the run can continue without a host
  connection_decision decide(const std::string& host,
                             const std::vector<host_entry>& all,
                             bool is_elastic);

  /// Removes a pending request and returns the host's process index.
  std::optional<size_t> next();

private:
  std::mutex mutex_;
  std::vector<size_t> processes_;
};

} // namespace caps
