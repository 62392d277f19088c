// Exchanges heartbeats with another process over a socket and detects its
// failure. A parent and its child, such as a node process, watch each other
// this way.

#include "runtime/os/heartbeat.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "runtime/os/idle_timeout.hpp"
#include <sys/socket.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

constexpr heartbeat::duration beat_interval = 100ms;

/// A longer gap between two heartbeats means that this process or the machine
/// was suspended. Only this much of a gap counts as the peer's silence.
constexpr heartbeat::duration heartbeat_gap_max = 1s;

} // namespace

heartbeat::heartbeat(int socket, std::function<void()> on_lost,
                     failure_detector detector, pid_t peer)
  : socket_(socket), on_lost_(std::move(on_lost)),
    detector_(std::move(detector)), peer_(peer),
    thread_([this](const std::stop_token& stop) { work(stop); }) {}

bool heartbeat::beat() const {
  constexpr char sign = 0;
  // Errors are ignored: a full buffer means that the peer is not reading.
  static_cast<void>(
    ::send(socket_.get(), &sign, 1, MSG_DONTWAIT | MSG_NOSIGNAL));
  char signs[256];
  bool heard = false;
  while (::recv(socket_.get(), signs, sizeof signs, MSG_DONTWAIT) > 0)
    heard = true;
  return heard;
}

void heartbeat::work(const std::stop_token& stop) {
  using clock = std::chrono::steady_clock;
  std::mutex mutex;
  std::condition_variable_any wake;
  std::unique_lock lock{mutex};
  duration silent{0};
  auto last = clock::now();
  // The longer startup timeout applies until the first heartbeat.
  if (beat())
    detector_.record_heartbeat(silent);
  while (silent < detector_.limit()) {
    if (wake.wait_for(lock, stop, beat_interval, [] { return false; })
        || stop.stop_requested())
      return;
    auto now = clock::now();
    // A peer that is late but busy is not lost, so that time does not count.
    if (silent < 2 * beat_interval || !is_any_process_busy({peer_}))
      silent += std::min(now - last, heartbeat_gap_max);
    last = now;
    if (beat())
      detector_.record_heartbeat(std::exchange(silent, duration{0}));
  }
  silent_for_ = silent;
  lost_ = true;
  if (on_lost_)
    on_lost_();
}

} // namespace caps
