// Reads the hosts file of a cluster run (`--hosts`), and assigns the run's
// nodes to its hosts.

#include "runtime/cluster/hosts/hosts_file.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace caps {

namespace {

[[noreturn]] void fail_at(const toml::node& value,
                          const std::string& description) {
  throw input_error(
    fmt::format("{}: {}", location_of(value.source()), description));
}

std::string text_of(const toml::node& value, const char* key) {
  if (auto text = value.value_exact<std::string>())
    return *text;
  fail_at(value,
          fmt::format("{}: expected a string, found {}", key, found(value)));
}

int64_t number_of(const toml::node& value, const char* key, int64_t least,
                  int64_t most) {
  auto result = value.value_exact<int64_t>();
  if (!result || *result < least || *result > most)
    fail_at(value,
            fmt::format("{}: expected an integer from {} to {}, found {}", key,
                        least, most, found(value)));
  return *result;
}

void read_nodes(const toml::node& value, host_entry& result) {
  constexpr int64_t nodes_max = 1'000'000;
  auto list = value.as_array();
  if (list == nullptr) {
    result.count
      = static_cast<node_id>(number_of(value, "nodes", 0, nodes_max));
    return;
  }
  for (const auto& id : *list)
    result.nodes.push_back(
      static_cast<node_id>(number_of(id, "nodes", 0, nodes_max)));
  result.count = static_cast<node_id>(result.nodes.size());
}

/// Reads the keys of a TOML table and rejects unknown keys.
class known_keys {
public:
  explicit known_keys(const toml::table& source) : table_(source) {}

  const toml::node* take(const char* key) {
    known_keys_.insert(key);
    return table_.get(key);
  }

  void finish() const {
    for (const auto& [key, value] : table_)
      if (!known_keys_.contains(std::string{key.str()}))
        fail_at(value, fmt::format("unknown key '{}'; valid keys: {}",
                                   key.str(), fmt::join(known_keys_, ", ")));
  }

private:
  const toml::table& table_;
  std::set<std::string> known_keys_;
};

/// Reads the keys that the head and each [[host]] have in common.
void read_resources(known_keys& in, host_entry& result) {
  if (auto nodes = in.take("nodes"))
    read_nodes(*nodes, result);
  if (auto threads = in.take("threads"))
    result.threads
      = static_cast<size_t>(number_of(*threads, "threads", 1, 1024));
  if (auto gpus = in.take("gpus"))
    result.gpus = static_cast<size_t>(number_of(*gpus, "gpus", 0, 1024));
}

host_entry read_host(const toml::table& host_table) {
  known_keys in{host_table};
  host_entry result;
  result.place = location_of(host_table.source());
  auto name = in.take("name");
  if (name == nullptr)
    fail_at(host_table, "[[host]] requires a name");
  result.name = text_of(*name, "name");
  try {
    check_host_name(result.name);
  } catch (const input_error& e) {
    fail_at(*name, e.what());
  }
  auto address = in.take("address");
  if (address != nullptr)
    result.address = text_of(*address, "address");
  if ((result.address.empty() ? result.name : result.address).starts_with('-'))
    fail_at(address != nullptr ? *address : *name,
            "ssh would take an address that starts with '-' for an option");
  read_resources(in, result);
  in.finish();
  return result;
}

std::vector<std::string> words_of(const toml::node& value, const char* key) {
  auto list = value.as_array();
  std::vector<std::string> result;
  if (list != nullptr)
    for (const auto& word : *list)
      result.push_back(text_of(word, key));
  if (result.empty())
    fail_at(value,
            fmt::format("{}: expected a nonempty array of strings", key));
  return result;
}

void read_ssh(const toml::node& value, hosts_file& result) {
  auto table = value.as_table();
  if (table == nullptr)
    fail_at(value, "ssh: expected a table");
  if (!result.launches_over_ssh)
    fail_at(value, "ssh: requires launch = \"ssh\"");
  known_keys in{*table};
  if (auto command = in.take("command"))
    result.ssh = words_of(*command, "command");
  if (auto program = in.take("program"))
    result.program = text_of(*program, "program");
  if (auto identity = in.take("identity"))
    result.remote_identity = text_of(*identity, "identity");
  in.finish();
}

void read_hosts(const toml::node& value, hosts_file& result) {
  auto list = value.as_array();
  if (list == nullptr || !list->is_homogeneous<toml::table>())
    fail_at(value, "host: expected [[host]] tables");
  std::set<std::string> names;
  for (const auto& host : *list) {
    result.hosts.push_back(read_host(*host.as_table()));
    if (!names.insert(result.hosts.back().name).second)
      fail_at(host,
              fmt::format("duplicate host '{}'", result.hosts.back().name));
  }
}

/// Reads `max_hosts` and `min_hosts`. If no host is listed, `min_hosts`
/// defaults to `max_hosts`. If the run may start without some hosts,
/// `late_hosts_key` locates the key that allows this. The run then requires
/// elastic membership.
void read_host_counts(known_keys& keys, hosts_file& result) {
  constexpr int64_t hosts_max = 100'000;
  auto listed = static_cast<int64_t>(result.hosts.size());
  auto most = listed;
  if (auto value = keys.take("max_hosts")) {
    most
      = number_of(*value, "max_hosts", std::max<int64_t>(1, listed), hosts_max);
    result.unlisted = static_cast<size_t>(most - listed);
    if (listed == 0)
      result.min_hosts = result.unlisted;
    else if (most > listed)
      result.late_hosts_key = location_of(value->source()) + ": max_hosts";
  }
  if (auto value = keys.take("min_hosts"); value != nullptr && most > 0) {
    auto least = number_of(*value, "min_hosts", 1, most);
    result.min_hosts = static_cast<size_t>(least);
    result.late_hosts_key
      = least < most ? location_of(value->source()) + ": min_hosts" : "";
  }
}

/// Returns the host index of each node that is assigned by ID.
std::vector<std::optional<uint32_t>>
pinned_nodes(const std::vector<host_entry>& hosts, node_id nodes) {
  std::vector<std::optional<uint32_t>> result(static_cast<size_t>(nodes));
  for (uint32_t i = 0; i < hosts.size(); ++i)
    for (auto id : hosts[i].nodes) {
      if (id >= nodes)
        throw input_error(
          fmt::format("{}: node {} does not exist; the scenario has {} nodes",
                      hosts[i].place, id, nodes));
      auto& owner = result[static_cast<size_t>(id)];
      if (owner)
        throw input_error(fmt::format("{}: node {} is already assigned at {}",
                                      hosts[i].place, id, hosts[*owner].place));
      owner = i;
    }
  return result;
}

bool has_gpu(const host_entry& entry) {
  return entry.gpus.value_or(0) > 0;
}

/// Returns how many of the unassigned nodes each host gets.
std::vector<node_id> host_capacities(const std::vector<host_entry>& hosts,
                                     node_id nodes, node_id rest) {
  std::vector<node_id> result(hosts.size());
  std::vector<size_t> open;
  for (size_t i = 0; i < hosts.size(); ++i) {
    if (!hosts[i].count)
      open.push_back(i);
    else if (hosts[i].nodes.empty())
      result[i] = *hosts[i].count;
    rest -= result[i];
  }
  if (rest < 0 || (rest > 0 && open.empty()))
    throw input_error(
      fmt::format("the hosts file places {} nodes, but the scenario has {}",
                  nodes - rest, nodes));
  // Hosts without a count share the rest evenly. If some of them have GPUs,
  // only those share it. Each of the others gets one node, as long as one
  // remains for every GPU host.
  auto with_gpu
    = std::ranges::count_if(open, [&](size_t i) { return has_gpu(hosts[i]); });
  if (with_gpu > 0)
    std::erase_if(open, [&](size_t i) {
      if (has_gpu(hosts[i]))
        return false;
      result[i] = rest > with_gpu ? 1 : 0;
      rest -= result[i];
      return true;
    });
  auto count = static_cast<node_id>(open.size());
  for (node_id i = 0; i < count; ++i)
    result[open[static_cast<size_t>(i)]]
      = rest / count + (i < rest % count ? 1 : 0);
  return result;
}

/// Returns the first index that satisfies `wanted`, starting at `begin` and
/// wrapping around at `count`.
template <class Wanted>
std::optional<size_t> find_round_robin(size_t begin, size_t count,
                                       Wanted wanted) {
  for (size_t i = 0; i < count; ++i)
    if (wanted((begin + i) % count))
      return (begin + i) % count;
  return std::nullopt;
}

/// Moves parameter servers off the hosts that have not joined yet, because a
/// run cannot start without its servers. Swaps each with a training node on a
/// connected host, unless either host lists its nodes by ID.
void move_servers_off_late_hosts(const std::vector<host_entry>& hosts,
                                 const std::set<node_id>& servers,
                                 std::vector<uint32_t>& host_of_node) {
  auto host_of = [&](node_id id) -> const host_entry& {
    return hosts[host_of_node[static_cast<size_t>(id)]];
  };
  auto nodes = static_cast<node_id>(host_of_node.size());
  for (auto server : servers)
    for (node_id id = 0; id < nodes && host_of(server).is_late; ++id)
      if (!servers.contains(id) && !host_of(id).is_late
          && host_of(id).nodes.empty() && host_of(server).nodes.empty())
        std::swap(host_of_node[static_cast<size_t>(id)],
                  host_of_node[static_cast<size_t>(server)]);
}

std::string description_of(const host_entry& entry) {
  return entry.name.empty() ? "the head; set nodes = 0 to place none there"
                            : "host " + entry.name;
}

} // namespace

hosts_file read_hosts_file(const std::filesystem::path& file) {
  auto content = parse_toml(read_toml_text(file, "hosts"), file.string());
  hosts_file result;
  known_keys keys{content};
  auto address = keys.take("listen");
  if (address == nullptr)
    throw input_error(file.string()
                      + ": listen is missing; set it to an address of this "
                        "host that the other hosts can reach");
  result.listen
    = parse_endpoint(text_of(*address, "listen"),
                     location_of(address->source()) + ": listen", head_port);
  result.identity = file.parent_path() / "cluster";
  if (auto value = keys.take("identity"))
    result.identity = file.parent_path() / text_of(*value, "identity");
  if (auto value = keys.take("join_timeout")) {
    auto text = text_of(*value, "join_timeout");
    try {
      result.join_timeout = parse_duration(text);
    } catch (const input_error& e) {
      fail_at(*value, e.what());
    }
  }
  result.head->place = file.string();
  read_resources(keys, *result.head);
  if (result.head->count == 0)
    result.head.reset();
  if (auto value = keys.take("launch")) {
    if (text_of(*value, "launch") != "ssh")
      fail_at(*value,
              fmt::format("launch: expected \"ssh\", found {}", found(*value)));
    result.launches_over_ssh = true;
  }
  if (auto value = keys.take("ssh"))
    read_ssh(*value, result);
  if (auto value = keys.take("host"))
    read_hosts(*value, result);
  read_host_counts(keys, result);
  keys.finish();
  if (result.hosts.size() + result.unlisted == 0)
    throw input_error(file.string()
                      + ": expected at least one [[host]], or max_hosts");
  return result;
}

std::vector<host_entry> hosts_file::all() const {
  auto result = hosts;
  if (head)
    result.insert(result.begin(), *head);
  host_entry vacant;
  vacant.is_unlisted = true;
  result.insert(result.end(), unlisted, vacant);
  return result;
}

placement place_nodes(const std::vector<host_entry>& hosts, node_id nodes,
                      const std::set<node_id>& servers) {
  auto owner = pinned_nodes(hosts, nodes);
  auto free_slots
    = host_capacities(hosts, nodes,
                      static_cast<node_id>(std::ranges::count_if(
                        owner, [](const auto& x) { return !x.has_value(); })));
  // Assign round-robin, as with `--processes`, so that consecutive IDs are on
  // different hosts. Prefer GPU hosts for training nodes and other hosts for
  // servers.
  std::vector<uint32_t> result;
  size_t next = 0;
  for (node_id id = 0; id < nodes; ++id) {
    auto& assigned = owner[static_cast<size_t>(id)];
    if (!assigned) {
      auto wants_gpu = !servers.contains(id);
      auto is_preferred = [&](size_t i) {
        return free_slots[i] > 0 && has_gpu(hosts[i]) == wants_gpu;
      };
      auto has_room = [&](size_t i) { return free_slots[i] > 0; };
      auto i = find_round_robin(next, hosts.size(), is_preferred);
      if (!i)
        i = find_round_robin(next, hosts.size(), has_room);
      assigned = static_cast<uint32_t>(*i);
      --free_slots[*i];
      next = *i + 1;
    }
    result.push_back(*assigned);
  }
  move_servers_off_late_hosts(hosts, servers, result);
  placement placement{std::move(result), hosts.size()};
  for (size_t i = 0; i < hosts.size(); ++i)
    if (placement.nodes_of(i).empty() && hosts[i].is_unlisted)
      throw input_error(
        fmt::format("max_hosts: {} nodes are too few for {} hosts, counting "
                    "the head if it runs nodes; lower max_hosts or add nodes",
                    nodes, hosts.size()));
    else if (placement.nodes_of(i).empty())
      throw input_error(fmt::format("{}: no node is left for {}",
                                    hosts[i].place, description_of(hosts[i])));
  return placement;
}

} // namespace caps
