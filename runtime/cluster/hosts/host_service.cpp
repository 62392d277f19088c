#include "runtime/cluster/hosts/host_service.hpp"

#include "models/base/errors.hpp"
#include "models/base/file_text.hpp"
#include "models/base/options.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/cluster/control/child_process.hpp"
#include "runtime/cluster/control/failure_detector_config.hpp"
#include "runtime/cluster/control/file_state_store.hpp"
#include "runtime/cluster/election/leader_watch.hpp"
#include "runtime/cluster/hosts/control_session.hpp"
#include "runtime/cluster/hosts/shard_transfer.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/os/scratch_directory.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/store/write_ahead_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <fstream>
#include <thread>
#include <utility>

#include <unistd.h>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;
namespace fs = std::filesystem;

constexpr auto head_dial_timeout = 10s;
/// For an elected head that was lost: waiting for it delays joining the next.
constexpr auto head_redial_timeout = 2s;
constexpr auto dial_interval = 1s;
constexpr auto session_poll_interval = 100ms;
/// Time for a worker process to notice the loss of the head too, and to save
/// the state that its nodes retain.
constexpr auto cut_off_exit_grace = 2s;

/// With `--once`: how long to wait for a head after a session that had no run.
constexpr std::chrono::nanoseconds head_reconnect_timeout = 1min;

void log_host_message(const std::string& text) {
  std::fputs((text + "\n").c_str(), stderr);
}

/// The process that this host launches for one run.
class hosted_process {
public:
  hosted_process(const nlohmann::json& order,
                 const host_service_settings& settings, int listener) {
    auto file = folder_.path() / "scenario.toml";
    std::ofstream out{file};
    out << order.at("scenario").get<std::string>() << std::flush;
    if (!out)
      throw error(
        fmt::format("{}: cannot write file; is the disk full?", file.string()));
    auto peers = peers_from(order.at("peers"));
    // An empty address stands for the head's host.
    for (auto& x : peers)
      if (x.address.empty())
        x.address = settings.head.host;
    placement where{order.at("process of node"), order.at("processes")};
    auto count = where.processes();
    launch_spec own{
      order.at("process"), std::move(where), std::vector<int>(count + 1, -1),
      network_spec{order.at("id"), fs::absolute(settings.identity).string(),
                   listener, std::move(peers)}};
    own.incarnation = order.at("life");
    if (order.contains("resume time"))
      own.resume_time = order["resume time"].get<int64_t>();
    check_name(own.network->run);
    own.states
      = state_file_prefix(fs::absolute(settings.recordings), own.network->run);
    auto run = order.value("recording", std::string{});
    own.run = run;
    if (!run.empty()) {
      recording_ = shard_path(settings, run, own.process);
      own.part = recording_.string();
    }
    process_.emplace(
      spawn_worker_process(file, order.at("threads"), own,
                           failure_detector_from_json(order.at("silence"))));
  }

  /// Returns the exit reason, or `nullopt` while the process runs.
  std::optional<std::string> ended() {
    auto result = process_->loss();
    auto words = folder_.path() / exit_reason_file;
    if (result && fs::exists(words))
      *result += ": " + text_of_file(words);
    return result;
  }

  void kill(std::chrono::milliseconds grace = {}) { process_->finish(grace); }

  /// Path of the process's recording shard; empty if it does not record.
  const fs::path& recording() const noexcept { return recording_; }

private:
  static void check_name(const std::string& run) {
    if (!std::ranges::all_of(run, [](char c) {
          return std::isalnum(static_cast<unsigned char>(c)) != 0;
        }))
      throw error("invalid run ID: expected only letters and digits");
  }

  static fs::path shard_path(const host_service_settings& settings,
                             const std::string& run, uint32_t process) {
    check_name(run);
    return fs::absolute(settings.recordings)
           / fmt::format("{}-part-{}.caps", run, process);
  }

  fs::path recording_;
  scratch_directory folder_;
  std::optional<child_process> process_;
};

/// Terminates the process and returns an offer for its recording shard, if any.
std::optional<shard_offer>
stop_and_offer_shard(std::optional<hosted_process>& part) {
  auto file = part->recording();
  part.reset();
  if (file.empty() || !fs::exists(file))
    return std::nullopt;
  try {
    recover_recording(file);
  } catch (const error& e) {
    log_host_message(fmt::format(
      "warning: {}", e.what())); // the rest of the shard is still usable
  }
  return shard_offer{file};
}

bool interrupted(const host_service_settings& x) {
  return x.interrupted != nullptr && *x.interrupted;
}

class host_service {
public:
  explicit host_service(const host_service_settings& settings)
    : settings_(settings), own_(load_identity(settings.identity)),
      listener_(listen_on(settings.listen)) {}

  ~host_service() { ::close(listener_); }

  host_service(const host_service&) = delete;
  host_service& operator=(const host_service&) = delete;

  void serve() {
    std::string last_error;
    auto connect_timeout = settings_.connect_timeout;
    auto give_up = connect_timeout == connect_timeout.zero()
                     ? clock::time_point::max()
                     : clock::now() + connect_timeout;
    while (!interrupted(settings_) && find_head()) {
      if (last_error.empty())
        log_host_message(
          last_error = fmt::format("host {}: waiting for a head at {}",
                                   own_.subject.name, settings_.head.text()));
      try {
        auto session = visit();
        last_error.clear();
        give_up = clock::time_point::max();
        joined_term_ = term_;
        auto once = settings_.once && settings_.election == nullptr;
        if (serve_session(session) && (once || leaving_))
          return;
        // The run that this service was started for is unlikely to start now.
        if (once)
          give_up = clock::now() + (connect_timeout = head_reconnect_timeout);
      } catch (const retryable_error&) {
        // Retry silently.
      } catch (const revoked_error&) {
        throw;
      } catch (const error& e) {
        auto text = fmt::format("warning: {}", e.what());
        if (last_error != text)
          log_host_message(last_error = text);
      }
      if (clock::now() > give_up)
        throw error(
          fmt::format("host {}: could not reach a head at {} within {}",
                      own_.subject.name, settings_.head.text(),
                      to_text(connect_timeout)),
          exit_code::lost);
      if (!std::exchange(lost_run_, false))
        std::this_thread::sleep_for(dial_interval);
    }
  }

private:
  /// Waits for the address of the elected head, if there is an election.
  /// Returns false if the service should exit instead.
  bool find_head() {
    if (settings_.election == nullptr)
      return true;
    auto view
      = settings_.election->await_head(settings_.interrupted, settings_.once);
    term_ = view.term;
    settings_.head = view.head.value_or(endpoint{});
    return view.head.has_value();
  }

  /// Throws `error` if a later head has been elected.
  void check_term() const {
    if (settings_.election != nullptr
        && settings_.election->view().term > term_)
      throw error(fmt::format("of term {} was deposed", term_));
  }

  control_session visit() {
    // The certificate may have been renewed.
    tls_context tls{load_identity(settings_.identity)};
    nlohmann::json request{{"host", own_.subject.name},
                           {"version", version_text()},
                           {"threads", settings_.threads},
                           {"gpus", count_gpus()},
                           {"port", port_of(listener_)}};
    auto timeout = head_dial_timeout;
    if (term_ != 0) {
      request["term"] = term_;
      if (term_ == joined_term_)
        timeout = head_redial_timeout;
    }
    auto place = dial(settings_.head, tls, {"", cluster_role::head}, request,
                      clock::now() + timeout);
    log_host_message(fmt::format("host {}: joined {} at {}", own_.subject.name,
                                 place.subject.name, settings_.head.text()));
    return control_session{std::move(place.stream)};
  }

  /// Handles the head's requests until it disconnects. Returns whether a run
  /// was started.
  bool serve_session(control_session& session) {
    std::optional<hosted_process> part;
    std::optional<shard_offer> recording;
    auto kill_deadline = clock::time_point::max();
    bool had_run = false;
    try {
      while (!interrupted(settings_) && (part || recording || !leaving_)) {
        wait_for_socket(session.handle(), !session.flush(),
                        clock::now() + session_poll_interval);
        check_term();
        while (auto message = session.take()) {
          if (recording)
            serve_shard_request(recording, *message, session);
          if (message->contains("revocations"))
            store_revocations(message->at("revocations"));
          if (message->contains("run") && !part) {
            recording.reset(); // the restarted process appends to the shard
            kill_deadline = clock::time_point::max();
            begin(message->at("run"), part, session);
            had_run = true;
          }
          leaving_ = leaving_ || message->contains("leave");
          if (message->contains("over"))
            kill_deadline
              = clock::now()
                + std::chrono::milliseconds{message->at("over").get<int64_t>()};
        }
        if (part && clock::now() > kill_deadline)
          part->kill();
        if (part && session.connected())
          if (auto how = part->ended()) {
            log_host_message(fmt::format("host {}: worker process {}",
                                         own_.subject.name, *how));
            nlohmann::json end{{"ended", *how}};
            recording = stop_and_offer_shard(part);
            if (recording)
              end["part"] = recording->description();
            session.send(end);
          }
      }
    } catch (const error& e) {
      if (part)
        log_host_message(
          fmt::format("host {}: the head {}; the run stops on this host",
                      own_.subject.name, e.what()));
    } catch (const nlohmann::json::exception&) {
      log_host_message("warning: malformed control message from the head");
    }
    lost_run_ = part.has_value();
    if (part) {
      part->kill(cut_off_exit_grace);
      recording = stop_and_offer_shard(part);
    }
    if (leaving_)
      log_host_message(
        fmt::format("host {}: left the run; use `caps_runtime join` to rejoin",
                    own_.subject.name));
    if (recording)
      log_host_message(fmt::format("host {}: recording shard kept in {}; merge "
                                   "it with `caps_runtime merge`",
                                   own_.subject.name,
                                   recording->file().string()));
    return had_run;
  }

  /// Saves the head's list where this host's processes check their peers.
  void store_revocations(const std::string& text) const {
    try {
      if (own_.subject.role != cluster_role::head)
        own_.revocations.store(text);
    } catch (const error& e) {
      log_host_message(
        fmt::format("warning: cannot save the revocation list: {}", e.what()));
    }
  }

  /// Handles the head's request for a shard chunk, or its acknowledgment.
  void serve_shard_request(std::optional<shard_offer>& recording,
                           const nlohmann::json& message,
                           control_session& session) const {
    if (auto piece = recording->answer(message))
      session.send(*piece);
    if (!message.contains("part taken"))
      return;
    if (leaving_)
      log_host_message(fmt::format("host {}: recording shard sent to the head; "
                                   "{} is needed only to rejoin this run",
                                   own_.subject.name,
                                   recording->file().string()));
    else
      remove_shard(recording->file());
    recording.reset();
  }

  void begin(const nlohmann::json& order, std::optional<hosted_process>& part,
             control_session& session) {
    try {
      part.emplace(order, settings_, listener_);
      log_host_message(fmt::format("host {}: running '{}' as process {}",
                                   own_.subject.name,
                                   order.value("name", std::string{}),
                                   order.at("process").get<uint32_t>()));
    } catch (const std::exception& e) {
      session.send({{"ended", std::string{"cannot start: "} + e.what()}});
    }
  }

  host_service_settings settings_;
  identity own_;
  int listener_;
  /// The terms of the head to join and of the last head that was joined; 0
  /// without an election.
  int64_t term_ = 0;
  int64_t joined_term_ = 0;
  /// Whether this host has been released from an ongoing run.
  bool leaving_ = false;
  /// Whether the last session ended during a run, which may be waiting.
  bool lost_run_ = false;
};

} // namespace

void serve_runs(const host_service_settings& settings) {
  if (!interrupted(settings))
    host_service{settings}.serve();
}

} // namespace caps
