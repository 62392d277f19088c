#pragma once

#include "runtime/cluster/hosts/host_service.hpp"
#include "runtime/cluster/hosts/scheduler_job.hpp"
#include "runtime/os/common_options.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace caps {

/// How long the processes of a job wait for each other to be started.
inline constexpr std::chrono::minutes job_join_timeout{2};

/// Selects the scheduler (Slurm, MPI or Kubernetes) that has started this
/// program on every host. All hosts get the same command line. Each learns from
/// the scheduler's environment whether it becomes the head, which coordinates
/// the run, or joins that head.
struct scheduler_options : common_options {
  bool slurm = false;
  /// MPI hostfile.
  std::filesystem::path mpi;
  /// Number of pods.
  std::optional<size_t> kubernetes;
  /// The directory created by `cluster init`.
  std::filesystem::path cluster_folder = "cluster";
  /// The port on which the head listens; 0 for the default.
  uint16_t head_port = 0;
  /// Replaces `job_join_timeout`.
  std::optional<std::chrono::nanoseconds> join_timeout{};
};

/// Returns the job that this process belongs to, if a scheduler is selected.
/// @param has_explicit_hosts whether a hosts file or head address is also given
/// @throws input_error if options conflict or the environment describes no such
///   job
std::optional<job> job_of(const scheduler_options& options,
                          bool has_explicit_hosts);

/// Serves runs as a joined host of a job. Fills in the head's address, the
/// thread count and a temporary identity in `service_settings`.
/// @returns the outcome of the run with `once`, and otherwise success
exit_code join_job(const job& job, const scheduler_options& options,
                   host_service_settings service_settings);

} // namespace caps
