#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace caps::test {

/// A private test network: bridged namespaces with the addresses 10.77.0.1,
/// 10.77.0.2, and so on. The destructor removes it.
class network {
public:
  /// Returns whether this process can create such a network.
  static bool allowed();

  explicit network(size_t hosts);
  ~network();

  network(const network&) = delete;
  network& operator=(const network&) = delete;

  static std::string address(size_t host);

  /// Returns the prefix that runs a command on `host`.
  std::vector<std::string> on(size_t host) const;

  /// Limits a host's egress rate, in `tc` syntax ("100mbit").
  void limit(size_t host, const std::string& rate) const;

  /// Returns the bytes sent by a host, including headers.
  uint64_t sent(size_t host) const;

  /// Disconnects and reconnects a host. Packets in between are dropped
  /// silently.
  void cut(size_t host) const;
  void restore(size_t host) const;

  /// Resets all TCP connections of a host. Returns false if there were none, or
  /// if the kernel lacks CONFIG_INET_DIAG_DESTROY.
  bool reset_connections(size_t host) const;

  /// Returns the number of established TCP connections from `host` to `peer`.
  size_t connections(size_t host, size_t peer) const;

private:
  std::string name(const std::string& description) const;

  size_t hosts_;
};

} // namespace caps::test
