// Builds the ssh command with which the head starts `caps_runtime join` on a
// host. The command expects an enrollment token on standard input.

#include "runtime/cluster/hosts/ssh_launch.hpp"

#include "runtime/os/subprocess.hpp"

#include <fmt/format.h>

namespace caps {

std::vector<std::string> ssh_command(const hosts_file& hosts,
                                     const host_entry& host) {
  auto result = hosts.ssh;
  result.push_back(host.address.empty() ? host.name : host.address);
  auto remote_command
    = fmt::format("{} join {} --trust --once --token-file - --keep-identity",
                  shell_quote(hosts.program), shell_quote(hosts.listen.text()));
  if (host.threads > 0)
    remote_command += fmt::format(" --threads {}", host.threads);
  if (!hosts.remote_identity.empty())
    remote_command += " --identity " + shell_quote(hosts.remote_identity);
  result.push_back(remote_command);
  return result;
}

} // namespace caps
