// The hosts, links and routes of a simulated network. A site is a group of
// hosts that share a link to all others. A place is a row and column of the
// scenario's matrix file; without one, all hosts are in one place.

#include "actors/network/network_topology.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/checksums.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

namespace caps {

namespace {

uint64_t digest_of(const network_description& network,
                   const std::vector<link_properties>& links) {
  std::vector<uint64_t> words{
    checksum(std::as_bytes(std::span{links})),
    static_cast<uint64_t>(network.transport.algorithm),
    static_cast<uint64_t>(network.transport.is_fair_queueing),
    static_cast<uint64_t>(network.transport.max_window),
    static_cast<uint64_t>(network.transport.connections),
    checksum(std::as_bytes(std::span{&network.costs, 1}))};
  for (const auto& host : network.hosts)
    words.insert(words.end(), {host.site.value_or(SIZE_MAX), host.place});
  words.insert(words.end(), network.host_of_node.begin(),
               network.host_of_node.end());
  return checksum(std::as_bytes(std::span{words}));
}

} // namespace

std::chrono::nanoseconds host_costs::time_of(uint64_t bytes) const {
  return per_message + bounded_duration(static_cast<double>(bytes) / rate);
}

network_topology::network_topology(network_description description)
  : description_(std::move(description)),
    nodes_of_host_(description_.hosts.size()) {
  // Link ids follow this order: uplink and downlink of each host, the same for
  // each site, and then the paths between places.
  for (const auto& host : description_.hosts)
    links_.insert(links_.end(), {host.link.up, host.link.down});
  for (const auto& site : description_.sites)
    links_.insert(links_.end(), {site.link.up, site.link.down});
  links_.insert(links_.end(), description_.paths.begin(),
                description_.paths.end());
  for (auto host : description_.host_of_node)
    ++nodes_of_host_[host];
  is_ideal_ = description_.costs == host_costs{}
              && std::ranges::all_of(links_, [](const link_properties& link) {
                   return link == link_properties{};
                 });
  digest_ = digest_of(description_, links_);
}

link_id network_topology::first_site_link() const noexcept {
  return 2 * description_.hosts.size();
}

link_id network_topology::first_path() const noexcept {
  return first_site_link() + 2 * description_.sites.size();
}

std::string network_topology::link_name(link_id link) const {
  auto direction = link % 2 == 0 ? "uplink" : "downlink";
  if (link < first_site_link())
    return fmt::format("{} of host {}", direction,
                       description_.hosts[link / 2].name);
  if (link < first_path())
    return fmt::format("{} of site {}", direction,
                       description_.sites[(link - first_site_link()) / 2].name);
  const auto& places = description_.places;
  auto index = link - first_path();
  return fmt::format("link from {} to {}", places[index / places.size()],
                     places[index % places.size()]);
}

network_route network_topology::route(size_t from_host, size_t to_host) const {
  network_route result;
  if (from_host == to_host)
    return result;
  auto cross = [&](link_id id) {
    const auto& link = links_[id];
    auto& total = result.total;
    // Flows compete only for limited links, so a route lists only those.
    if (link.capacity != unlimited)
      result.links.push_back(id);
    total.capacity = std::min(total.capacity, link.capacity);
    total.connection_rate
      = std::min(total.connection_rate, link.connection_rate);
    total.latency += link.latency;
    total.packet_loss += (1 - total.packet_loss) * link.packet_loss;
  };
  const auto& from = description_.hosts[from_host];
  const auto& to = description_.hosts[to_host];
  cross(2 * from_host);
  if (from.site && from.site != to.site)
    cross(first_site_link() + 2 * *from.site);
  cross(first_path() + from.place * description_.places.size() + to.place);
  if (to.site && from.site != to.site)
    cross(first_site_link() + 2 * *to.site + 1);
  cross(2 * to_host + 1);
  return result;
}

} // namespace caps
