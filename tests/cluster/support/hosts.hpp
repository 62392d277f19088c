#pragma once

#include "tests/runtime/support/program.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace caps::test {

/// A test cluster of `caps_runtime` processes: a head and hosts, each with its
/// own identity directory.
class host_cluster {
public:
  /// Command prefix that selects a host, such as "ip netns exec x"; empty for
  /// the local host.
  using place = std::vector<std::string>;

  /// @param head address of the head, without a port
  explicit host_cluster(std::string head = "127.0.0.1", place head_prefix = {},
                        const std::string& scenario = tiny_scenario);

  std::filesystem::path operator/(const std::string& name) const {
    return sandbox_ / name;
  }

  /// Creates an identity for a host and starts `join` on it.
  void add(const std::string& name, const place& where = {},
           const std::vector<std::string>& more = {});

  /// Starts `join` on a host that already has an identity.
  void join(const std::string& name, const place& where = {},
            const std::vector<std::string>& more = {});

  /// Signals a host's `join` process and waits for it to exit.
  void leave(const std::string& name, int signal);

  bool is_running(const std::string& name) {
    return hosts_.at(name)->running();
  }

  pid_t pid_of(const std::string& name) const { return hosts_.at(name)->pid(); }

  /// Returns the standard error output of a host's `join` process.
  std::string output_of(const std::string& name) const;

  /// Writes hosts.toml with extra TOML for the head (`head`) and per host
  /// (`keys`).
  void write_hosts(const std::string& head = "",
                   const std::map<std::string, std::string>& keys = {}) const;

  /// Runs the scenario on all hosts, with output in "out".
  process_result train(const std::vector<std::string>& more = {});

  std::unique_ptr<process> start(const std::vector<std::string>& more = {});

  /// Returns a port that was free at the time of the call.
  static uint16_t free_port();

  uint16_t port() const noexcept { return port_; }

private:
  std::vector<std::string>
  command(const place& where, const std::vector<std::string>& arguments) const;

  cli_sandbox sandbox_;
  std::string head_;
  place head_prefix_;
  uint16_t port_;
  std::map<std::string, std::unique_ptr<process>> hosts_;
};

} // namespace caps::test
