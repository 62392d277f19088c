// The agent: the actor that starts, watches and stops the node processes of one
// host at the head's request. After the run, it serves the host's recording
// file (its part) to the head. `head_timeout` is 0 only on the head's own host.

#include "runtime/cluster/control/agent.hpp"

#include "messages/base/options.hpp"
#include "runtime/cluster/control/part_transfer.hpp"
#include "runtime/os/memory_meter.hpp"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include "runtime/os/idle_timeout.hpp"
#include <algorithm>
#include <optional>

namespace caps {

namespace {

constexpr std::chrono::milliseconds agent_poll_interval{20};

/// Time for a node process to notice the loss of the head too, and to save
/// the state that its nodes retain.
constexpr std::chrono::seconds cut_off_exit_grace{2};

struct agent_state {
  static inline const char* name = "agent";

  /// A `stop_request` whose reply waits until all processes have exited.
  struct pending_stop {
    stop_request request;
    idle_timeout grace;
    caf::typed_response_promise<part_offer> reply;
  };

  explicit agent_state(agent_actor::pointer owner) : self(owner) {}

  /// Counts the current request as a heartbeat. The sender of the first request
  /// is taken to be the head.
  void hear_from_head() {
    silent = {};
    if (head)
      return;
    head = caf::actor_cast<host_monitor_actor>(self->current_sender());
    self->monitor(head);
  }

  void lose_head(const std::string& reason) {
    config.delegate->on_head_lost(reason);
    if (config.head_timeout.count() > 0)
      launcher.kill_all(cut_off_exit_grace);
    self->quit();
  }

  agent_reply launch(launch_request request) {
    if (config.head_timeout.count() > 0)
      config.head_timeout
        = std::max(config.head_timeout, request.failure_timeout);
    try {
      auto scenario_file = config.delegate->prepare(request);
      launcher.launch(std::move(request), scenario_file);
      return {};
    } catch (const std::exception& e) {
      return {e.what()};
    }
  }

  caf::typed_response_promise<part_offer>
  begin_stop(const stop_request& request) {
    for (auto process : request.starting)
      launcher.kill(process);
    // After a successful run, the grace period counts only idle time, so that a
    // process that is slow to finish is not killed.
    auto is_finishing = [has_succeeded = request.outcome == 0] {
      return has_succeeded && is_any_process_busy(own_process_tree());
    };
    stop = pending_stop{request, idle_timeout{request.grace, is_finishing},
                        self->make_response_promise<part_offer>()};
    return stop->reply;
  }

  /// Runs on every tick: reports exits, completes a stop, and checks the head.
  void poll() {
    self->delayed_send(self, agent_poll_interval, caf::tick_atom::value);
    if (stop && stop->grace.has_expired())
      launcher.kill_all();
    for (auto& exited : launcher.take_exited()) {
      config.delegate->on_process_exited(exited);
      self->send(head, std::move(exited));
    }
    // The recording part is complete only once its process has exited.
    if (stop && launcher.empty()) {
      part_file = config.delegate->find_part(stop->request);
      std::exchange(stop, {})->reply.deliver(
        part_file.empty() ? part_offer{} : offer_part(part_file));
    }
    // Counting ticks excludes the time during which this process is suspended.
    silent += agent_poll_interval;
    if (config.head_timeout.count() > 0 && silent > config.head_timeout)
      lose_head("sent no heartbeat for " + to_text(config.head_timeout));
  }

  agent_actor::pointer self;
  agent_config config;
  process_launcher launcher;
  host_monitor_actor head;
  /// The time since the head's last request.
  caf::timespan silent{0};
  std::optional<pending_stop> stop;
  /// The recording part that was offered to the head, which requests its
  /// chunks.
  std::filesystem::path part_file;
  /// Measures the peak memory for the heartbeat replies. Unset on the head's
  /// own host, where the head measures the processes itself.
  std::optional<memory_meter> memory;
};

agent_actor::behavior_type
agent(agent_actor::stateful_pointer<agent_state> self, agent_config config) {
  self->state.launcher = process_launcher{std::move(config.launcher)};
  self->state.config = std::move(config);
  if (self->state.config.head_timeout.count() > 0)
    self->state.memory.emplace();
  self->set_down_handler([self](const caf::down_msg&) {
    self->state.lose_head("closed the connection");
  });
  self->send(self, caf::tick_atom::value);
  return {
    [self](const heartbeat_request& request) {
      self->state.hear_from_head();
      if (request.is_interrupted)
        self->state.config.delegate->on_head_interrupted();
      if (!request.revocations.empty())
        self->state.config.delegate->on_revocations(request.revocations);
      return agent_reply{
        {}, self->state.memory ? self->state.memory->peak_bytes() : 0};
    },
    [self](launch_request& request) {
      self->state.hear_from_head();
      return self->state.launch(std::move(request));
    },
    [self](const stop_request& request) {
      return self->state.begin_stop(request);
    },
    [self](const chunk_request& request) {
      self->state.hear_from_head();
      return read_part_chunk(self->state.part_file, request);
    },
    [self](const release_request& request) {
      self->state.config.delegate->on_release(request);
      return agent_reply{};
    },
    [self](caf::tick_atom) { self->state.poll(); },
  };
}

} // namespace

agent_actor spawn_agent(caf::actor_system& system, agent_config config) {
  return system.spawn<caf::detached>(agent, std::move(config));
}

} // namespace caps
