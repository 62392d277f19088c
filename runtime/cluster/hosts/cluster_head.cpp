#include "runtime/cluster/hosts/cluster_head.hpp"

#include "models/base/errors.hpp"
#include "models/base/file_text.hpp"
#include "models/base/options.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/cluster/control/failure_detector_config.hpp"
#include "runtime/cluster/control/file_state_store.hpp"
#include "runtime/cluster/control/head.hpp"
#include "runtime/cluster/control/link_config.hpp"
#include "runtime/cluster/control/local_member.hpp"
#include "runtime/cluster/control/process_admission.hpp"
#include "runtime/cluster/control/socket_mesh.hpp"
#include "runtime/cluster/hosts/leave_requests.hpp"
#include "runtime/cluster/hosts/remote_member.hpp"
#include "runtime/cluster/hosts/rendezvous.hpp"
#include "runtime/cluster/hosts/ssh_launch.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/subprocess.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <mutex>
#include <thread>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

/// Time for a host's process to load the scenario and dataset and to connect.
constexpr auto process_start_timeout = 90s;

/// Time for the ssh commands to exit after the run.
constexpr auto ssh_exit_timeout = 5s;

/// Replaces a wildcard address with the name of this host.
std::string reachable_name(const std::string& address) {
  auto is_wildcard = address == "0.0.0.0" || address == "::";
  return is_wildcard ? canonical_host_name(local_host_name()) : address;
}

/// Starts and connects the processes of a cluster run.
class cluster_launcher {
public:
  cluster_launcher(const run_plan& plan, const run_settings& settings,
                   const hosts_file& hosts, std::filesystem::path scenario_file,
                   std::function<nlohmann::json()> status)
    : plan_(plan), settings_(settings), hosts_(hosts),
      scenario_file_(std::move(scenario_file)), status_(std::move(status)),
      all_(hosts.all()), own_(load_head_identity(hosts.identity)),
      rendezvous_(hosts.identity, hosts.hosts, hosts.term.number),
      admission_(expected()), listener_(listen_on(hosts.listen)),
      head_port_(port_of(listener_)),
      tls_listener_({listener_, std::make_shared<tls_context>(own_),
                     [this](const connection_request& x) { return decide(x); },
                     [this](const std::string& line) { warn(line); }}) {}

  ~cluster_launcher() {
    if (own_listener_ >= 0)
      ::close(own_listener_);
    // Hosts started with `--once` exit on their own.
    for (auto& x : ssh_commands_)
      x.wait(ssh_exit_timeout);
  }

  cluster_launcher(const cluster_launcher&) = delete;
  cluster_launcher& operator=(const cluster_launcher&) = delete;

  process_group gather() {
    if (hosts_.launch == hosts_file::launch_kind::ssh)
      start_hosts();
    wait_for_hosts();
    std::vector<waiting_host> waiting;
    for (const auto& x : hosts_.hosts)
      waiting.push_back(rendezvous_.take(x.name));
    process_group result;
    where_ = result.where = place(waiting);
    // The worker process on the head's host needs a listener too.
    if (hosts_.head)
      own_listener_ = listen_on({hosts_.listen.host, 0});
    peers_ = peers_of(waiting);
    result.streams.resize(all_.size());
    result.members.resize(all_.size());
    incarnations_.resize(all_.size());
    if (hosts_.head) {
      start_local_process(result);
      result.streams[0] = std::move(own_stream_);
    }
    for (auto& x : waiting) {
      threads_.push_back(x.threads);
      start_remote_process(result, process_of(threads_.size() - 1),
                           std::move(x.session));
    }
    wait_for_processes(result);
    result.take_warnings = [this] {
      std::lock_guard lock{warnings_mutex_};
      return std::exchange(warnings_, {});
    };
    if (settings_.parts)
      result.collect = [](process_group& all) { collect_recordings(all); };
    if (can_restart_processes(plan_)) {
      result.restart_member = [this](process_group& all, size_t process) {
        return restart_process(all, process);
      };
      result.next_arrival = [this] { return next_arrival(); };
      result.next_leave = [this] { return leave_requests_.next(); };
      result.dismiss = [](process_group& all, size_t process) {
        dynamic_cast<remote_member&>(*all.members[process]).dismiss();
      };
    }
    return result;
  }

private:
  /// Called on the listener's thread, possibly long before the run starts.
  void warn(const std::string& line) {
    std::fputs(fmt::format("warning: {}\n", line).c_str(), stderr);
    std::lock_guard lock{warnings_mutex_};
    // A port scanner must not crowd out the warnings of the run itself.
    if (constexpr size_t reported_max = 10; ++warning_count_ <= reported_max)
      warnings_.push_back(line);
  }

  connection_decision decide(const connection_request& x) {
    if (x.request.contains("run"))
      return admission_.decide(x);
    auto wants_to_leave = x.request.contains("leave");
    if (!wants_to_leave && !x.request.contains("status"))
      return rendezvous_.decide(x);
    if (!x.subject)
      return refused("no client certificate presented");
    if (wants_to_leave)
      return leave_requests_.decide(x.subject->name, all_,
                                    can_restart_processes(plan_));
    auto result = status_();
    auto& hosts = result["hosts"] = nlohmann::json::array();
    for (const auto& [name, state] : rendezvous_.states())
      hosts.push_back({{"name", name}, {"state", state}});
    return {result, {}};
  }

  placement place(const std::vector<waiting_host>& waiting) {
    auto own = all_.size() - waiting.size();
    for (size_t i = 0; i < all_.size(); ++i)
      if (auto& gpus = all_[i].gpus; !gpus)
        gpus
          = i < own ? static_cast<size_t>(count_gpus()) : waiting[i - own].gpus;
    return place_nodes(all_, plan_.environment->nodes, servers_of(plan_));
  }

  void start_hosts() {
    for (const auto& x : hosts_.hosts) {
      // Other users could read the token in a command line.
      subprocess_options options;
      options.input = create_host_token(hosts_.identity, x.name).text() + "\n";
      ssh_commands_.emplace_back(ssh_command(hosts_, x), options);
    }
  }

  /// Fails early if the ssh command of a missing host has exited.
  void check_ssh_commands(const std::vector<std::string>& missing) {
    for (size_t i = 0; i < ssh_commands_.size(); ++i)
      if (ssh_commands_[i].ended()
          && std::ranges::count(missing, hosts_.hosts[i].name) > 0)
        throw error(
          fmt::format(
            "host {} did not join: its launch command exited ({} {} ...)",
            hosts_.hosts[i].name, fmt::join(hosts_.ssh, " "),
            hosts_.hosts[i].address.empty() ? hosts_.hosts[i].name
                                            : hosts_.hosts[i].address),
          exit_code::lost);
  }

  /// Returns the admission settings for processes that connect over the
  /// network.
  process_admission::settings expected() const {
    process_admission::settings result;
    result.run = run_;
    for (const auto& x : all_) {
      if (!x.name.empty())
        result.awaited.insert(result.hosts.size());
      result.hosts.push_back(x.name);
    }
    return result;
  }

  /// Maps an index into `hosts_.hosts` to a process index.
  size_t process_of(size_t host) const {
    return host + all_.size() - hosts_.hosts.size();
  }

  void wait_for_hosts() {
    if (settings_.setup != nullptr)
      settings_.setup->begin("waiting for the hosts");
    std::fputs(fmt::format("head listening on {}\n",
                           endpoint{hosts_.listen.host, head_port_}.text())
                 .c_str(),
               stderr);
    if (hosts_.term.announce)
      hosts_.term.announce({reachable_name(hosts_.listen.host), head_port_});
    auto deadline = clock::now() + hosts_.join_timeout;
    for (auto missing = rendezvous_.missing(); !missing.empty();
         missing = rendezvous_.missing()) {
      if (clock::now() > deadline)
        throw error(fmt::format("timed out after {} waiting for host{} {}; run "
                                "`caps_runtime join {}` on each missing host",
                                to_text(hosts_.join_timeout),
                                missing.size() > 1 ? "s" : "",
                                fmt::join(missing, ", "), hosts_.listen.text()),
                    exit_code::lost);
      check_ssh_commands(missing);
      std::this_thread::sleep_for(50ms);
    }
  }

  std::vector<network_spec::peer>
  peers_of(const std::vector<waiting_host>& waiting) const {
    std::vector<network_spec::peer> result;
    // An empty address means the head's host, which every host can already
    // reach.
    if (hosts_.head)
      result.push_back({own_.subject.name, "", port_of(own_listener_)});
    for (size_t i = 0; i < waiting.size(); ++i)
      result.push_back(
        {hosts_.hosts[i].name, waiting[i].address, waiting[i].port});
    result.push_back({own_.subject.name, "", head_port_});
    return result;
  }

  /// Returns the peers, without a port for those that are down.
  std::vector<network_spec::peer> live_peers() const {
    auto result = peers_;
    for (auto i : down_)
      result[i].port = 0;
    return result;
  }

  void start_local_process(process_group& result) {
    socket_mesh pair{2};
    launch_spec order{0, where_, std::vector<int>(all_.size() + 1, -1),
                      network_spec{run_, hosts_.identity.string(),
                                   own_listener_, live_peers()}};
    order.sockets.back() = pair.of(0)[1];
    order.incarnation = incarnations_[0];
    order.states = state_file_prefix(scenario_file_.parent_path());
    order.resume_time = resume_time_;
    if (settings_.parts) {
      order.part = settings_.parts.file(0);
      order.run = settings_.parts.run;
    }
    auto threads
      = hosts_.head->threads > 0 ? hosts_.head->threads : settings_.threads;
    result.members[0] = std::make_unique<local_member>(
      "the worker process on the head",
      spawn_worker_process(scenario_file_, threads, order, detector_));
    own_stream_ = std::make_unique<plain_stream>(pair.take(1, 0));
  }

  /// Builds the request for a host to launch its process.
  nlohmann::json launch_request_for(size_t process) const {
    auto host = process - process_of(0);
    const auto& entry = hosts_.hosts[host];
    nlohmann::json order;
    order["id"] = run_;
    order["process"] = process;
    order["processes"] = all_.size();
    order["process of node"] = where_.processes_of_nodes();
    order["peers"] = json_of(live_peers());
    order["silence"] = json_of(detector_);
    order["recording"] = settings_.parts.run;
    if (resume_time_)
      order["resume time"] = *resume_time_;
    order["threads"] = entry.threads > 0 ? entry.threads : threads_[host];
    order["name"] = plan_.content.name;
    order["scenario"] = text_of_file(scenario_file_);
    return order;
  }

  void start_remote_process(process_group& result, size_t process,
                            std::shared_ptr<control_session> session) {
    auto order = launch_request_for(process);
    order["life"] = incarnations_[process];
    session->set_failure_detector(detector_);
    session->send({{"run", order}});
    result.members[process] = std::make_unique<remote_member>(
      all_[process].name, std::move(session),
      settings_.parts ? settings_.parts.file(process)
                      : std::filesystem::path{});
  }

  /// Restarts a process; returns false if its host is not connected.
  bool restart_process(process_group& all, size_t process) {
    auto local = hosts_.head && process == 0;
    std::shared_ptr<control_session> session;
    if (!local) {
      session = dynamic_cast<remote_member&>(*all.members[process]).host();
      if (session == nullptr)
        session = take_reconnected_host(process);
      if (session == nullptr)
        return false;
    }
    down_.clear();
    for (size_t i = 0; i < all_.size(); ++i)
      if (all.members[i]->loss())
        down_.push_back(i);
    ++incarnations_[process];
    if (local)
      start_local_process(all);
    else
      start_remote_process(all, process, std::move(session));
    return true;
  }

  /// Returns the control session of a process's host if the host has
  /// reconnected.
  std::shared_ptr<control_session> take_reconnected_host(size_t process) {
    auto host = rendezvous_.take_reconnected(all_[process].name);
    if (!host)
      return nullptr;
    peers_[process].address = host->address;
    peers_[process].port = host->port;
    threads_[process - process_of(0)] = host->threads;
    return std::move(host->session);
  }

  std::optional<process_group::arrival> next_arrival() {
    if (own_stream_ != nullptr)
      return process_group::arrival{0, std::move(own_stream_)};
    for (size_t i = 0; i < all_.size(); ++i)
      if (auto stream = admission_.take(i))
        return process_group::arrival{i, std::move(stream)};
    return std::nullopt;
  }

  void wait_for_processes(process_group& result) {
    if (settings_.setup != nullptr)
      settings_.setup->begin("setting up the processes");
    auto deadline = clock::now() + process_start_timeout;
    for (auto missing = admission_.missing(); !missing.empty();
         missing = admission_.missing()) {
      for (const auto& x : result.members)
        if (auto how = x->loss())
          throw error(fmt::format("{} {}", x->name(), *how), exit_code::lost);
      if (clock::now() > deadline)
        throw error(fmt::format("host {} did not start its process within {} s",
                                all_[missing[0]].name,
                                process_start_timeout.count()),
                    exit_code::lost);
      admission_.wait(100ms);
    }
    for (size_t i = 0; i < result.streams.size(); ++i)
      if (result.streams[i] == nullptr)
        result.streams[i] = admission_.take(i);
  }

  const run_plan& plan_;
  const run_settings& settings_;
  const hosts_file& hosts_;
  std::filesystem::path scenario_file_;
  std::function<nlohmann::json()> status_;
  std::string run_ = random_secret(8);
  /// By process index.
  std::vector<host_entry> all_;
  identity own_;
  leave_requests leave_requests_;
  rendezvous rendezvous_;
  process_admission admission_;
  int listener_;
  uint16_t head_port_;
  std::mutex warnings_mutex_;
  std::vector<std::string> warnings_;
  size_t warning_count_ = 0;
  tls_listener tls_listener_;
  failure_detector detector_ = make_failure_detector(plan_.membership);
  placement where_{{}, 0};
  /// By process index, with the head last.
  std::vector<network_spec::peer> peers_;
  std::vector<uint32_t> incarnations_;
  /// The processes that were down at the latest restart.
  std::vector<size_t> down_;
  std::optional<int64_t> resume_time_ = resume_time_of(settings_);
  /// Compute threads that each host reported when it joined.
  std::vector<size_t> threads_;
  /// The local worker's listening socket, and the stream to it until the
  /// process group takes it.
  int own_listener_ = -1;
  std::unique_ptr<byte_stream> own_stream_;
  std::vector<subprocess> ssh_commands_;
};

} // namespace

std::set<node_id> servers_of(const run_plan& plan) {
  std::set<node_id> result;
  for (const auto& x : plan.environment->servers)
    result.insert(x.server);
  return result;
}

run_end run_on_hosts(run_plan& plan, const run_settings& settings,
                     const hosts_file& hosts,
                     const std::filesystem::path& scenario_file,
                     run_observer& observer,
                     const std::function<nlohmann::json()>& status) {
  cluster_launcher all{plan, settings, hosts, scenario_file, status};
  return run_head(plan, settings, observer, [&] { return all.gather(); });
}

} // namespace caps
