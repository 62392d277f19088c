#include "runtime/cli/cluster_command.hpp"

#include "models/base/errors.hpp"
#include "runtime/cli/job_command.hpp"
#include "runtime/cluster/hosts/host_service.hpp"
#include "runtime/cluster/hosts/hosts_file.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/metrics/live_status_tracker.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>

namespace caps {

namespace fs = std::filesystem;

namespace {

std::string system_name() {
  auto result = local_host_name();
  return result.empty() ? "head" : result;
}

/// Returns the default identity directory.
fs::path default_identity() {
  if (auto x = std::getenv("XDG_CONFIG_HOME"); x != nullptr && *x != '\0')
    return fs::path{x} / "caps" / "identity";
  if (auto x = std::getenv("HOME"); x != nullptr && *x != '\0')
    return fs::path{x} / ".config" / "caps" / "identity";
  throw input_error(
    "--identity is required: neither XDG_CONFIG_HOME nor HOME is set");
}

fs::path identity_of(const cli_options& options) {
  return options.identity.empty() ? default_identity() : options.identity;
}

exit_code init_cluster(const cli_options& options) {
  auto name = options.host_name.empty() ? system_name() : options.host_name;
  make_cluster(options.subject, name);
  print_text(fmt::format("{}: created a cluster with head {}; this directory "
                         "contains private keys, keep it secret\n",
                         options.subject, name));
  flush_standard_output();
  return exit_code::success;
}

exit_code add_host(const cli_options& options) {
  auto token = create_host_token(identity_of(options), options.subject);
  print_text(fmt::format(
    "Start a run on the head, then run this on {} within ten minutes:\n\n"
    "    caps_runtime join HEAD:{} --token {}\n",
    options.subject, head_port, token.text()));
  flush_standard_output();
  return exit_code::success;
}

/// Serves runs in a scheduler job. The job's first host is reserved for the
/// user to start the head on.
void serve_job(const job& where, const cli_options& options,
               const host_service_settings& settings) {
  if (!where.is_head()) {
    join_job(where, options, settings);
    return;
  }
  std::fputs(fmt::format("host {} is the head of this job: start a run here\n",
                         where.own)
               .c_str(),
             stderr);
  // Stay alive: Kubernetes restarts a pod that exits.
  while (options.kubernetes && !*settings.interrupted)
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
}

} // namespace

void add_hosts_options(CLI::App& to, cli_options& result) {
  to.add_option("--hosts", result.hosts,
                "Hosts file (TOML) for a cluster run; uses the real clock")
    ->type_name("PATH");
  to.add_flag("--head-only", result.head_only,
              "With --hosts: place no nodes on this host");
}

namespace {

void add_identity_option(CLI::App& to, cli_options& result) {
  to.add_option("--identity", result.identity,
                "Directory with this host's certificate and key "
                "[~/.config/caps/identity]")
    ->type_name("PATH");
}

} // namespace

void add_cluster_commands(CLI::App& app, cli_options& result) {
  auto cluster = app.add_subcommand(
    "cluster", "Create a cluster's certificate authority (init DIR) or an "
               "enrollment token for a host (add HOST).");
  cluster->add_option("action", result.action, "Action to perform")
    ->required()
    ->check(CLI::IsMember({"init", "add"}));
  cluster
    ->add_option("subject", result.subject,
                 "New directory (init) or host name (add)")
    ->required()
    ->type_name("PATH");
  cluster
    ->add_option(
      "--identity", result.identity,
      "For add: the directory created by init [~/.config/caps/identity]")
    ->type_name("PATH");
  cluster->add_option("--name", result.host_name,
                      "For init: name of this host [system host name]");

  auto join = app.add_subcommand(
    "join", "Join a cluster as a worker host and serve its runs.");
  join->add_option("head", result.head, "Address of the head: HOST[:PORT]");
  join->add_option(
    "--token", result.token,
    "Enrollment token from `cluster add`; needed only the first time");
  add_identity_option(*join, result);
  join->add_option("--listen", result.listen,
                   "ADDRESS:PORT to listen on for other hosts; port 0 selects "
                   "a free port [all addresses, a free port]");
  join->add_flag("--once", result.once, "Exit after one run");
  join
    ->add_option("--recordings", result.recordings,
                 "Directory for recording shards until the head collects them "
                 "[current directory]")
    ->check(CLI::ExistingDirectory)
    ->type_name("PATH");
  join
    ->add_option("--threads", result.threads,
                 "Compute threads per run [one per core]")
    ->check(CLI::Range(1, 1024));
  add_join_job_options(*join, result);

  auto leave = app.add_subcommand(
    "leave", "Remove this host from a cluster run; the run continues.");
  leave->add_option("head", result.head, "Address of the head: HOST[:PORT]")
    ->required();
  add_identity_option(*leave, result);

  auto status = app.add_subcommand(
    "status",
    "Show the status of a cluster run: hosts, progress and stragglers.");
  status->add_option("head", result.head, "Address of the head: HOST[:PORT]")
    ->required();
  add_identity_option(*status, result);
  status->add_flag("--json", result.json, "Print the result as JSON");
}

namespace {

/// Sends one authenticated request to the head and returns the reply.
nlohmann::json request_from_head(const std::string& head,
                                 const std::filesystem::path& identity,
                                 const nlohmann::json& question) {
  constexpr auto patience = std::chrono::seconds{10};
  tls_context tls{
    load_identity(identity.empty() ? default_identity() : identity)};
  auto place = dial(parse_endpoint(head, "head", head_port), tls,
                    {"", cluster_role::head}, question,
                    std::chrono::steady_clock::now() + patience);
  return std::move(place.reply);
}

} // namespace

nlohmann::json query_cluster_status(const std::string& head,
                                    const std::filesystem::path& identity) {
  return request_from_head(head, identity, {{"status", true}});
}

exit_code leave_command(const cli_options& options) {
  ignore_sigpipe();
  request_from_head(options.head, options.identity, {{"leave", true}});
  print("this host's nodes leave the run at the next membership view; `join` "
        "then exits\n");
  flush_standard_output();
  return exit_code::success;
}

exit_code status_command(const cli_options& options) {
  ignore_sigpipe();
  auto status = query_cluster_status(options.head, options.identity);
  print_text(options.json ? status.dump() + "\n" : status_text(status));
  flush_standard_output();
  return exit_code::success;
}

exit_code cluster_command(const cli_options& options) {
  auto is_init = options.action == "init";
  if (is_init && !options.identity.empty())
    throw input_error("--identity applies only to `cluster add`; pass the "
                      "directory to `cluster init` as an argument");
  if (!is_init && !options.host_name.empty())
    throw input_error("--name applies only to `cluster init`");
  return is_init ? init_cluster(options) : add_host(options);
}

exit_code join_command(const cli_options& options) {
  host_service_settings settings;
  if (!options.listen.empty())
    settings.listen = parse_endpoint(options.listen, "--listen");
  settings.once = options.once;
  settings.recordings = options.recordings;
  settings.interrupted = &watch_interrupts(false);
  ignore_sigpipe();
  if (auto where = job_of(options)) {
    if (!options.token.empty() || !options.identity.empty())
      throw input_error(
        "--token and --identity cannot be used in a scheduler job, where hosts "
        "create their identity from --cluster");
    serve_job(*where, options, settings);
  } else {
    if (options.head.empty())
      throw input_error("join: expected HEAD:PORT, --slurm, --mpi or "
                        "--kubernetes");
    settings.head = parse_endpoint(options.head, "head", head_port);
    settings.identity = identity_of(options);
    settings.token = options.token;
    settings.threads = options.thread_count();
    serve_runs(settings);
  }
  return *settings.interrupted ? exit_code::interrupted : exit_code::success;
}

} // namespace caps
