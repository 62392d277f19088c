#include "runtime/cluster/host_service.hpp"

#include "models/device/device.hpp"
#include "models/errors.hpp"
#include "models/file_text.hpp"
#include "models/options.hpp"
#include "runtime/cluster/host_talk.hpp"
#include "runtime/cluster/part_transfer.hpp"
#include "runtime/launch/child_process.hpp"
#include "runtime/launch/process_silence.hpp"
#include "runtime/launch/states_in_files.hpp"
#include "runtime/process/scratch_folder.hpp"
#include "runtime/process/version.hpp"
#include "runtime/recording/last_events.hpp"
#include "runtime/wire/dial.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <fstream>
#include <thread>

#include <unistd.h>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;
namespace fs = std::filesystem;

constexpr auto dial_patience = 10s;
constexpr auto dial_interval = 1s;
constexpr auto visit_interval = 100ms;

/// Of one that was started for one run, with a head that came without it.
constexpr std::chrono::nanoseconds patience_after_visit = 1min;

void say(const std::string& text) {
  std::fputs((text + "\n").c_str(), stderr);
}

/// The part in one run: a process of this program, while it lives.
class run_part {
public:
  run_part(const nlohmann::json& order, const host_service_settings& settings,
           int listener) {
    auto file = folder_.path() / "scenario.toml";
    std::ofstream out{file};
    out << order.at("scenario").get<std::string>() << std::flush;
    if (!out)
      throw error(
        fmt::format("{}: cannot be written; is the disk full?", file.string()));
    auto peers = peers_from(order.at("peers"));
    // The head's host is where this one found it.
    for (auto& x : peers)
      if (x.address.empty())
        x.address = settings.head.host;
    placement where{order.at("process of node"), order.at("processes")};
    auto count = where.processes();
    join_order own{
      order.at("process"), std::move(where), std::vector<int>(count + 1, -1),
      network_order{order.at("id"), fs::absolute(settings.identity).string(),
                    listener, std::move(peers)}};
    own.life = order.at("life");
    outlives_head_ = own.head_changes = order.at("head changes");
    check_name(own.network->run);
    own.states
      = state_files_in(fs::absolute(settings.recordings), own.network->run);
    auto run = order.value("recording", std::string{});
    own.run = run;
    if (order.contains("reports")) {
      auto results = results_of(settings, own.network->run);
      own.standby = {-1,
                     -1,
                     0,
                     1,
                     order["reports"],
                     results.string(),
                     silence_from(order.at("silence"))};
      if (!run.empty())
        own.part = (results / "part").string();
    } else if (!run.empty()) {
      recording_ = part_file(settings, run, own.process);
      own.part = recording_.string();
    }
    process_.emplace(start_joining(file, order.at("threads"), own,
                                   silence_from(order.at("silence"))));
  }

  /// How it ended, if it has.
  std::optional<std::string> ended() {
    auto result = process_->loss();
    auto words = folder_.path() / last_words_file;
    if (result && fs::exists(words))
      *result += ": " + text_of_file(words);
    return result;
  }

  /// Whether its run goes on when the head is gone.
  bool outlives_head() const noexcept { return outlives_head_; }

  void kill() { process_->finish(std::chrono::milliseconds{0}); }

  /// Where its process records; empty if it does not.
  const fs::path& recording() const noexcept { return recording_; }

private:
  static void check_name(const std::string& run) {
    if (!std::ranges::all_of(run, [](char c) {
          return std::isalnum(static_cast<unsigned char>(c)) != 0;
        }))
      throw error("the name of the run's recording is no name");
  }

  static fs::path part_file(const host_service_settings& settings,
                            const std::string& run, uint32_t process) {
    check_name(run);
    return fs::absolute(settings.recordings)
           / fmt::format("{}-part-{}.caps", run, process);
  }

  /// Where a run is reported whose head was on another host.
  static fs::path results_of(const host_service_settings& settings,
                             const std::string& run) {
    check_name(run);
    return fs::absolute(settings.recordings) / fmt::format("{}-results", run);
  }

  bool outlives_head_ = false;
  fs::path recording_;
  scratch_folder folder_;
  std::optional<child_process> process_;
};

/// Ends a part for good; returns what its process has recorded, if it has.
std::optional<part_offer> let_go(std::optional<run_part>& part) {
  auto file = part->recording();
  part.reset();
  if (file.empty() || !fs::exists(file))
    return std::nullopt;
  try {
    complete_recording(file);
  } catch (const error& e) {
    say(fmt::format("warning: {}", e.what())); // the rest is good still
  }
  return part_offer{file};
}

bool interrupted(const host_service_settings& x) {
  return x.interrupted != nullptr && *x.interrupted;
}

class host_service {
public:
  explicit host_service(const host_service_settings& settings)
    : settings_(settings), own_(load_identity(settings.identity)), tls_(own_),
      listener_(listen_at(settings.listen)) {}

  ~host_service() { ::close(listener_); }

  host_service(const host_service&) = delete;
  host_service& operator=(const host_service&) = delete;

  void serve() {
    std::string told;
    auto patience = settings_.patience;
    auto give_up = patience == patience.zero() ? clock::time_point::max()
                                               : clock::now() + patience;
    while (!interrupted(settings_)) {
      if (told.empty())
        say(told = fmt::format("host {} waits for a head at {}",
                               own_.subject.name, settings_.head.text()));
      try {
        auto talk = visit();
        told.clear();
        give_up = clock::time_point::max();
        if (take_part(talk) && (settings_.once || leaves_))
          return;
        // The run that this was started for will hardly come any more.
        if (settings_.once)
          give_up = clock::now() + (patience = patience_after_visit);
      } catch (const not_now&) {
        // Nothing to talk about.
      } catch (const error& e) {
        auto text = fmt::format("warning: {}", e.what());
        if (told != text)
          say(told = text);
      }
      if (clock::now() > give_up)
        throw error(fmt::format("host {}: there was no head at {} within {}",
                                own_.subject.name, settings_.head.text(),
                                to_text(patience)),
                    exit_code::lost);
      std::this_thread::sleep_for(dial_interval);
    }
  }

private:
  host_talk visit() {
    auto place = dial(settings_.head, tls_, {"", cluster_role::head},
                      {{"host", own_.subject.name},
                       {"version", version_text()},
                       {"threads", settings_.threads},
                       {"gpus", count_gpus()},
                       {"port", port_of(listener_)}},
                      clock::now() + dial_patience);
    say(fmt::format("host {}: joined {} at {}", own_.subject.name,
                    place.subject.name, settings_.head.text()));
    return host_talk{std::move(place.stream)};
  }

  /// Listens to a head until it is gone; returns whether there was a run.
  bool take_part(host_talk& talk) {
    std::optional<run_part> part;
    std::optional<run_part> standby;
    std::optional<part_offer> recording;
    auto last_moment = clock::time_point::max();
    bool was_there = false;
    try {
      while (!interrupted(settings_) && (part || recording || !leaves_)) {
        wait_at(talk.handle(), !talk.flush(), clock::now() + visit_interval);
        while (auto letter = talk.take()) {
          if (recording)
            hand_over(recording, *letter, talk);
          if (letter->contains("run") && !part) {
            recording.reset(); // a process that comes back goes on with it
            last_moment = clock::time_point::max();
            begin(letter->at("run"), part, talk);
            was_there = true;
          }
          leaves_ = leaves_ || letter->contains("leave");
          if (letter->contains("standby"))
            standby.emplace(letter->at("standby"), settings_, -1);
          if (letter->contains("over"))
            last_moment
              = clock::now()
                + std::chrono::milliseconds{letter->at("over").get<int64_t>()};
        }
        if (part && clock::now() > last_moment)
          part->kill();
        if (standby && (leaves_ || standby->ended()))
          standby.reset();
        if (part)
          if (auto how = part->ended()) {
            say(
              fmt::format("host {}: its process {}", own_.subject.name, *how));
            nlohmann::json end{{"ended", *how}};
            recording = let_go(part);
            if (recording)
              end["part"] = recording->description();
            talk.post(end);
          }
      }
    } catch (const error& e) {
      auto goes_on = part && part->outlives_head();
      if (part)
        say(fmt::format("host {}: the head {}; its run {}", own_.subject.name,
                        e.what(), goes_on ? "goes on" : "ends here"));
      if (goes_on)
        outlive(part, standby);
    } catch (const nlohmann::json::exception&) {
      say("warning: the head sent an order that cannot be understood");
    }
    if (part)
      recording = let_go(part);
    if (leaves_)
      say(fmt::format("host {}: has left; `caps_runtime join` takes part again",
                      own_.subject.name));
    if (recording)
      say(fmt::format("host {}: its part of the recording stays in {}; "
                      "`caps_runtime merge` takes it",
                      own_.subject.name, recording->file().string()));
    return was_there;
  }

  /// Lets processes go on whose run has another head, or looks for one.
  void outlive(std::optional<run_part>& part,
               std::optional<run_part>& standby) const {
    auto lives
      = [](std::optional<run_part>& x) { return x && !x->ended().has_value(); };
    while ((lives(part) || lives(standby)) && !interrupted(settings_))
      std::this_thread::sleep_for(visit_interval);
  }

  /// A letter of the head about what was recorded here.
  void hand_over(std::optional<part_offer>& recording,
                 const nlohmann::json& letter, host_talk& talk) const {
    if (auto piece = recording->answer(letter))
      talk.post(*piece);
    if (!letter.contains("part taken"))
      return;
    if (leaves_)
      say(fmt::format("host {}: the head has its part of the recording; {} is "
                      "only needed to take part in this run again",
                      own_.subject.name, recording->file().string()));
    else
      remove_part(recording->file());
    recording.reset();
  }

  void begin(const nlohmann::json& order, std::optional<run_part>& part,
             host_talk& talk) {
    try {
      part.emplace(order, settings_, listener_);
      say(fmt::format("host {}: takes part in '{}' as process {}",
                      own_.subject.name, order.value("name", std::string{}),
                      order.at("process").get<uint32_t>()));
    } catch (const std::exception& e) {
      talk.post({{"ended", std::string{"cannot start: "} + e.what()}});
    }
  }

  host_service_settings settings_;
  identity own_;
  tls_context tls_;
  int listener_;
  /// Whether this host was let go from a run that goes on.
  bool leaves_ = false;
};

void enrol_here(const host_service_settings& settings) {
  auto token = token_from(settings.token);
  if (fs::exists(settings.identity / "host.key")) {
    auto own = load_identity(settings.identity);
    if (fingerprint_of(own.authority.get()) == token.authority_fingerprint)
      return; // is in already
    throw input_error(fmt::format("{}: this host has an identity of another "
                                  "cluster; name another folder with "
                                  "--identity",
                                  settings.identity.string()));
  }
  auto key = make_key();
  bool told = false;
  while (!interrupted(settings)) {
    try {
      auto taken
        = enrol(settings.head, token, key.get(), clock::now() + dial_patience);
      store_identity(settings.identity, taken.authority, taken.certificate,
                     key.get());
      break;
    } catch (const not_now&) {
      if (!told)
        say(fmt::format("waits for a head at {} to be taken in",
                        settings.head.text()));
      told = true;
      std::this_thread::sleep_for(dial_interval);
    }
  }
  if (interrupted(settings))
    return;
  say(fmt::format("{}: taken in as host {}", settings.identity.string(),
                  load_identity(settings.identity).subject.name));
}

} // namespace

void serve_runs(const host_service_settings& settings) {
  if (!settings.token.empty())
    enrol_here(settings);
  if (!interrupted(settings))
    host_service{settings}.serve();
}

} // namespace caps
