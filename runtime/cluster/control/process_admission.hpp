#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Builds the connection request that a process sends to a peer's listener. The
/// incarnation number grows with each restart.
nlohmann::json process_request(const std::string& run, uint32_t process,
                               uint32_t incarnation);

/// Admits connections from the processes of a run: once per incarnation, and
/// only from the host that the process was placed on. Thread-safe.
class process_admission {
public:
  struct settings {
    std::string run;
    /// Host name by process index; empty for processes that may not connect.
    std::vector<std::string> hosts;
    /// Processes expected to connect at startup.
    std::set<size_t> awaited;
  };

  explicit process_admission(settings all);

  /// Places a process on a host, the only one that may connect for it from now
  /// on; none if `host` is empty.
  void assign(size_t process, std::string host);

  /// Accepts or rejects a `process_request`.
  connection_decision decide(const connection_request& x);

  /// Takes the stream of an admitted process; null if there is none.
  std::unique_ptr<byte_stream> take(size_t process);

  /// Returns the expected processes that have not connected yet.
  std::vector<size_t> missing();

  /// Waits for a new connection, up to the given timeout.
  void wait(std::chrono::milliseconds timeout);

private:
  struct peer_state {
    std::optional<uint32_t> incarnation;
    bool has_connected = false;
    std::unique_ptr<byte_stream> stream;
  };

  settings settings_;
  std::mutex mutex_;
  std::condition_variable connected_;
  std::vector<peer_state> peers_;
};

} // namespace caps
