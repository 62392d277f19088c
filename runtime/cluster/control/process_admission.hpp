#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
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
    /// Host name by process index; empty for processes that never connect here.
    std::vector<std::string> hosts;
    /// Processes expected to connect at startup.
    std::set<size_t> awaited;
    /// Incarnation number of the local process.
    uint32_t incarnation = 0;
  };

  explicit process_admission(settings all);

  /// Accepts or rejects a `process_request`.
  connection_decision decide(const connection_request& x);

  /// Takes the stream of an admitted process; null if there is none.
  std::unique_ptr<byte_stream> take(size_t process);

  /// Returns the latest known incarnation of a process, or 0.
  uint32_t incarnation_of(size_t process);

  /// Returns the expected processes that have not connected yet.
  std::vector<size_t> missing();

  /// Waits for a new connection, up to the given timeout.
  void wait(std::chrono::milliseconds timeout);

  /// Registers an outgoing connection to an incarnation of `process`. Returns
  /// the stream to use: `stream`, or the incoming one if it wins a simultaneous
  /// connect.
  std::unique_ptr<byte_stream>
  register_outgoing(size_t process, uint32_t incarnation, size_t own,
                    std::unique_ptr<byte_stream> stream);

  /// Passes all pending and future incoming streams to `f`.
  void set_connection_handler(
    std::function<void(size_t process, std::unique_ptr<byte_stream>)> f);

private:
  struct peer_state {
    std::optional<uint32_t> incarnation;
    bool has_connected = false;
    std::unique_ptr<byte_stream> stream;
  };

  void put(size_t process, std::unique_ptr<byte_stream> stream);

  settings settings_;
  std::mutex mutex_;
  std::condition_variable connected_;
  std::vector<peer_state> peers_;
  std::function<void(size_t, std::unique_ptr<byte_stream>)> on_connection_;
};

} // namespace caps
