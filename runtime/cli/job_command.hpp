#pragma once

#include "runtime/cli/options.hpp"
#include "runtime/cluster/hosts/host_service.hpp"
#include "runtime/cluster/hosts/scheduler_job.hpp"

#include <optional>

namespace caps {

/// Adds the options for running under a scheduler (Slurm, MPI or Kubernetes)
/// that starts this program on every host.
void add_job_options(CLI::App& to, cli_options& result);

/// Like `add_job_options`, for `join`, which does not need the pod count.
void add_join_job_options(CLI::App& to, cli_options& result);

/// Returns the scheduler job that this process belongs to, if a scheduler
/// option is set.
/// @throws input_error if options conflict or the environment describes no such
///   job
std::optional<job> job_of(const cli_options& options);

/// Serves runs as a worker host of a job. Fills in the head's address, the
/// thread count and a temporary identity in `how`.
void join_job(const job& where, const cli_options& options,
              host_service_settings how);

} // namespace caps
