#include "runtime/cli/job_command.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/os/scratch_directory.hpp"

#include <CLI/CLI.hpp>

#include <string>

namespace caps {

namespace {

constexpr size_t pods_max = 10'000;

void add_common_options(CLI::App& to, cli_options& result) {
  to.add_flag(
    "--slurm", result.slurm,
    "Run on the hosts of the current Slurm job; the first is the head");
  to.add_option("--mpi", result.mpi,
                "Run on the hosts in this MPI hostfile; the first is the head")
    ->type_name("PATH");
  to.add_option("--cluster", result.cluster_folder,
                "With a scheduler: directory created by `cluster init`, "
                "readable by all hosts [cluster]")
    ->type_name("PATH");
  to.add_option("--port", result.head_port,
                "With a scheduler: port of the head [7470; under Slurm, offset "
                "by the job ID]")
    ->check(CLI::Range(1, 65535));
}

std::string own_name() {
  auto name = environment_variable("HOSTNAME");
  return name ? *name : local_host_name();
}

} // namespace

void add_job_options(CLI::App& to, cli_options& result) {
  add_common_options(to, result);
  to.add_option("--kubernetes", result.kubernetes,
                "Run on this many pods of a StatefulSet; pod 0 is the head")
    ->type_name("PODS")
    ->check(CLI::Range(size_t{2}, pods_max));
}

void add_join_job_options(CLI::App& to, cli_options& result) {
  add_common_options(to, result);
  to.add_flag_callback(
    "--kubernetes", [&result] { result.kubernetes = 1; },
    "Join as a pod of a StatefulSet; pod 0 is the head");
}

std::optional<job> job_of(const cli_options& options) {
  auto count = int{options.slurm} + int{!options.mpi.empty()}
               + int{options.kubernetes.has_value()};
  if (count == 0) {
    if (options.head_port != 0 || options.cluster_folder != "cluster")
      throw input_error(
        "--cluster and --port require --slurm, --mpi or --kubernetes");
    return std::nullopt;
  }
  if (count > 1 || !options.hosts.empty() || !options.head.empty())
    throw input_error("--slurm, --mpi, --kubernetes, --hosts and a head "
                      "address are mutually exclusive; specify only one");
  auto result
    = options.slurm ? slurm_job(environment_variable)
      : options.kubernetes
        ? kubernetes_job(canonical_host_name(own_name()), *options.kubernetes)
        : mpi_job(options.mpi, environment_variable, own_name());
  if (options.head_port != 0)
    result.head.port = options.head_port;
  if (options.threads > 0)
    result.threads = options.threads;
  return result;
}

void join_job(const job& where, const cli_options& options,
              host_service_settings how) {
  scratch_directory scratch;
  how.head = where.head;
  how.identity = scratch.path() / "identity";
  create_host_identity(options.cluster_folder, where.own, how.identity);
  how.threads = where.threads > 0 ? where.threads : options.thread_count();
  serve_runs(how);
}

} // namespace caps
