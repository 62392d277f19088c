// Coordinates a run on several hosts, with this process as the head. It listens
// for the hosts, starts them over SSH if asked to, waits until enough have
// joined, and places the nodes on them. An unlisted entry of the hosts file may
// be taken by any enrolled host. A late host is one that the run starts
// without.

#include "runtime/cluster/hosts/cluster_head.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/hosts/rendezvous.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

/// Time for further hosts to join once `min_hosts` are connected. Agents dial
/// once per second.
constexpr auto last_call = 2s;

/// Time for the ssh commands to exit after the run.
constexpr auto ssh_exit_timeout = 5s;

/// Replaces a wildcard address with the name of this host.
std::string reachable_name(const std::string& address) {
  auto is_wildcard = address == "0.0.0.0" || address == "::";
  return is_wildcard ? canonical_host_name(local_host_name()) : address;
}

std::set<node_id> servers_of(const run_plan& plan) {
  std::set<node_id> result;
  for (const auto& entry : plan.training.servers)
    result.insert(entry.server);
  return result;
}

/// Returns the name of each process for messages.
std::vector<std::string> process_names(const std::vector<host_entry>& all) {
  std::vector<std::string> result;
  for (const auto& entry : all)
    result.push_back(entry.is_unlisted
                       ? fmt::format("process {}", result.size())
                     : entry.name.empty() ? "the node process on the head"
                                          : "host " + entry.name);
  return result;
}

/// Returns the command that starts `caps_runtime join` on a host. It expects an
/// enrollment token on standard input.
std::vector<std::string> ssh_command(const hosts_file& hosts,
                                     const host_entry& host) {
  auto result = hosts.ssh;
  result.push_back(host.address.empty() ? host.name : host.address);
  auto remote_command
    = fmt::format("{} join {} --trust --once --token-file - --keep-identity",
                  shell_quote(hosts.program), shell_quote(hosts.listen.text()));
  if (host.threads > 0)
    remote_command += fmt::format(" --threads {}", host.threads);
  if (!hosts.remote_identity.empty())
    remote_command += " --identity " + shell_quote(hosts.remote_identity);
  result.push_back(remote_command);
  return result;
}

/// The `join` agents that the head starts over SSH.
class ssh_agents {
public:
  explicit ssh_agents(const hosts_file& hosts) : hosts_(hosts) {}

  /// Agents started with `--once` exit on their own.
  ~ssh_agents() {
    for (auto& command : commands_)
      command.wait(ssh_exit_timeout);
  }

  void start() {
    for (const auto& host : hosts_.hosts) {
      // Pass the token on standard input, since other users can read a command
      // line.
      subprocess_options options;
      options.input
        = create_host_token(hosts_.identity, host.name).text() + "\n";
      commands_.emplace_back(ssh_command(hosts_, host), options);
    }
  }

  /// @throws error if the command of a missing host has exited
  void check(const std::vector<std::string>& missing) {
    for (size_t i = 0; i < commands_.size(); ++i) {
      const auto& entry = hosts_.hosts[i];
      if (commands_[i].ended() && std::ranges::contains(missing, entry.name))
        throw error(
          fmt::format(
            "host {} did not join: its launch command exited ({} {} ...)",
            entry.name, fmt::join(hosts_.ssh, " "),
            entry.address.empty() ? entry.name : entry.address),
          exit_code::lost);
    }
  }

private:
  const hosts_file& hosts_;
  std::vector<subprocess> commands_;
};

/// Listens for hosts and waits until enough of them are connected.
class cluster_launcher {
public:
  cluster_launcher(const run_plan& plan, const run_settings& settings,
                   const hosts_file& hosts,
                   const std::filesystem::path& scenario_file,
                   memory_meter& memory, std::function<nlohmann::json()> status)
    : plan_(plan), hosts_(hosts), identity_(load_head_identity(hosts.identity)),
      head_socket_(listen_on(hosts.listen)),
      head_port_(port_of(head_socket_.get())),
      node_process_socket_(hosts.head ? listen_on({hosts.listen.host, 0}) : -1),
      group_(
        plan, settings,
        {process_names(all_), scenario_file,
         network_spec{run_, hosts.identity.string(), node_process_socket_.get(),
                      identity_.subject.name, "", head_port_},
         nullptr, &memory}),
      rendezvous_(hosts, run_, group_, std::move(status)),
      listener_({head_socket_.release(),
                 std::make_shared<tls_context>(identity_),
                 std::bind_front(&rendezvous::decide, &rendezvous_),
                 std::bind_front(&process_group::warn, &group_)}) {
    if (auto& own = hosts.head)
      group_.add_local_host(1,
                            {own->threads > 0 ? own->threads : settings.threads,
                             static_cast<size_t>(count_gpus()), gpu_set_id()});
  }

  process_group& group() noexcept { return group_; }

  /// Waits for the hosts and places the nodes on them.
  placement gather() {
    print_diagnostic("head listening on {}\n",
                     endpoint{hosts_.listen.host, head_port_}.text());
    if (hosts_.launches_over_ssh)
      ssh_.start();
    if (hosts_.term.announce)
      hosts_.term.announce({reachable_name(hosts_.listen.host), head_port_});
    // Start at once if all hosts are connected. If only optional hosts are
    // absent, give them `last_call` to arrive.
    auto deadline = clock::now() + hosts_.join_timeout;
    for (;; group_.wait(50ms)) {
      auto missing = missing_hosts();
      if (missing.empty())
        deadline = std::min(deadline, clock::now() + last_call);
      if (missing.empty() && (late_count() == 0 || clock::now() > deadline))
        break;
      if (clock::now() > deadline)
        throw error(fmt::format("timed out after {} waiting for {}; run "
                                "`caps_runtime join {}` on each missing host, "
                                "or raise join_timeout in the hosts file "
                                "(under a scheduler, --join-timeout)",
                                to_text(hosts_.join_timeout), missing,
                                hosts_.listen.text()),
                    exit_code::lost);
    }
    auto result = place();
    rendezvous_.mark_started(result, servers_of(plan_));
    return result;
  }

private:
  size_t late_count() const {
    size_t result = 0;
    for (size_t i = 0; i < all_.size(); ++i)
      result += group_.host_of(i) == nullptr ? 1U : 0U;
    return result;
  }

  placement place() const {
    auto all = all_;
    for (size_t i = 0; i < all.size(); ++i) {
      auto host = group_.host_of(i);
      all[i].is_late = host == nullptr;
      if (host != nullptr && !all[i].gpus)
        all[i].gpus = host->gpus;
    }
    return place_nodes(all, plan_.training.nodes, servers_of(plan_));
  }

  /// Describes the hosts without which the run cannot start; empty if none.
  std::string missing_hosts() {
    auto where = place();
    // Without `min_hosts`, every listed host is required. The host of a
    // parameter server always is.
    std::vector<bool> is_needed(all_.size());
    for (size_t i = 0; i < all_.size(); ++i)
      is_needed[i] = !hosts_.min_hosts && !all_[i].is_unlisted;
    for (auto server : servers_of(plan_))
      is_needed[where.process_of(server)] = true;
    std::vector<std::string> names;
    for (size_t i = 0; i < all_.size(); ++i)
      if (is_needed[i] && group_.host_of(i) == nullptr)
        names.push_back(all_[i].is_unlisted ? "(unlisted)" : all_[i].name);
    if (!hosts_.min_hosts)
      ssh_.check(names);
    auto connected = all_.size() - late_count() - (hosts_.head ? 1 : 0);
    if (connected < hosts_.min_hosts.value_or(0))
      return fmt::format("{} hosts, of which {} joined", *hosts_.min_hosts,
                         connected);
    return names.empty() ? ""
                         : fmt::format("host{} {}", names.size() > 1 ? "s" : "",
                                       fmt::join(names, ", "));
  }

  const run_plan& plan_;
  const hosts_file& hosts_;
  /// The host of each process, by process index.
  std::vector<host_entry> all_ = hosts_.all();
  std::string run_ = random_secret(8);
  identity identity_;
  ssh_agents ssh_{hosts_};
  unique_fd head_socket_;
  uint16_t head_port_;
  /// The listener of the node process on the head's host.
  unique_fd node_process_socket_;
  process_group group_;
  rendezvous rendezvous_;
  tls_listener listener_;
};

} // namespace

void check_placement(const run_plan& plan, const hosts_file& hosts) {
  place_nodes(hosts.all(), plan.training.nodes, servers_of(plan));
  if (!hosts.late_hosts_key.empty() && plan.membership == nullptr)
    throw input_error(hosts.late_hosts_key
                      + ": starting without a host requires "
                        "membership.elastic = true");
  if (plan.scenario.network.connections > 1)
    throw input_error("network.connections: real hosts use one TCP connection "
                      "per pair; remove this key, or simulate the run");
}

std::unique_ptr<tls_listener> postpone_hosts(const hosts_file& hosts) {
  tls_listener::settings settings;
  settings.tls
    = std::make_shared<tls_context>(load_head_identity(hosts.identity));
  settings.decide = [](const connection_request&) {
    return refused_temporarily("the head is still loading the scenario");
  };
  settings.log = [](const std::string&) {};
  settings.socket = listen_on(hosts.listen);
  return std::make_unique<tls_listener>(std::move(settings));
}

run_end run_on_hosts(const run_plan& plan, const run_settings& settings,
                     const hosts_file& hosts,
                     const std::filesystem::path& scenario_file,
                     const run_services& services, memory_meter& memory,
                     const std::function<nlohmann::json()>& status,
                     const std::function<void(launch_spec)>& on_unused) {
  ensure_head_threads(settings);
  cluster_launcher launcher{plan,          settings, hosts,
                            scenario_file, memory,   status};
  if (settings.setup != nullptr)
    settings.setup->begin("waiting for the hosts");
  auto end
    = run_head(plan, settings, services, launcher.group(), launcher.gather());
  // Report the processes whose host never joined.
  std::ranges::for_each(launcher.group().unlaunched(), on_unused);
  return end;
}

} // namespace caps
