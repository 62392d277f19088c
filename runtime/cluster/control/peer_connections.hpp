#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/control/process_admission.hpp"
#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/listener.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

/// Connects a worker process to all other processes of its run, using inherited
/// sockets locally and TLS between hosts. Higher process indices dial lower
/// ones, every process dials the head, and a restarted process dials all
/// others. Peers can resume their sessions for as long as this object exists.
class peer_connections {
public:
  /// Establishes the connections. A restarted process skips the workers that
  /// are down.
  /// @throws error if another peer cannot be reached
  explicit peer_connections(const launch_spec& order);

  /// Takes the streams, by process index; null for this process and for
  /// those that are down.
  std::vector<std::unique_ptr<byte_stream>> take_streams();

  /// Returns the latest known incarnation of a process on another host, or 0.
  uint32_t incarnation_of(size_t process) {
    return admission_ ? admission_->incarnation_of(process) : 0;
  }

  /// Passes future connections from restarted processes to `f`.
  void set_connection_handler(
    std::function<void(size_t process, std::unique_ptr<byte_stream>)> f);

private:
  void connect(const launch_spec& order);
  /// Dials a process.
  std::unique_ptr<byte_stream> call(const launch_spec& order, size_t process);

  std::vector<std::unique_ptr<byte_stream>> streams_;
  std::shared_ptr<const tls_context> tls_;
  std::optional<process_admission> admission_;
  /// Uses `admission_`, so it must be destroyed first.
  std::optional<tls_listener> listener_;
};

} // namespace caps
