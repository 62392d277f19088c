// The node processes of a run, as the head sees them. It launches them through
// their hosts' agents, restarts lost ones if membership is elastic, and finally
// collects each host's recording file (its part). Callbacks of other threads
// are posted to `io_`, and run in `wait`.

#include "runtime/cluster/control/process_group.hpp"

#include "actors/clock/virtual_clock.hpp"
#include "messages/base/checksums.hpp"
#include "messages/base/options.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/cluster/control/file_state_store.hpp"
#include "runtime/cluster/control/part_transfer.hpp"
#include "runtime/cluster/control/pinned_files.hpp"
#include "runtime/engine/execution/resumed_run.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/this_process.hpp"
#include "runtime/recording/store/recording_part.hpp"
#include "runtime/scenario/writer.hpp"

#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/post.hpp>

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <span>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// How long a process may load before the user is told. The delay doubles after
/// each note.
constexpr auto first_loading_note = 30s;

/// Time for the process of a leaving host to exit.
constexpr auto leave_grace = 5s;

/// The backoff keeps growing while a process fails sooner than this.
constexpr auto backoff_reset_uptime = 10s;
constexpr std::chrono::steady_clock::duration restart_backoff_min = 100ms;
constexpr std::chrono::steady_clock::duration restart_backoff_max = 10s;

/// Returns the heartbeat timeout of the node processes; zero for an adaptive
/// one.
/// @param rules null if membership is fixed
caf::timespan failure_timeout_of(const membership_rules* rules) {
  // Heartbeats are sent every 100 ms, or every 250 ms between hosts.
  constexpr auto least = 500ms;
  if (rules == nullptr)
    return heartbeat::limit;
  if (rules->adaptive)
    return {};
  if (rules->deadline < least)
    throw input_error(
      fmt::format("membership.failure_timeout: must be at least {} in "
                  "a multi-process run, found {}",
                  to_text(least), to_text(rules->deadline)));
  return rules->deadline;
}

std::optional<int64_t> resume_time_of(const run_snapshot* from) {
  if (from == nullptr)
    return std::nullopt;
  std::chrono::nanoseconds now{0};
  auto reader = reader_of_run(*from);
  visit_value(reader, "now", now);
  return (now - virtual_start).count();
}

/// Whether `part_file` is `earlier` with more events, and not a new one.
bool continues_part(const std::filesystem::path& part_file,
                    const std::filesystem::path& earlier) {
  try {
    return recording_file{part_file}.meta("created")
           == recording_file{earlier}.meta("created");
  } catch (const error&) {
    return false;
  }
}

} // namespace

uint64_t gpu_set_id() {
  auto text = monotonic_clock_id() + boost::asio::ip::host_name();
  for (auto name :
       {"CUDA_VISIBLE_DEVICES", "SLURM_JOB_GPUS", "SLURM_STEP_GPUS"})
    if (const auto* value = std::getenv(name))
      text += fmt::format(" {}={}", name, value);
  return hash_ranges(text);
}

/// Local processes use the head's output directory.
class process_group::local_delegate final : public agent_delegate {
public:
  local_delegate(const process_group& group, node_id nodes)
    : scenario_file_(group.settings_.scenario_file),
      part_paths_(group.part_paths_),
      states_(state_file_prefix(scenario_file_.parent_path())), nodes_(nodes) {}

  /// Deletes the node state files left by killed processes.
  ~local_delegate() override {
    // A store deletes the files of all nodes that it was asked about.
    file_state_store left{states_};
    for (node_id id = 0; id < nodes_; ++id)
      static_cast<void>(left.find(id));
  }

  std::filesystem::path prepare(launch_request& request) override {
    request.spec.states = states_;
    if (part_paths_)
      request.spec.part = part_paths_.file(request.spec.process);
    return scenario_file_;
  }

private:
  std::filesystem::path scenario_file_;
  recording_part_paths part_paths_;
  std::string states_;
  node_id nodes_;
};

process_group::process_group(const run_plan& plan, const run_settings& run,
                             settings group_settings)
  : settings_(std::move(group_settings)), part_paths_(run.parts),
    interrupted_(run.interrupted), is_elastic_(plan.membership != nullptr),
    members_(settings_.names.size()),
    delegate_(std::make_unique<local_delegate>(*this, plan.training.nodes)),
    plane_(settings_.network.has_value()) {
  request_.name = plan.scenario.name;
  // Hosts with their own data files need no permission for the head's test set.
  auto for_hosts = plan.scenario;
  omit_test_set(for_hosts);
  request_.scenario = to_toml(for_hosts);
  if (settings_.network)
    request_.file_digests = shared_file_digests(for_hosts);
  request_.failure_timeout = failure_timeout_of(plan.membership.get());
  request_.spec.network = settings_.network;
  request_.spec.run = part_paths_.run;
  request_.spec.resume_time = resume_time_of(run.from);
  request_.spec.resumes = run.resumes;
  request_.spec.prints_devices = run.prints_devices;
}

process_group::~process_group() {
  // Repeat until all actors have exited, because the monitor of a host that is
  // still in its handshake appears in `members_` only later.
  do {
    for (const auto& entry : members_)
      if (entry.monitor)
        caf::anon_send_exit(entry.monitor, caf::exit_reason::user_shutdown);
    wait(1ms);
  } while (plane_.system().registry().running() > 0);
}

// -- hosts --------------------------------------------------------------------

host_monitor_config process_group::monitor_config(size_t first, size_t count) {
  host_monitor_config result;
  result.on_process_exited = [this](const process_exited& message) {
    boost::asio::post(io_, [this, message] {
      auto text = message.reason;
      if (members_[message.process].is_local && message.pid != 0)
        text = fmt::format("(pid {}) {}", message.pid, text);
      else if (!message.failed)
        text = "(node process) " + text;
      lose({message.process, text, message.silent.count(), message.failed});
    });
  };
  result.on_closed = [=, this](const std::string& reason, auto silent) {
    boost::asio::post(io_, [=, this] {
      for (auto i = first; i < first + count; ++i) {
        members_[i].monitor = nullptr;
        members_[i].close_reason = reason;
        if (members_[i].is_running)
          lose({static_cast<uint32_t>(i), reason, silent.count()});
      }
    });
  };
  return result;
}

void process_group::add_local_host(size_t processes, const host_spec& host) {
  auto config = monitor_config(0, processes);
  config.agent = spawn_agent(plane_.system(),
                             {delegate_.get(),
                              {},
                              {std::move(settings_.forkserver),
                               std::bind_front(&process_group::attach, this)}});
  auto monitor = spawn_host_monitor(plane_, std::move(config));
  std::fill_n(members_.begin(), processes, member{monitor, host, true});
}

void process_group::add_remote_host(size_t process, host_spec host,
                                    agent_session session,
                                    std::function<void()> on_closed) {
  auto config = monitor_config(process, 1);
  config.interrupted = interrupted_;
  config.session = std::move(session);
  config.session.failure_timeout = request_.failure_timeout;
  if (part_paths_)
    config.part_file = part_paths_.file(process);
  config.on_peak_memory
    = std::bind_front(&memory_meter::add_host, settings_.memory, process);
  config.on_connected = [=, this](const host_monitor_actor& monitor) {
    boost::asio::post(io_, [=, this] {
      auto& entry = members_[process];
      entry.monitor = monitor;
      entry.host = host;
      entry.is_stopping = false;
      entry.restart_time = {};
    });
  };
  config.on_closed = [report = config.on_closed, on_closed](const auto&... xs) {
    report(xs...);
    on_closed();
  };
  spawn_host_monitor(plane_, std::move(config));
}

const host_spec* process_group::host_of(size_t process) const {
  return members_.at(process).monitor ? &members_[process].host : nullptr;
}

void process_group::attach(size_t process,
                           std::unique_ptr<byte_stream> stream) {
  boost::asio::post(io_, [this, process, opened = std::move(stream)]() mutable {
    members_[process].is_loading = false;
    if (members_[process].is_running)
      events_.arrivals.push_back({process, std::move(opened)});
  });
}

void process_group::request_leave(size_t process) {
  boost::asio::post(io_, [this, process] {
    events_.leaving.push_back(static_cast<uint32_t>(process));
  });
}

void process_group::warn(std::string text) {
  print_diagnostic("warning: {}\n", text);
  boost::asio::post(io_, [this, line = std::move(text)] {
    // A port scanner must not crowd out the warnings of the run itself.
    if (constexpr size_t reported_max = 10;
        reported_warnings_.size() < reported_max
        && reported_warnings_.insert(line).second)
      events_.warnings.push_back(line);
  });
}

void process_group::wait(std::chrono::milliseconds timeout) {
  io_.run_one_for(timeout);
  io_.poll();
}

// -- the run ------------------------------------------------------------------

void process_group::launch(size_t process) {
  auto& entry = members_[process];
  entry.is_running = entry.is_loading = entry.was_launched = true;
  entry.launch_time = clock::now();
  auto request = request_;
  request.threads = entry.host.threads;
  request.spec.process = static_cast<uint32_t>(process);
  request.spec.incarnation = entry.incarnation;
  auto sharing_gpus = [&](size_t end) {
    return static_cast<size_t>(std::ranges::count(
      std::span{members_}.first(end), entry.host.gpu_set,
      [](const member& other) { return other.host.gpu_set; }));
  };
  request.spec.devices
    = own_device_share().part(sharing_gpus(process), sharing_gpus(size()));
  // A host that left has already delivered a recording part. Set it aside, so
  // that the next download does not replace it; see `check_parts`.
  if (auto part_file = part_paths_.file(process);
      part_paths_ && !entry.is_local && exists(part_file))
    move_part(part_file,
              entry.earlier_parts.emplace_back(fmt::format(
                "{}.earlier-{}", part_file.string(), entry.incarnation)));
  caf::anon_send(entry.monitor, std::move(request));
}

void process_group::lose(process_lost report) {
  auto& entry = members_[report.process];
  entry.is_running = false;
  // Restart at once after a long uptime. A process that keeps failing waits
  // twice as long each time.
  if (clock::now() - entry.launch_time >= backoff_reset_uptime)
    entry.backoff = {};
  entry.restart_time = clock::now() + entry.backoff;
  entry.backoff
    = std::clamp(2 * entry.backoff, restart_backoff_min, restart_backoff_max);
  events_.losses.push_back({std::move(report), entry.incarnation++});
}

std::vector<std::unique_ptr<byte_stream>>
process_group::start(placement placement) {
  request_.spec.placement = std::move(placement);
  for (uint32_t i = 0; i < size(); ++i)
    members_[i].monitor ? launch(i) : lose({i, "has not joined yet"});
  // Loading has no time limit here, so tell the user which process is slow.
  std::vector<std::unique_ptr<byte_stream>> result(size());
  auto note_delay = first_loading_note;
  for (size_t i = 0; i < size(); ++i)
    while (members_[i].is_running && result[i] == nullptr) {
      if (clock::now() - members_[i].launch_time > note_delay) {
        print_diagnostic("note: {} is alive, and has been loading for {} s\n",
                         name_of(i), note_delay.count());
        note_delay *= 2;
      }
      wait(100ms);
      for (auto& arrived : std::exchange(events_.arrivals, {}))
        result[arrived.process] = std::move(arrived.stream);
      if (!is_elastic_ && !events_.losses.empty()) {
        const auto& first_loss = events_.losses.front().message;
        throw error(
          fmt::format("{} {}", name_of(first_loss.process), first_loss.text),
          exit_code::lost);
      }
    }
  return result;
}

process_group::events process_group::poll(std::chrono::milliseconds timeout,
                                          bool may_restart) {
  // A loss must be reported before the next incarnation starts.
  if (may_restart && is_elastic_ && events_.losses.empty())
    for (size_t i = 0; i < size(); ++i) {
      const auto& entry = members_[i];
      if (entry.is_running || !entry.monitor || entry.is_stopping
          || clock::now() < entry.restart_time)
        continue;
      auto verb = entry.was_launched ? "restarting" : "starting";
      print_diagnostic("note: {} {}\n", verb, name_of(i));
      launch(i);
      events_.restarts.push_back(static_cast<uint32_t>(i));
    }
  wait(timeout);
  return std::exchange(events_, {});
}

void process_group::stop(size_t process, stop_request request, bool leave) {
  auto& entry = members_[process];
  // All local processes share the monitor of process 0.
  if (!entry.monitor || std::exchange(entry.is_stopping, true)
      || (entry.is_local && process > 0))
    return;
  request.recording = entry.was_launched ? part_paths_.run : "";
  request.process = static_cast<uint32_t>(process);
  if (entry.is_loading)
    request.starting.push_back(request.process);
  caf::anon_send(entry.monitor, std::move(request), release_request{leave});
}

void process_group::dismiss(size_t process) {
  stop(process, {leave_grace}, /*leave=*/true);
}

void process_group::finish(exit_code outcome, std::chrono::milliseconds grace,
                           const std::vector<uint32_t>& starting) {
  // Wait only for the current monitors. A host that reconnects meanwhile gets a
  // new monitor, which has not been told to stop.
  auto awaited = members_;
  for (size_t i = 0; i < size(); ++i)
    stop(i,
         {.grace = grace,
          .starting = starting,
          .outcome = static_cast<uint8_t>(outcome)},
         false);
  for (size_t i = 0; i < size(); ++i)
    while (awaited[i].monitor && members_[i].monitor == awaited[i].monitor)
      wait(100ms);
  for (size_t i = 0; part_paths_ && i < size(); ++i)
    if (members_[i].was_launched && !members_[i].is_local)
      check_parts(i);
}

std::vector<launch_spec> process_group::unlaunched() const {
  std::vector<launch_spec> result;
  for (uint32_t i = 0; i < size(); ++i)
    if (!members_[i].was_launched)
      result.emplace_back(request_.spec).process = i;
  return result;
}

/// Warns of events that the recording will lack, and deletes the earlier parts
/// that the final part contains.
void process_group::check_parts(size_t process) const {
  const auto& entry = members_[process];
  auto print = [&](const std::string& text) {
    print_diagnostic("warning: {}: {}\n", name_of(process), text);
  };
  auto part_file = part_paths_.file(process);
  if (!exists(part_file))
    print("cannot collect its recording part: "
          + (entry.close_reason.empty() ? "the host offered none"
                                        : entry.close_reason));
  for (const auto& earlier : entry.earlier_parts)
    if (continues_part(part_file, earlier))
      remove_part(earlier);
    else
      print(
        "the recording lacks the events from before a host left; they are in "
        + earlier.string());
}

} // namespace caps
