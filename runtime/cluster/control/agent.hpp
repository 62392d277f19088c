#pragma once

#include "runtime/cluster/control/control_messages.hpp"
#include "runtime/cluster/control/process_launcher.hpp"

#include <caf/fwd.hpp>

#include <filesystem>
#include <string>

namespace caps {

/// An agent is the actor that starts, watches and stops the node processes of
/// one host at the head's request. Its delegate supplies the behavior that
/// differs between the head's own host and a joined host.
///
/// The functions are called on the agent's thread. Their default
/// implementations suit the head's own host.
class agent_delegate {
public:
  virtual ~agent_delegate() = default;

  /// Fills in this host's paths and listener, and returns the scenario file.
  /// @throws error if the process cannot be started
  virtual std::filesystem::path prepare(launch_request& request) = 0;

  /// Returns the path of the closed recording part (a process's own recording
  /// file) that the request names; empty if there is none.
  virtual std::filesystem::path find_part(const stop_request&) { return {}; }

  virtual void on_process_exited(const process_exited&) {}
  /// Called for each heartbeat of a head that is saving an interrupted run.
  virtual void on_head_interrupted() {}
  /// Receives the head's list of revoked certificates.
  virtual void on_revocations(const std::string&) {}
  /// Called for the head's last request, once it has stored the recording part.
  /// The host can then delete its own copy.
  virtual void on_release(const release_request&) {}

  /// Called if the agent exits because it has lost the head, with a reason such
  /// as "closed the connection". `join` keeps the reason for its log.
  virtual void on_head_lost(const std::string&) {}
};

struct agent_config {
  /// Must outlive the agent.
  agent_delegate* delegate = nullptr;
  /// Time without a request after which the head is lost; zero for none. A run
  /// with a longer `launch_request::failure_timeout` extends it.
  caf::timespan head_timeout{0};
  process_launcher::settings launcher{};
};

/// Spawns an agent in a thread of its own. It kills its processes when it
/// exits.
agent_actor spawn_agent(caf::actor_system& system, agent_config config);

} // namespace caps
