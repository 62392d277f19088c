// Protects a listener and its log against floods of connections.

#pragma once

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace caps {

/// Limits a set of connections and shares the limit fairly among their sources,
/// so that a flood displaces its own connections first. A source is an IPv4
/// address or an IPv6 /64 prefix.
class connection_quota {
public:
  using address = boost::asio::ip::address;

  /// @pre `capacity > 0`
  explicit connection_quota(size_t capacity) : capacity_(capacity) {}

  /// Adds a connection; older connections have lower IDs. If that exceeds the
  /// capacity, removes and returns the oldest other connection of the source
  /// that had the most.
  std::optional<uint64_t> add(uint64_t id, const address& client);

  /// Removes a connection if it is present.
  void remove(uint64_t id);

private:
  size_t capacity_;
  std::map<uint64_t, address> sources_;
  std::map<address, std::set<uint64_t>> by_source_;
};

/// Logs at most one line per second and reports how many were suppressed. Meant
/// for log messages that untrusted clients can trigger. Not thread-safe.
class rate_limited_log {
public:
  explicit rate_limited_log(std::function<void(const std::string&)> next)
    : next_(std::move(next)) {}

  void write(const std::string& line) {
    auto now = std::chrono::steady_clock::now();
    if (now < again_) {
      ++suppressed_;
      return;
    }
    again_ = now + std::chrono::seconds{1};
    auto more = std::exchange(suppressed_, 0);
    next_(more == 0
            ? line
            : fmt::format("{} ({} earlier messages suppressed)", line, more));
  }

private:
  std::function<void(const std::string&)> next_;
  std::chrono::steady_clock::time_point again_{};
  size_t suppressed_ = 0;
};

} // namespace caps
