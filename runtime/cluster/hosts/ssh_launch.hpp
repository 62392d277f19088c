#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"

#include <string>
#include <vector>

namespace caps {

/// Returns the argument vector that starts `join` on a host over ssh.
/// The command expects an enrollment token on standard input.
std::vector<std::string> ssh_command(const hosts_file& hosts,
                                     const host_entry& host);

} // namespace caps
