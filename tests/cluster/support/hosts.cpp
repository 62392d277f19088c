#include "tests/cluster/support/hosts.hpp"

#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/socket.hpp"

#include <stdexcept>

#include <netinet/in.h>
#include <sys/socket.h>

namespace caps::test {

host_cluster::host_cluster(std::string head, place head_prefix,
                           const std::string& scenario)
  : sandbox_(scenario), head_(std::move(head)),
    head_prefix_(std::move(head_prefix)), port_(free_port()) {
  make_cluster(sandbox_ / "cluster", "head");
}

uint16_t host_cluster::free_port() {
  // The socket stays bound until this program exits, so that the kernel gives
  // the port to no other process, such as an agent. It does not listen, so a
  // head can still bind the port with SO_REUSEADDR.
  auto socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  int yes = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof address)
      != 0)
    throw std::runtime_error("cannot reserve a port");
  return port_of(socket);
}

std::vector<std::string>
host_cluster::command(const place& where,
                      const std::vector<std::string>& arguments) const {
  auto result = where;
  result.push_back(program_path());
  result.insert(result.end(), arguments.begin(), arguments.end());
  return result;
}

void host_cluster::add(const std::string& name, const place& where,
                       const std::vector<std::string>& more) {
  create_host_identity(sandbox_ / "cluster", name, sandbox_ / name);
  join(name, where, more);
}

void host_cluster::join(const std::string& name, const place& where,
                        const std::vector<std::string>& more) {
  std::vector<std::string> arguments{"join",    endpoint{head_, port_}.text(),
                                     "--trust", "--identity",
                                     name,      "--threads",
                                     "1"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  process_options options;
  options.folder = sandbox_.path();
  options.errors = sandbox_ / (name + ".log");
  write_text(options.errors, "");
  hosts_[name] = std::make_unique<process>(command(where, arguments), options);
}

void host_cluster::leave(const std::string& name, int signal) {
  hosts_.at(name)->send_signal(signal);
  hosts_.at(name)->wait();
}

std::string host_cluster::output_of(const std::string& name) const {
  return read_text(sandbox_ / (name + ".log"));
}

void host_cluster::write_hosts(
  const std::string& head,
  const std::map<std::string, std::string>& keys) const {
  auto text
    = "listen = \"" + endpoint{head_, port_}.text() + "\"\n" + head + "\n";
  for (const auto& [name, process] : hosts_) {
    text += "[[host]]\nname = \"" + name + "\"\n";
    if (auto i = keys.find(name); i != keys.end())
      text += i->second + "\n";
  }
  write_text(sandbox_ / "hosts.toml", text);
}

std::unique_ptr<process>
host_cluster::start(const std::vector<std::string>& more) {
  if (!exists(sandbox_ / "hosts.toml"))
    write_hosts();
  std::vector<std::string> arguments{
    "--scenario", "scenario.toml", "--hosts", "hosts.toml", "--out",
    "out",        "--force",       "--quiet", "--threads",  "1"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  process_options options;
  options.folder = sandbox_.path();
  return std::make_unique<process>(command(head_prefix_, arguments), options);
}

process_result host_cluster::train(const std::vector<std::string>& more) {
  return start(more)->wait();
}

} // namespace caps::test
