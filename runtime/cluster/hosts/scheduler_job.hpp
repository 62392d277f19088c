// Detects the scheduler job, such as a Slurm or MPI job, in which this process
// runs.

#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The Slurm, MPI or Kubernetes job that this process belongs to, as described
/// by its environment. Each host runs one process, and the first host is the
/// head.
struct job {
  /// Host names by rank; on Kubernetes, only the requested number of pods.
  std::vector<std::string> hosts;
  /// Name of this host.
  std::string own;
  /// The head's listen address.
  endpoint head;
  /// Compute threads of this host; 0 if unspecified.
  size_t threads = 0;

  bool is_head() const { return own == hosts.front(); }
};

/// Looks up an environment variable.
using environment_lookup
  = std::function<std::optional<std::string>(const char* name)>;

/// Returns an environment variable of this process; `nullopt` if unset or
/// empty.
std::optional<std::string> environment_variable(const char* name);

/// Detects the Slurm job inside `sbatch`, `salloc` or `srun`. The port depends
/// on the job ID, so that jobs can share a host.
/// @throws input_error outside a job, or with more than one process per host
job slurm_job(const environment_lookup& lookup);

/// Detects an Open MPI, MPICH or Intel MPI job. Identifies this host by name,
/// or else by its MPI rank.
/// @param hostfile one line per host: "name slots=N" or "name:N"
/// @throws input_error if the hostfile is invalid or does not match the job
job mpi_job(const std::filesystem::path& hostfile,
            const environment_lookup& lookup, const std::string& own_name);

/// Derives the job from the name of a pod in a Kubernetes StatefulSet or
/// indexed Job: "trainer-2" has rank 2, and "trainer-0" is the head.
/// @param full_name for example "trainer-2.trainers.lab.svc.cluster.local"
/// @param count number of pods
/// @throws input_error if the name has no ordinal suffix
job kubernetes_job(const std::string& full_name, size_t count);

/// Expands a Slurm host list: "n[1-3,07],head" gives n1, n2, n3, n07 and head.
/// @throws input_error if the list is malformed
std::vector<std::string> expand_node_list(std::string_view text);

/// Returns the configuration for a run on all hosts of a job.
/// @param cluster the directory created by `cluster init`
hosts_file hosts_of(const job& scheduled, const std::filesystem::path& cluster);

} // namespace caps
