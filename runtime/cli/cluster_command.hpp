#pragma once

#include "models/base/errors.hpp"
#include "runtime/cli/options.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <string>

namespace caps {

/// Adds the run options `--hosts` and `--head-only`.
void add_hosts_options(CLI::App& to, cli_options& result);

/// Adds the subcommands `cluster`, `join`, `leave` and `status`.
void add_cluster_commands(CLI::App& app, cli_options& result);

/// Creates a cluster (`init`) or an enrollment token for a new host (`add`).
exit_code cluster_command(const cli_options& options);

/// Connects to a head and serves its runs as a worker host.
exit_code join_command(const cli_options& options);

/// Requests the status of a cluster run from its head.
/// @param head "HOST[:PORT]"
/// @param identity this host's identity directory; empty for the default
/// @throws error if the head does not reply
nlohmann::json query_cluster_status(const std::string& head,
                                    const std::filesystem::path& identity);

/// Prints the status of a cluster run.
exit_code status_command(const cli_options& options);
/// Asks the head to remove this host from the current run.
exit_code leave_command(const cli_options& options);

} // namespace caps
