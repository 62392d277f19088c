// Protects a listener against floods of connections. At the limit, a new
// connection displaces the oldest one of the source that has the most. The
// quotas cover only connections that have not completed their handshake. `add`
// returns the displaced one, which the caller must close.

#include "runtime/cluster/transport/listener_limits.hpp"

#include <boost/asio/ip/network_v6.hpp>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// An IPv6 client can choose any address in its /64, so that is one source.
connection_quota::address source_of(const connection_quota::address& client) {
  if (client.is_v4() || client.to_v6().is_v4_mapped())
    return client;
  return boost::asio::ip::network_v6{client.to_v6(), 64}.network();
}

} // namespace

std::optional<uint64_t> connection_quota::add(uint64_t id,
                                              const address& client) {
  std::optional<uint64_t> evicted;
  if (sources_.size() >= capacity_) {
    // Find the source with the most connections; on a tie, the one with the
    // oldest connection.
    auto largest
      = std::ranges::min_element(by_source_, {}, [](const auto& entry) {
          return std::pair{-std::ssize(entry.second), *entry.second.begin()};
        });
    evicted = *largest->second.begin();
    remove(*evicted);
  }
  auto source = source_of(client);
  sources_[id] = source;
  by_source_[source].insert(id);
  return evicted;
}

void connection_quota::remove(uint64_t id) {
  auto entry = sources_.extract(id);
  if (entry.empty())
    return;
  auto& ids = by_source_.at(entry.mapped());
  ids.erase(id);
  if (ids.empty())
    by_source_.erase(entry.mapped());
}

} // namespace caps
