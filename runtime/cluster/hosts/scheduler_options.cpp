// Selects the scheduler (Slurm, MPI or Kubernetes) that has started this
// program on every host. Also lets a host of that job join the head, with a
// temporary certificate that it issues itself from the shared cluster
// directory.

#include "runtime/cluster/hosts/scheduler_options.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "runtime/os/scratch_directory.hpp"

#include <string>

namespace caps {

std::optional<job> job_of(const scheduler_options& options,
                          bool has_explicit_hosts) {
  auto count = int{options.slurm} + int{!options.mpi.empty()}
               + int{options.kubernetes.has_value()};
  if (count == 0) {
    if (options.head_port != 0 || options.cluster_folder != "cluster"
        || options.join_timeout)
      throw input_error("--join-timeout, --cluster and --port require --slurm, "
                        "--mpi or --kubernetes");
    return std::nullopt;
  }
  if (count > 1 || has_explicit_hosts)
    throw input_error("--slurm, --mpi, --kubernetes, --hosts and a head "
                      "address are mutually exclusive; specify only one");
  // Kubernetes sets HOSTNAME for each pod, but an MPI rank may inherit it.
  auto pod = environment_variable("HOSTNAME").value_or(local_host_name());
  auto result
    = options.slurm ? slurm_job(environment_variable)
      : options.kubernetes
        ? kubernetes_job(canonical_host_name(pod), *options.kubernetes)
        : mpi_job(options.mpi, environment_variable, local_host_name());
  if (options.head_port != 0)
    result.head.port = options.head_port;
  if (options.threads > 0)
    result.threads = options.threads;
  return result;
}

exit_code join_job(const job& job, const scheduler_options& options,
                   host_service_settings service_settings) {
  scratch_directory scratch;
  service_settings.head = job.head;
  service_settings.identity = scratch.path() / "identity";
  create_host_identity(options.cluster_folder, job.own,
                       service_settings.identity);
  service_settings.threads
    = job.threads > 0 ? job.threads : options.thread_count();
  return serve_runs(service_settings);
}

} // namespace caps
