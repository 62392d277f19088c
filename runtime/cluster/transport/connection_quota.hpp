#pragma once

#include <boost/asio/ip/address.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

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

} // namespace caps
