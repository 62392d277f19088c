#pragma once

#include "messages/double_bits.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/cluster/control/placement.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <caf/error.hpp>
#include <caf/meta/load_callback.hpp>
#include <caf/sec.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// How a process connects to the processes on other hosts.
struct network_spec {
  /// Run ID, used to reject connections from other runs.
  std::string run;
  /// The directory with this host's certificate and private key.
  std::string identity;
  /// Listening socket for the processes of other hosts.
  int listener = -1;
  /// The host name in the head's certificate.
  std::string head_name;
  /// The head's listener. The address is empty on the head's own host.
  std::string head_address;
  uint16_t head_port = 0;
};

/// How a host checks runs against the only scenario that its owner allows
/// (`join --scenario`); see approved_scenario.hpp.
struct scenario_approval {
  /// Keys whose values the head chooses.
  std::vector<std::string> open_keys{};
  /// Keys whose values the host has computed from its files.
  std::vector<std::string> derived_keys{};
  /// Digests that the head must send, by key.
  std::map<std::string, std::string> shared_files{};
  /// Digests that must not change on the host, by path.
  std::map<std::string, std::string> pinned_files{};
  /// Whether a head has sent a wrong digest or derived value. The host then
  /// refuses all runs.
  bool is_withdrawn = false;
};

/// The limits that a host sets for the runs of a head; see host_policy.hpp.
struct host_policy {
  /// False if the host trusts the head, as with `join --trust`.
  bool is_enforced = false;
  /// Resolved paths that a run may read, except for `secrets`.
  std::vector<std::string> readable{};
  std::vector<std::string> secrets{};
  /// Files, directories and Python modules that a run may execute. See
  /// `host_permissions::code`.
  std::vector<std::string> code{};
  /// The resolved text of the approved scenario; empty for any.
  std::string scenario{};
  scenario_approval approval{};
  /// The host's privacy budget, 0 for none, and the ledger that counts it.
  double max_epsilon = 0;
  double delta = 0;
  std::string ledger_folder{};
};

/// The configuration that a launcher passes to a node process, in an
/// inherited anonymous file that other processes cannot read.
struct launch_spec {
  /// Process index. The head's index follows the last node process's.
  uint32_t process = 0;
  caps::placement placement{{}, 0};
  /// A socket to each process by index, with the head last; -1 for this
  /// process.
  std::vector<int> sockets;
  /// Unset if all processes are local.
  std::optional<network_spec> network = std::nullopt;
  /// Restart count. If positive, the process's nodes rejoin an ongoing run.
  uint32_t incarnation = 0;
  /// Socket for receiving connections to restarted processes
  /// (`data_plane::take_streams_from`); -1 if there is none.
  int streams = -1;
  /// Path of the process's own recording file, which the head later merges;
  /// empty if it does not record.
  std::string part = {};
  /// Unique ID shared by all parts of the recording.
  std::string run = {};
  /// Path prefix of the files in which nodes save their state.
  std::string states = {};
  /// If the run resumed from a snapshot: its elapsed time in nanoseconds.
  std::optional<int64_t> resume_time = std::nullopt;
  /// Set by the host's agent, whatever the head has sent.
  host_policy policy{};
  /// Whether the run has started before, even if it has no snapshot. See
  /// `run_settings::resumes`.
  bool resumes = false;
  /// The process's part of its machine's GPUs.
  device_share devices{};
  /// See `run_settings::prints_devices`.
  bool prints_devices = false;

  /// Whether the process's nodes may have trained in this run before.
  bool continues() const noexcept { return resumes || incarnation > 0; }
};

auto inspect(auto& f, scenario_approval& x) {
  return f(x.open_keys, x.derived_keys, x.shared_files, x.pinned_files,
           x.is_withdrawn);
}

auto inspect(auto& f, host_policy& x) {
  return f(x.is_enforced, x.readable, x.secrets, x.code, x.scenario, x.approval,
           double_bits{x.max_epsilon}, double_bits{x.delta}, x.ledger_folder);
}

auto inspect(auto& f, network_spec& x) {
  return f(x.run, x.identity, x.listener, x.head_name, x.head_address,
           x.head_port);
}

auto inspect(auto& f, launch_spec& spec) {
  auto nodes = spec.placement.processes_of_nodes();
  uint64_t processes = spec.placement.processes();
  auto has_network = spec.network.has_value();
  auto network = spec.network.value_or(network_spec{});
  auto resume_time = spec.resume_time.value_or(-1);
  auto load = [&]() -> caf::error {
    if (processes > nodes.size() || spec.process >= processes
        || std::ranges::max(nodes) >= processes)
      return caf::sec::invalid_argument;
    spec.placement = placement{std::move(nodes), processes};
    spec.network
      = has_network ? std::optional{std::move(network)} : std::nullopt;
    spec.resume_time
      = resume_time >= 0 ? std::optional{resume_time} : std::nullopt;
    return caf::none;
  };
  return f(spec.process, nodes, processes, spec.sockets, has_network, network,
           spec.incarnation, spec.streams, spec.part, spec.run, spec.states,
           resume_time, spec.policy, spec.resumes, spec.devices.offset,
           spec.devices.stride, spec.prints_devices,
           caf::meta::load_callback(load));
}

/// The file, next to the scenario, in which a node process of a multi-host run
/// leaves its fatal error for the agent to forward to the head.
inline constexpr const char* exit_reason_file = "exit_reason.txt";

/// Returns the file descriptors that the specification refers to.
std::vector<int> files_of(const launch_spec& spec);

/// Maps each descriptor other than -1 through `number`.
void remap_descriptors(launch_spec& spec,
                       const std::function<int(int)>& number);

/// Writes the specification to a memory file.
/// @throws error if the write fails
unique_fd write_launch_spec(const launch_spec& spec);

/// Reads a specification from the start of `file`.
/// @throws error if it is unreadable or malformed
launch_spec read_launch_spec(int file);

} // namespace caps
