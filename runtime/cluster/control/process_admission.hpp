#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Builds the connection request that a process sends to the listener of the
/// head or of another node process. The incarnation number grows with each
/// restart.
nlohmann::json process_request(const std::string& run, uint32_t process,
                               uint32_t incarnation);

/// Admits the connections of a run's node processes to the head: once per
/// incarnation, and only from the host that the process was placed on.
/// Thread-safe.
class process_admission {
public:
  using receiver
    = std::function<void(size_t process, std::unique_ptr<byte_stream>)>;

  /// @param run the ID that requests must name
  /// @param on_admitted receives the streams
  process_admission(std::string run, size_t processes, receiver on_admitted);

  /// Places a process on a host, the only one that may connect for it from now
  /// on; none if `host` is empty.
  void assign(size_t process, std::string host);

  /// Accepts or rejects a `process_request`.
  connection_decision decide(const connection_request& request);

private:
  struct peer_state {
    std::string host;
    std::optional<uint32_t> incarnation;
  };

  std::string run_;
  receiver on_admitted_;
  std::mutex mutex_;
  std::vector<peer_state> peers_;
};

} // namespace caps
