#include "runtime/cluster/control/standby_post.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/control/adopted_member.hpp"
#include "runtime/cluster/control/process_admission.hpp"
#include "runtime/cluster/control/standby_line.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/cluster/transport/fd_passing.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <utility>

#include <poll.h>
#include <unistd.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// Between two looks whether the head gives a sign of life, in milliseconds.
constexpr int look_interval = 100;

/// A longer time between two looks says that this process was stopped.
constexpr std::chrono::steady_clock::duration awake_max = 1s;

constexpr auto dial_patience = 10s;

std::unique_ptr<byte_stream> talk_to_head(const launch_spec& order) {
  if (!order.network)
    return std::make_unique<plain_stream>(order.standby->channel);
  const auto& network = *order.network;
  const auto& head = network.peers.back();
  tls_context tls{load_identity(network.identity)};
  auto there
    = dial({head.address, head.port}, tls, {head.name, cluster_role::head},
           process_request(network.run, order.process, order.incarnation),
           std::chrono::steady_clock::now() + dial_patience);
  return std::move(there.stream);
}

unique_fd open_head(const standby_order& x) {
  try {
    return x.head > 0 ? open_pidfd(static_cast<pid_t>(x.head)) : unique_fd{};
  } catch (const error&) {
    return {}; // it died while this process began
  }
}

} // namespace

standby_post::standby_post(const launch_spec& order,
                           const std::atomic<bool>& interrupted)
  : interrupted_(interrupted),
    box_(talk_to_head(order), standby_letter_bytes_max),
    files_(order.standby->files), head_(open_head(*order.standby)),
    allowed_(order.standby->allowed) {
  // It has started this process.
  allowed_.record_heartbeat({});
  if (!order.network) {
    known_.files.resize(order.where.processes());
    pulse_.emplace(::dup(STDIN_FILENO), std::function<void()>{}, allowed_);
  }
  thread_ = std::jthread{[this](const std::stop_token& x) { listen(x); }};
}

std::optional<inheritance> standby_post::wait() {
  ready_ = true;
  thread_.join();
  if (over_ || interrupted_)
    return std::nullopt;
  if (known_.told->size() == 0
      || !std::ranges::all_of(known_.files, &member_files::complete))
    throw error("the head of the run is gone before it has told enough to go "
                "on from",
                exit_code::lost);
  return std::move(known_);
}

void standby_post::listen(const std::stop_token& stop) {
  while (!over_ && !gone_ && !interrupted_ && !stop.stop_requested()) {
    std::array<pollfd, 2> what{
      {{box_.handle(), POLLIN, 0}, {files_.get(), POLLIN, 0}}};
    ::poll(what.data(), what.size(), look_interval);
    say_ready();
    take_files();
    take_letters();
    look_for_signs();
  }
  take_files();
}

void standby_post::say_ready() {
  if (!ready_ || std::exchange(said_ready_, true))
    return;
  try {
    box_.post({{"ready", true}});
  } catch (const error&) {
    // The head is gone; what it had said is still to be read.
  }
}

void standby_post::take_files() {
  while (auto x = files_ ? receive_fd(files_.get()) : std::nullopt) {
    unique_fd file{x->file};
    auto process = x->number / member_files::kinds;
    if (process < known_.files.size())
      known_.files[process].all[x->number % member_files::kinds]
        = std::move(file);
  }
}

void standby_post::take_letters() {
  try {
    while (auto letter = box_.take()) {
      allowed_.record_heartbeat(std::exchange(silent_, clock::duration{0}));
      if (letter->contains("over"))
        over_ = true;
      else if (letter->contains("told"))
        known_.told->add(*letter);
    }
  } catch (const error&) {
    gone_ = true;
  }
}

/// Of a head on this machine, its heartbeat tells, which nothing holds up; of
/// one on another host, its letters.
void standby_post::look_for_signs() {
  if (pulse_) {
    // One that wakes up again must not find another head.
    if (pulse_->lost() && head_)
      kill_process(head_.get());
    return;
  }
  auto now = clock::now();
  silent_ += std::min(now - last_look_, awake_max);
  last_look_ = now;
  gone_ = gone_ || silent_ >= allowed_.limit();
}

} // namespace caps
