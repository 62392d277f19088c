// Answers all connection requests at the head. It enrolls hosts and renews
// their certificates, gives each joining host a process index (a slot), admits
// that host's node process, and serves `leave` and `status`. It is unrelated to
// the option `--rendezvous`, which elects a head.
//
// An agent is a host's `join` command, which starts the node process there. A
// slot `is_unlisted` if any enrolled host that the hosts file does not name may
// take it.

#include "runtime/cluster/hosts/rendezvous.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace caps {

identity load_head_identity(const std::filesystem::path& folder) {
  auto result = load_identity(folder);
  if (result.subject.role != cluster_role::head)
    throw input_error(
      fmt::format("{}: identity belongs to host {}, not to a head; create one "
                  "with `caps_runtime cluster init`",
                  folder.string(), result.subject.name));
  return result;
}

rendezvous::slot* rendezvous::slot_table::find(const std::string& host) {
  auto i = std::ranges::find(slots, host, &slot::host);
  return host.empty() || i == slots.end() ? nullptr : &*i;
}

rendezvous::slot*
rendezvous::slot_table::find_or_vacant(const std::string& host) {
  if (auto own = find(host))
    return own;
  // Prefer a slot that was never used to that of a lost host, so that the lost
  // host can return to its own nodes.
  slot* result = nullptr;
  for (auto& entry : slots)
    if (entry.is_unlisted && !entry.is_connected
        && (result == nullptr || (entry.host.empty() && !result->host.empty())))
      result = &entry;
  return result;
}

rendezvous::rendezvous(const hosts_file& hosts, std::string run,
                       process_group& group,
                       std::function<nlohmann::json()> status)
  : hosts_(hosts), run_(std::move(run)), group_(group),
    status_(std::move(status)) {
  for (const auto& entry : hosts.all())
    table_->slots.push_back({entry.name, entry.is_unlisted});
}

void rendezvous::mark_started(const placement& placement,
                              const std::set<node_id>& servers) {
  std::lock_guard lock{table_->mutex};
  table_->started = true;
  for (size_t i = 0; i < placement.processes(); ++i)
    table_->slots[i].nodes = placement.nodes_of(i);
  for (auto id : servers)
    table_->slots[placement.process_of(id)].has_server = true;
}

connection_decision rendezvous::decide(const connection_request& request) {
  // Enrollment is the only request that needs no certificate, since its purpose
  // is to get one.
  if (request.request.contains("enroll"))
    return enroll_host(request);
  if (!request.subject)
    return refused(
      "no client certificate presented; create a token with `caps_runtime "
      "cluster add` on the head, then enroll with `join --token-file`");
  if (request.request.contains("run"))
    return admit_process(request);
  if (request.request.contains("host"))
    return admit_agent(request);
  if (request.request.contains("renew"))
    return renew_host(request);
  if (request.request.contains("leave"))
    return release_host(request.subject->name);
  if (request.request.contains("status"))
    return report_status();
  return refused("unknown request");
}

/// Decides whether a host may join. The host takes its slot only in
/// `connect_agent`, once its session exists.
connection_decision rendezvous::admit_agent(const connection_request& request) {
  const auto& name = request.subject->name;
  auto version = request.request.value("version", std::string{});
  if (version != version_text())
    return refused(
      fmt::format("version mismatch: host {} runs {}, the head runs {}", name,
                  version, version_text()));
  // A term numbers the heads that an election has chosen in succession.
  if (auto term = hosts_.term.number;
      request.request.value("term", term) != term)
    return refused_temporarily(fmt::format("this head is in term {}", term));
  host_spec host{request.request.value("threads", size_t{1}),
                 request.request.value("gpus", size_t{0}),
                 request.request.value("gpu_set", uint64_t{0})};
  std::lock_guard lock{table_->mutex};
  auto place = table_->find_or_vacant(name);
  if (place == nullptr)
    return refused(fmt::format(
      "host '{}' is not listed in the hosts file, and max_hosts = {} leaves no "
      "room for it",
      name, hosts_.all().size() - (hosts_.head ? 1 : 0)));
  if (place->is_connected)
    return refused_temporarily(
      fmt::format("a host named '{}' is already connected, or its loss has not "
                  "been detected yet",
                  name));
  if (table_->started && !group_.is_elastic())
    return refused_temporarily("a run is in progress without this host");
  return {{{"welcome", true}},
          std::bind_front(&rendezvous::connect_agent, this, request, host)};
}

void rendezvous::connect_agent(const connection_request& request,
                               host_spec host,
                               std::unique_ptr<byte_stream> stream) {
  const auto& name = request.subject->name;
  std::lock_guard lock{table_->mutex};
  auto place = table_->find_or_vacant(name);
  // The slot may have been taken since `admit_agent`. Dropping the stream ends
  // the session.
  if (place == nullptr || place->is_connected)
    return;
  auto process = static_cast<size_t>(place - table_->slots.data());
  if (std::exchange(place->host, name) != name)
    print_diagnostic("note: host {} joins as process {}\n", name, process);
  if (auto threads = hosts_.all()[process].threads; threads > 0)
    host.threads = threads;
  group_.add_remote_host(process, host,
                         {name, std::move(stream), request.certificate,
                          revocation_list{hosts_.identity}},
                         [table = table_, place] {
                           std::lock_guard guard{table->mutex};
                           place->is_connected = false;
                         });
  place->is_connected = place->has_joined = true;
}

/// Admits the connection of a node process: once per incarnation, and only from
/// the host that has taken its slot.
connection_decision
rendezvous::admit_process(const connection_request& request) {
  auto field = [&](const char* name) {
    return request.request.value(name, nlohmann::json{});
  };
  auto number = field("process");
  auto incarnation_field = field("incarnation");
  if (field("run") != run_ || !number.is_number_unsigned()
      || number >= group_.size() || !incarnation_field.is_number_unsigned()
      || incarnation_field > std::numeric_limits<uint32_t>::max())
    return refused("unknown run");
  auto process = number.get<size_t>();
  auto incarnation = incarnation_field.get<uint32_t>();
  // The certificate, not the request, says which host is asking.
  const auto& name = request.subject->name;
  std::lock_guard lock{table_->mutex};
  auto& place = table_->slots[process];
  if (!place.has_joined || place.host != name)
    return refused(
      fmt::format("process {} is not expected from host {}", process, name));
  if (place.incarnation && *place.incarnation >= incarnation)
    return refused(fmt::format("process {} is already connected", process));
  place.incarnation = incarnation;
  return {{{"welcome", true}},
          std::bind_front(&process_group::attach, &group_, process)};
}

connection_decision rendezvous::release_host(const std::string& host) {
  std::lock_guard lock{table_->mutex};
  auto place = table_->find(host);
  if (place == nullptr)
    return refused(fmt::format("host {} is not part of this run", host));
  if (!group_.is_elastic())
    return refused(
      "hosts cannot leave this run, because membership.elastic is disabled");
  if (!table_->started)
    return refused("the run has not started yet; stop `join` instead");
  if (place->has_server)
    return refused(fmt::format(
      "host {} cannot leave, because it runs a parameter server", host));
  group_.request_leave(static_cast<size_t>(place - table_->slots.data()));
  return {{{"welcome", true}}, {}};
}

connection_decision rendezvous::report_status() const {
  auto result = status_();
  auto& hosts = result["hosts"] = nlohmann::json::array();
  std::lock_guard lock{table_->mutex};
  auto connected = table_->started ? "running" : "waiting";
  for (const auto& entry : table_->slots)
    if (!entry.host.empty() || entry.is_unlisted)
      hosts.push_back(
        {{"name", entry.host.empty() ? "(vacant)" : entry.host},
         {"nodes", entry.nodes},
         {"state", entry.is_connected ? connected : "not connected"}});
  return {result, {}};
}

connection_decision
rendezvous::renew_host(const connection_request& request) const {
  // A head's certificate cannot be revoked. If it could be renewed over the
  // network, a stolen copy of its key would never expire.
  if (request.subject->role == cluster_role::head)
    return refused("on the head, run `cluster renew` without an address");
  try {
    return {{{"certificate",
              renew_certificate(hosts_.identity, request.certificate.get())}},
            {}};
  } catch (const error& e) {
    return refused(e.what());
  }
}

connection_decision
rendezvous::enroll_host(const connection_request& request) const {
  try {
    const auto& secret = request.request["enroll"];
    auto key = request.request.value("key", std::string{});
    if (!secret.is_string())
      return refused("invalid token: expected a string");
    return {
      {{"certificate",
        redeem_host_token(hosts_.identity, secret.get<std::string>(), key)}},
      {}};
  } catch (const error& e) {
    return refused(e.what());
  }
}

} // namespace caps
