// The actor with which the head controls and watches one host. It passes
// requests to that host's agent, and detects its loss by heartbeats. At the
// end, it downloads the host's recording file (its part) and releases the host
// from the run.

#include "runtime/cluster/control/host_monitor.hpp"

#include "runtime/cluster/control/part_transfer.hpp"
#include "runtime/cluster/control/process_launcher.hpp"

#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <map>
#include <optional>

namespace caps {

namespace {

constexpr std::chrono::milliseconds agent_heartbeat_interval{250};

/// The timeout of a request. Heartbeats detect a lost host, so this only
/// catches an agent that is stuck but still answers them. The grace period of
/// its processes, which grows with the model, is added.
constexpr std::chrono::minutes agent_request_timeout{5};

/// Outstanding chunk requests; pipelining hides the round-trip time.
constexpr int chunk_window = 16;

struct host_monitor_state {
  static inline const char* name = "host_monitor";

  explicit host_monitor_state(host_monitor_actor::pointer owner)
    : self(owner) {}

  ~host_monitor_state() {
    download.reset();
    if (!config.session.stream)
      caf::anon_send_exit(config.agent, caf::exit_reason::user_shutdown);
    config.on_closed(close_reason, silent);
  }

  void close(std::string reason) {
    if (std::exchange(closed, true))
      return;
    // If the middleman cut the connection because of a forbidden frame, report
    // that cause instead of its symptom.
    auto found = violation->get_future();
    auto is_violation
      = found.wait_for(caf::timespan{0}) == std::future_status::ready;
    close_reason = is_violation ? found.get() : std::move(reason);
    if (!close_reason.empty() && !offered_path.empty())
      close_reason += "; it remains on the host in " + offered_path;
    self->quit();
  }

  /// Sends a request and passes the reply, which counts as a heartbeat, to `f`.
  /// A failed request, or an `error` from `f`, closes the monitor.
  template <class Reply, class Request, class F>
  void ask(Request request, F f) {
    self
      ->request(config.agent, agent_request_timeout + stop_grace,
                std::move(request))
      .then(
        [this, f](const Reply& reply) {
          detector.record_heartbeat(std::exchange(silent, {}));
          try {
            f(reply);
          } catch (const error& e) {
            close(e.what());
          }
        },
        [this](const caf::error& e) {
          close(e == caf::sec::request_timeout ? "did not answer a request"
                                               : "closed the connection");
        });
  }

  // -- connection -------------------------------------------------------------

  void connect(control_plane& plane) {
    auto report = [promise = violation](const std::string& text) {
      promise->set_value(text);
    };
    config.agent = plane.connect_to_agent(
      {*config.session.stream, config.session.host,
       caf::actor_cast<caf::strong_actor_ptr>(self), report});
    detector = make_failure_detector(config.session.failure_timeout);
    send_heartbeat();
  }

  void send_heartbeat() {
    const auto& session = config.session;
    if (silent >= detector.limit())
      throw error(
        !session.stream->connected()
          ? "closed the connection"
          : fmt::format("sent no heartbeat for {:.2g} s",
                        std::chrono::duration<double>{silent}.count()));
    // Counting ticks excludes the time during which this process is suspended.
    silent += agent_heartbeat_interval;
    self->delayed_send(self, agent_heartbeat_interval, caf::tick_atom::value);
    heartbeat_request request;
    request.is_interrupted
      = config.interrupted != nullptr && *config.interrupted;
    // Forward the revocation list only when it has changed. If it now revokes
    // this host, `check` throws, which closes the session.
    if (auto text = session.revocations.text(); text != revocations_sent) {
      session.revocations.check(session.certificate.get());
      request.revocations = revocations_sent = std::move(text);
    }
    ask<agent_reply>(std::move(request), [this](const agent_reply& reply) {
      if (config.on_peak_memory)
        config.on_peak_memory(reply.peak_memory_bytes);
    });
  }

  void tick() {
    try {
      send_heartbeat();
    } catch (const revoked_error&) {
      close("has a revoked certificate");
    } catch (const error& e) {
      close(e.what());
    }
  }

  // -- processes --------------------------------------------------------------

  void launch(launch_request request) {
    process_exited failure{
      request.spec.process, request.spec.incarnation, 0, {}, true};
    running[failure.process] = failure.incarnation;
    ask<agent_reply>(std::move(request),
                     [this, failure](const agent_reply& reply) {
                       if (reply.error.empty())
                         return;
                       auto exit = failure;
                       exit.reason = "cannot start: " + reply.error;
                       report_exit(exit);
                     });
  }

  /// Passes on an exit only if this agent runs that incarnation of the process.
  /// A host thus cannot report the processes of other hosts as lost.
  void report_exit(const process_exited& message) {
    auto i = running.find(message.process);
    if (i == running.end() || i->second != message.incarnation)
      return;
    running.erase(i);
    config.on_process_exited(message);
  }

  // -- end of the run ---------------------------------------------------------

  void stop(stop_request request) {
    // The agent cannot answer heartbeats while it repairs the recording part of
    // a killed process, so switch to the longest timeout.
    detector = failure_detector{std::max<caf::timespan>(
      {heartbeat::limit, config.session.failure_timeout, request.grace})};
    stop_grace = request.grace;
    ask<part_offer>(std::move(request), [this](const part_offer& offer) {
      if (config.part_file.empty() || offer.path.empty())
        return release();
      offered_path = offer.path;
      download.emplace(offer, config.part_file);
      for (int i = 0; i < chunk_window; ++i)
        request_chunk();
    });
  }

  void request_chunk() {
    if (auto request = download->next_request())
      ask<part_chunk>(*request, [this, request](const part_chunk& chunk) {
        download->store(*request, chunk) ? release() : request_chunk();
      });
  }

  void release() {
    ask<agent_reply>(last_request, [this](const agent_reply&) { close({}); });
  }

  host_monitor_actor::pointer self;
  host_monitor_config config;
  failure_detector detector;
  caf::timespan silent{0};
  caf::timespan stop_grace{0};
  std::string revocations_sent;
  /// The incarnation of each process that the agent runs.
  std::map<uint32_t, uint32_t> running;
  release_request last_request;
  std::string offered_path;
  std::optional<part_download> download;
  /// Set on the middleman's thread if it closes the connection.
  std::shared_ptr<std::promise<std::string>> violation
    = std::make_shared<std::promise<std::string>>();
  bool closed = false;
  std::string close_reason = "closed the connection";
};

host_monitor_actor::behavior_type
host_monitor(host_monitor_actor::stateful_pointer<host_monitor_state> self,
             control_plane* plane, host_monitor_config config) {
  auto& state = self->state;
  // The spawn arguments may outlive the state, and must not keep the session.
  state.config = std::exchange(config, {});
  self->set_down_handler(
    [&state](const caf::down_msg&) { state.close("closed the connection"); });
  try {
    if (!state.config.agent)
      state.connect(*plane);
    self->monitor(state.config.agent);
    if (state.config.on_connected)
      state.config.on_connected(self);
  } catch (const error& e) {
    state.close(e.what());
  }
  return {
    [&state](launch_request& request) { state.launch(std::move(request)); },
    [&state](stop_request& request, release_request last) {
      state.last_request = last;
      state.stop(std::move(request));
    },
    [&state](const process_exited& exited) { state.report_exit(exited); },
    [&state](caf::tick_atom) { state.tick(); },
  };
}

} // namespace

host_monitor_actor spawn_host_monitor(control_plane& plane,
                                      host_monitor_config config) {
  return plane.system().spawn<caf::detached>(host_monitor, &plane,
                                             std::move(config));
}

} // namespace caps
