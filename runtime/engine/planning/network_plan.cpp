// Builds the simulated network of a scenario from [network], [devices],
// [[host]] and [[site]]. A site is a group of hosts that share one link to all
// others.

#include "runtime/engine/planning/network_plan.hpp"

#include "runtime/engine/planning/network_matrix.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace caps {

namespace {

constexpr size_t unplaced = SIZE_MAX;

/// Builds a `network_description` table by table.
class network_builder {
public:
  network_builder(const scenario& scenario, const source_map& locations)
    : options_(scenario.network), locations_(locations),
      default_link_(
        access_link_of({options_.uplink, options_.downlink}, "network")),
      devices_(locations.locate("devices.file", [&] {
        return scenario.devices.read(scenario.nodes);
      })) {}

  network_description build(int64_t nodes, const network_topology* earlier) && {
    result_.host_of_node.assign(static_cast<size_t>(nodes), unplaced);
    for (size_t i = 0; i < options_.sites.size(); ++i)
      add_site(options_.sites[i], fmt::format("site[{}]", i));
    for (size_t i = 0; i < options_.hosts.size(); ++i)
      add_host(options_.hosts[i], fmt::format("host[{}]", i));
    check_sites_have_hosts();
    add_remaining_hosts();
    apply_devices(devices_.uplink, "uplink", &access_link::up);
    apply_devices(devices_.downlink, "downlink", &access_link::down);
    if (earlier != nullptr)
      keep_host_indices(earlier->description());
    // One path describes all pairs of hosts, unless a matrix replaces it below.
    result_.paths
      = {{unlimited, delay(options_.latency, "network.latency"),
          options_.packet_loss,
          rate(options_.connection_rate, "network.connection_rate")}};
    result_.transport = {
      options_.congestion_control == "bbr" ? congestion_control::bbr
                                           : congestion_control::cubic,
      options_.queueing == "fair", options_.max_window, options_.connections};
    const auto& costs = options_.costs;
    result_.costs = {delay(costs.sync_overhead, "network.sync_overhead"),
                     delay(costs.message_overhead, "network.message_overhead"),
                     rate(costs.rate, "network.host_rate")};
    if (!options_.matrix.empty())
      locations_.locate("network.matrix",
                        [&] { apply_network_matrix(options_, result_); });
    return std::move(result_);
  }

private:
  [[noreturn]] void fail(const std::string& key,
                         const std::string& text) const {
    locations_.refuse(key, text);
  }

  /// Returns the result of `parse`, whose errors are about `key`.
  template <class F>
  auto checked(const std::string& key, F parse) const {
    try {
      return parse();
    } catch (const input_error& e) {
      fail(key, e.what());
    }
  }

  std::chrono::nanoseconds delay(std::chrono::nanoseconds value,
                                 const std::string& key) const {
    return checked(key, [&] { return checked_delay(value); });
  }

  double rate(const std::string& text, const std::string& key) const {
    return checked(key, [&] { return parse_bandwidth(text); });
  }

  access_link access_link_of(const access_options& options,
                             const std::string& table) const {
    auto direction = [&](const std::string& capacity, const char* key) {
      return link_properties{rate(capacity, table + key),
                             delay(options.latency, table + ".latency"),
                             options.packet_loss};
    };
    return {direction(options.uplink, ".uplink"),
            direction(options.downlink, ".downlink")};
  }

  /// Hosts and sites share one namespace, because the matrix can name both.
  void reserve_name(const std::string& name, const std::string& table) {
    if (auto [known, is_new] = names_.emplace(name, table); !is_new)
      fail(table + ".name",
           fmt::format("'{}' is also the name of {} ({}); choose another", name,
                       known->second, locations_.location(known->second)));
  }

  void add_site(const site_options& site, const std::string& table) {
    if (site.name.empty())
      fail(table + ".name", "a site needs a name");
    reserve_name(site.name, table);
    result_.sites.push_back({site.name, access_link_of(site.link, table)});
  }

  void add_host(const host_options& options, const std::string& table) {
    if (options.nodes.empty())
      fail(table + ".nodes", "list the nodes of this host, such as [0]");
    auto& hosts = result_.host_of_node;
    for (auto id : options.nodes) {
      if (static_cast<size_t>(id) >= hosts.size())
        fail(table + ".nodes",
             fmt::format("there is no node {}, nodes are 0 to {}", id,
                         hosts.size() - 1));
      auto& own = hosts[static_cast<size_t>(id)];
      if (own != unplaced)
        fail(table + ".nodes",
             fmt::format("node {} is already listed in host[{}]", id, own));
      own = result_.hosts.size();
    }
    auto name = options.name.empty() ? std::to_string(options.nodes.front())
                                     : options.name;
    reserve_name(name, table);
    result_.hosts.push_back(
      {name, access_link_of(options.link, table), site_of(options, table)});
  }

  std::optional<size_t> site_of(const host_options& options,
                                const std::string& table) const {
    if (options.site.empty())
      return std::nullopt;
    const auto& sites = result_.sites;
    auto site = std::ranges::find(sites, options.site, &network_site::name);
    if (site == sites.end())
      fail(table + ".site",
           fmt::format("unknown site '{}'; add a [[site]] with this name",
                       options.site));
    return site - sites.begin();
  }

  void check_sites_have_hosts() const {
    for (size_t i = 0; i < result_.sites.size(); ++i)
      if (!std::ranges::contains(result_.hosts, std::optional{i},
                                 &network_host::site))
        fail(fmt::format("site[{}]", i),
             fmt::format("no [[host]] has site = \"{}\"; add one or remove "
                         "this site",
                         result_.sites[i].name));
  }

  /// Gives each node without a [[host]] a host of its own, named after its id.
  void add_remaining_hosts() {
    for (size_t id = 0; id < result_.host_of_node.size(); ++id) {
      if (result_.host_of_node[id] != unplaced)
        continue;
      auto name = std::to_string(id);
      if (auto found = names_.find(name); found != names_.end())
        fail(found->second + ".name",
             fmt::format("'{}' is the name of the host of node {}; choose "
                         "another",
                         name, id));
      result_.host_of_node[id] = result_.hosts.size();
      result_.hosts.push_back({name, default_link_});
    }
  }

  /// Gives each node's host the capacity in a column of the device table,
  /// unless a [[host]] sets `key` itself.
  void apply_devices(const std::vector<double>& capacities,
                     const std::string& key,
                     link_properties access_link::* direction) {
    for (size_t id = 0; id < capacities.size(); ++id) {
      auto host = result_.host_of_node[id];
      const auto* listed
        = host < options_.hosts.size() ? &options_.hosts[host] : nullptr;
      if (capacities[id] == 0 || (listed && listed->given.contains(key)))
        continue;
      if (listed && listed->nodes.size() > 1)
        fail(
          fmt::format("host[{}]", host),
          fmt::format("its nodes share one link, but devices.file gives node "
                      "{0} its own {1}; set the {1} of this host",
                      id, key));
      (result_.hosts[host].link.*direction).capacity = capacities[id];
    }
  }

  /// Orders the hosts as in `earlier`, unless nodes have moved between them.
  void keep_host_indices(const network_description& earlier) {
    std::map<size_t, size_t> new_index;
    for (size_t id = 0; id < earlier.host_of_node.size(); ++id) {
      auto host = result_.host_of_node[id];
      if (new_index.emplace(earlier.host_of_node[id], host).first->second
          != host)
        return;
    }
    if (new_index.size() != result_.hosts.size())
      return;
    std::vector<network_host> hosts;
    for (auto [old_index, index] : new_index)
      hosts.push_back(result_.hosts[index]);
    result_.hosts = std::move(hosts);
    result_.host_of_node = earlier.host_of_node;
  }

  const network_options& options_;
  const source_map& locations_;
  access_link default_link_;
  device_columns devices_;
  /// The table that defines each name.
  std::map<std::string, std::string> names_;
  network_description result_;
};

} // namespace

std::shared_ptr<const network_topology>
plan_network(const scenario& scenario, int64_t nodes,
             const source_map& locations, const network_topology* earlier) {
  return std::make_shared<const network_topology>(
    network_builder{scenario, locations}.build(nodes, earlier));
}

} // namespace caps
