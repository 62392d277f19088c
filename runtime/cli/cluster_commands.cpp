// Declares the commands that set up a cluster of hosts, join or leave it, and
// show its status. The head is the process that coordinates a run on several
// hosts.

#include "runtime/cli/command_line.hpp"
#include "runtime/cli/shared_flags.hpp"
#include "runtime/cluster/hosts/cluster_admin.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/reporting/metrics/live_status_tracker.hpp"

namespace caps {

namespace {

/// The arguments of `cluster`, whose actions manage certificates.
struct cluster_arguments : common_options {
  std::string action;
  /// A directory (init), a host name (add, revoke) or an address (renew).
  std::string subject;
  std::filesystem::path identity;
  std::string host_name;
};

/// The arguments of `leave` and `status`, which contact the head of a run.
struct head_arguments : common_options {
  std::string head;
  std::filesystem::path identity;
};

exit_code cluster_command(const cluster_arguments& options) {
  // The four actions share one set of options, so CLI11 cannot check which
  // options apply to the chosen action.
  auto is_init = options.action == "init";
  if (is_init && !options.identity.empty())
    throw input_error("--identity does not apply to `cluster init`; pass the "
                      "directory as an argument");
  if (!is_init && !options.host_name.empty())
    throw input_error("--name applies only to `cluster init`");
  if (options.subject.empty() && options.action != "renew")
    throw input_error("cluster " + options.action + ": expected "
                      + (is_init ? "a directory" : "a host name"));
  if (is_init)
    init_cluster(options.subject, options.host_name);
  else if (options.action == "add")
    invite_host(options.subject, options.identity);
  else if (options.action == "revoke")
    revoke_cluster_host(options.subject, options.identity);
  else
    renew_cluster_identity(options.subject, options.identity);
  return exit_code::success;
}

exit_code leave_command(const head_arguments& options) {
  leave_cluster(options.head, options.identity);
  return exit_code::success;
}

exit_code status_command(const head_arguments& options) {
  ignore_sigpipe();
  auto status = query_cluster_status(options.head, options.identity);
  if (options.json)
    print_verbatim(status.dump() + "\n");
  else
    print_text(status_text(status));
  flush_standard_output();
  return exit_code::success;
}

void add_identity_option(CLI::App& app, std::filesystem::path& identity) {
  add_path_option(app, "--identity", identity,
                  "Directory with this host's certificate and key "
                  "[~/.config/caps/identity]");
}

void declare_cluster(CLI::App& app, cluster_arguments& options) {
  app.add_option("action", options.action, "Action to perform")
    ->required()
    ->check(CLI::IsMember({"init", "add", "revoke", "renew"}));
  add_path_option(
    app, "subject", options.subject,
    "New directory (init), host name (add, revoke), or address of "
    "the head (renew; omit it on the head). A host whose "
    "certificate has expired must enroll again");
  add_identity_option(app, options.identity);
  app.add_option("--name", options.host_name,
                 "For init: name of this host [system host name]");
}

/// Adds the options by which a joined host limits what the head may read,
/// execute and spend of its privacy budget. `--trust` lifts all limits, and
/// therefore excludes the other options.
void add_policy_options(CLI::App& app, join_options& options) {
  auto& allowed = options.permissions;
  auto trust = app.add_flag("--trust", options.trust,
                            "Let the head read any file, run any code and see "
                            "this host's error messages");
  auto add = [&](const char* name, auto& value, const char* text) {
    return add_path_option(app, name, value, text)->excludes(trust);
  };
  repeatable(add("--allow-read", allowed.readable,
                 "Directory or file that runs may read, besides the "
                 "standard datasets; repeatable"))
    ->check(CLI::ExistingPath);
  repeatable(
    add("--allow-code", allowed.code,
        "Plugin, Python file or module (with :NAME, "
        "only that entry point), or directory of such files, that runs may "
        "execute; repeatable [none]"));
  add("--scenario", allowed.scenario,
      "Serve only runs of this scenario (TOML), with its files as they are now "
      "[any]");
  auto budget = add("--max-epsilon", allowed.max_epsilon,
                    "Serve runs of --scenario until all runs together have "
                    "spent this epsilon on this host [no limit]")
                  ->type_name("EPSILON")
                  ->check(CLI::Range(1e-6, 1e3));
  add("--delta", allowed.delta, "The delta of --max-epsilon [1e-5]")
    ->type_name("DELTA")
    ->check(CLI::Range(1e-12, 0.999))
    ->needs(budget);
  add("--ledger", allowed.ledger_folder,
      "Directory in which --max-epsilon counts all runs; use one for all data "
      "about the same people [~/.local/state/caps/privacy]")
    ->check(CLI::ExistingDirectory)
    ->needs(budget);
}

void declare_join(CLI::App& app, join_options& options) {
  app.add_option("head", options.head, "Address of the head: HOST[:PORT]");
  app
    .add_option("--rendezvous", options.rendezvous,
                "Follow the head elected in etcd: etcd://HOST:PORT,.../RUN")
    ->type_name("URL");
  auto token = add_path_option(
    app, "--token-file", options.token_file,
    "Enroll with the token from `cluster add` in this file (- "
    "for standard input); revokes the host's previous key");
  app
    .add_flag("--keep-identity", options.keep_identity,
              "Use the token only if this host has no identity yet")
    ->needs(token);
  add_identity_option(app, options.identity);
  app.add_option("--listen", options.listen,
                 "ADDRESS:PORT to listen on for other hosts; port 0 selects "
                 "a free port [all addresses, a free port]");
  app.add_flag("--once", options.once,
               "Exit after one run, with its exit code");
  add_path_option(app, "--recordings", options.recordings,
                  "Directory for recording parts until the head collects them "
                  "[current directory]")
    ->check(CLI::ExistingDirectory);
  add_threads_option(app, options, "Compute threads per run [one per core]");
  add_policy_options(app, options);
  add_scheduler_options(app, options);
  app.add_flag_callback(
    "--kubernetes", [&options] { options.kubernetes = 1; },
    "Join as a pod of a StatefulSet; pod 0 is the head");
}

void declare_leave(CLI::App& app, head_arguments& options) {
  app.add_option("head", options.head, "Address of the head: HOST[:PORT]")
    ->required();
  add_identity_option(app, options.identity);
}

void declare_status(CLI::App& app, head_arguments& options) {
  declare_leave(app, options);
  add_json_option(app, options);
}

} // namespace

void add_cluster_commands(command_line& cli) {
  cli.begin_group("Clusters");
  cli.add("cluster",
          "Manage a cluster's certificates: init DIR, add HOST, revoke HOST, "
          "renew [HEAD].",
          declare_cluster, cluster_command);
  cli.add("join", "Join a cluster with this host and serve its runs.",
          declare_join, join_cluster);
  cli.add("leave", "Remove this host from a cluster run; the run continues.",
          declare_leave, leave_command);
  cli.add("status",
          "Show the status of a cluster run: hosts, progress and stragglers.",
          declare_status, status_command);
}

} // namespace caps
