// Implements the commands `cluster`, which manages the certificates of a
// cluster, and `join`, `leave` and `status`, with which a host talks to the
// head. An identity is the directory with a host's key and certificates. A new
// host enrolls to get one, with a one-time token from `cluster add`.

#include "runtime/cluster/hosts/cluster_admin.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/election/leader_watch.hpp"
#include "runtime/cluster/hosts/host_service.hpp"
#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <optional>
#include <thread>

namespace caps {

namespace fs = std::filesystem;

namespace {

using namespace std::chrono_literals;

fs::path identity_or_default(const fs::path& identity) {
  if (!identity.empty())
    return identity;
  if (auto config = environment_variable("XDG_CONFIG_HOME"))
    return fs::path{*config} / "caps" / "identity";
  if (auto home = environment_variable("HOME"))
    return fs::path{*home} / ".config" / "caps" / "identity";
  throw input_error(
    "--identity is required: neither XDG_CONFIG_HOME nor HOME is set");
}

/// Returns `nullopt` if interrupted while waiting for the head.
std::optional<enrollment> redeem_at_head(const host_service_settings& settings,
                                         const host_token& token,
                                         EVP_PKEY* key) {
  for (auto first = true; !settings.interrupted || !*settings.interrupted;
       first = false) {
    try {
      return enroll(settings.head, token, key,
                    std::chrono::steady_clock::now() + 10s);
    } catch (const retryable_error&) {
      if (first)
        print_diagnostic("waiting for a head at {} to enroll this host\n",
                         settings.head.text());
      std::this_thread::sleep_for(1s);
    }
  }
  return std::nullopt;
}

/// Reads an enrollment token from a file, or from standard input for "-".
/// @throws input_error if it is unreadable or malformed
host_token read_host_token(const fs::path& file) {
  constexpr int token_bytes_max = 256;
  std::ifstream in;
  if (file != "-")
    in.open(file);
  if (!in)
    throw input_error(
      fmt::format("--token-file: {}: {}", file.string(), std::strerror(errno)));
  std::string text;
  (file == "-" ? std::cin : in) >> std::setw(token_bytes_max) >> text;
  return parse_host_token(text);
}

/// Waits for the head and redeems `token` for a new key and certificate in
/// `settings.identity`. If the head rejects the token, such as after a restart
/// of the service, an existing identity stays in use. Logs to standard error.
/// @param keep_identity leave the token unused if the host has an identity
/// @throws error if the host is left without an identity of this cluster
void enroll_this_host(const host_service_settings& settings,
                      const host_token& token, bool keep_identity) {
  const auto& folder = settings.identity;
  auto enrolled = prepare_identity_folder(folder, token.authority_fingerprint);
  if (enrolled && keep_identity)
    return;
  // The private key stays on this host. The head signs only its public half.
  auto key = make_key();
  std::optional<enrollment> issued;
  try {
    issued = redeem_at_head(settings, token, key.get());
  } catch (const error& e) {
    // A restarted service presents its used token again, which is rejected.
    if (!enrolled)
      throw;
    print_diagnostic("warning: {}; keeping the identity in {}\n", e.what(),
                     folder.string());
  }
  if (!issued)
    return;
  store_identity(folder, issued->authority, issued->certificate, key.get());
  print_diagnostic("{}: enrolled as host {}\n", folder.string(),
                   load_identity(folder).subject.name);
}

/// Serves runs in a scheduler job. The job's first host is reserved for the
/// user to start the head on.
exit_code serve_job(const job& job, const join_options& options,
                    const host_service_settings& settings) {
  if (!job.is_head())
    return join_job(job, options, settings);
  print_diagnostic("host {} is the head of this job: start a run here\n",
                   job.own);
  // Stay alive: Kubernetes restarts a pod that exits.
  while (options.kubernetes && !*settings.interrupted)
    std::this_thread::sleep_for(100ms);
  return exit_code::success;
}

/// Serves the runs of a head with a fixed address, or of the elected heads.
exit_code serve_head(const join_options& options,
                     host_service_settings settings) {
  if (options.head.empty() == options.rendezvous.empty())
    throw input_error("join: expected HEAD:PORT, --slurm, --mpi, --kubernetes "
                      "or --rendezvous; specify exactly one");
  settings.identity = identity_or_default(options.identity);
  settings.threads = options.thread_count();
  std::optional<leader_watch> election;
  // Collect this host's credentials, which no run may read even if they lie in
  // an allowed directory.
  std::vector secrets{settings.identity};
  if (options.token_file != "-")
    secrets.push_back(options.token_file);
  // A head candidate also has the cluster directory.
  if (std::error_code unknown;
      fs::exists(options.cluster_folder / "authority.key", unknown))
    secrets.push_back(options.cluster_folder);
  if (options.rendezvous.empty()) {
    settings.head = parse_endpoint(options.head, "head", head_port);
  } else {
    auto url = parse_etcd_url(options.rendezvous);
    secrets.push_back(url.key);
    settings.election = &election.emplace(std::move(url));
  }
  if (!options.trust)
    settings.policy = make_host_policy(options.permissions, secrets);
  // Enrolling needs a head, so wait for the election if there is one.
  if (!options.token_file.empty()) {
    auto token = read_host_token(options.token_file);
    if (election) {
      auto elected = election->await_head(settings.interrupted, settings.once);
      if (!elected.head)
        return elected.outcome.value_or(exit_code::success);
      settings.head = *elected.head;
    }
    enroll_this_host(settings, token, options.keep_identity);
  }
  return serve_runs(settings);
}

/// Sends one authenticated request to the head and returns the reply.
nlohmann::json request_from_head(const std::string& head,
                                 const std::filesystem::path& identity,
                                 const nlohmann::json& request) {
  constexpr auto timeout = 10s;
  tls_context tls{load_identity(identity_or_default(identity))};
  auto connection = dial(parse_endpoint(head, "head", head_port), tls,
                         {"", cluster_role::head}, request,
                         std::chrono::steady_clock::now() + timeout);
  return std::move(connection.reply);
}

} // namespace

nlohmann::json query_cluster_status(const std::string& head,
                                    const std::filesystem::path& identity) {
  return request_from_head(head, identity, {{"status", true}});
}

void init_cluster(const fs::path& folder, const std::string& host_name) {
  auto name = host_name.empty() ? local_host_name() : host_name;
  if (name.empty())
    name = "head";
  make_cluster(folder, name);
  print("{}: created a cluster with head {}; this directory contains private "
        "keys, keep it secret\n",
        folder.string(), name);
  flush_standard_output();
}

void invite_host(const std::string& host, const fs::path& identity) {
  auto token = create_host_token(identity_or_default(identity), host);
  print("{}\n", token.text());
  flush_standard_output();
  print_diagnostic("Copy the token to a file on {0}, start a run on the "
                   "head, and run this on {0} within 24 hours:\n\n"
                   "    caps_runtime join HEAD:{1} --token-file FILE\n",
                   host, head_port);
}

void revoke_cluster_host(const std::string& host, const fs::path& identity) {
  if (!revoke_host(identity_or_default(identity), host))
    print_diagnostic(
      "warning: no enrollment of host {} is on record; check the name\n", host);
  print("revoked all certificates and tokens of host {}\n", host);
  flush_standard_output();
}

void renew_cluster_identity(const std::string& head, const fs::path& identity) {
  auto folder = identity_or_default(identity);
  if (head.empty()) {
    renew_head_certificate(folder);
  } else {
    auto reply = request_from_head(head, folder, {{"renew", true}});
    store_certificate(folder, reply.value("certificate", ""));
  }
  print("{}: renewed the certificate, valid from {}\n", folder.string(),
        validity_of(load_identity(folder).certificate.get()));
  flush_standard_output();
}

void leave_cluster(const std::string& head, const fs::path& identity) {
  ignore_sigpipe();
  request_from_head(head, identity, {{"leave", true}});
  print("this host's nodes leave the run at the next membership view; `join` "
        "then exits\n");
  flush_standard_output();
}

exit_code join_cluster(const join_options& options) {
  host_service_settings settings;
  if (!options.listen.empty())
    settings.listen = parse_endpoint(options.listen, "--listen");
  settings.once = options.once;
  settings.connect_timeout
    = options.join_timeout.value_or(std::chrono::nanoseconds{0});
  settings.recordings = options.recordings;
  settings.interrupted = &watch_interrupts(false);
  ignore_sigpipe();
  auto has_head = !options.head.empty() || !options.rendezvous.empty();
  auto outcome = exit_code::success;
  if (auto scheduler_job = job_of(options, has_head)) {
    if (!options.token_file.empty() || !options.identity.empty())
      throw input_error("--token-file and --identity cannot be used in a "
                        "scheduler job, where hosts "
                        "create their identity from --cluster");
    if (!options.permissions.empty())
      settings.policy
        = make_host_policy(options.permissions, {options.cluster_folder});
    outcome = serve_job(*scheduler_job, options, settings);
  } else {
    outcome = serve_head(options, settings);
  }
  return *settings.interrupted ? exit_code::interrupted : outcome;
}

} // namespace caps
