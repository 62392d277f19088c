#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"

#include <string>
#include <vector>

namespace caps {

/// Returns the argument vector with which the head starts `caps_runtime join`
/// on a host over ssh. The command expects an enrollment token on standard
/// input, because other users can read a command line.
std::vector<std::string> ssh_command(const hosts_file& hosts,
                                     const host_entry& host);

} // namespace caps
