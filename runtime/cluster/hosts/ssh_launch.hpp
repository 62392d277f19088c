#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"

#include <string>
#include <vector>

namespace caps {

/// Returns the argument vector that starts `join` on a host over ssh.
/// @param token enrolls the host if it has no identity yet
std::vector<std::string> ssh_command(const hosts_file& hosts,
                                     const host_entry& host,
                                     const std::string& token);

} // namespace caps
