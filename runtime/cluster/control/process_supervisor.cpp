#include "runtime/cluster/control/process_supervisor.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// The backoff keeps growing while a process fails sooner than this.
constexpr auto backoff_reset_uptime = 10s;
constexpr std::chrono::steady_clock::duration restart_backoff_min = 100ms;
constexpr std::chrono::steady_clock::duration restart_backoff_max = 10s;

} // namespace

process_supervisor::process_supervisor(process_group& all, events what)
  : all_(all), events_(std::move(what)), incarnations_(all.members.size()) {
  for (auto& x : incarnations_)
    x.began = x.seen = clock::now();
}

void process_supervisor::poll(bool may_restart) {
  for (size_t i = 0; i < incarnations_.size(); ++i) {
    auto& x = incarnations_[i];
    if (!x.lost) {
      if (auto why = all_.members[i]->loss())
        lose(i, *why);
      else
        x.seen = clock::now();
    } else {
      all_.members[i]->poll_cleanup();
      if (may_restart && all_.restart_member && clock::now() >= x.again)
        restart_member(i);
    }
  }
  if (all_.next_arrival)
    while (auto x = all_.next_arrival())
      events_.arrived(x->process, std::move(x->stream));
}

void process_supervisor::lose(size_t process, const std::string& why) {
  auto& x = incarnations_[process];
  x.lost = true;
  auto now = clock::now();
  if (now - x.began >= backoff_reset_uptime)
    x.pause = 0ms;
  x.again = now + x.pause;
  x.pause
    = std::min(restart_backoff_max, std::max(restart_backoff_min, 2 * x.pause));
  events_.lost(process, why,
               std::max<std::chrono::nanoseconds>(
                 now - x.seen, all_.members[process]->silent_for()));
}

void process_supervisor::restart_member(size_t process) {
  auto& x = incarnations_[process];
  x.began = x.seen = clock::now();
  try {
    if (!all_.restart_member(all_, process)) {
      x.again = x.began + restart_backoff_min;
      return;
    }
    x.lost = false;
    events_.note(fmt::format("restarting {}", all_.members[process]->name()));
  } catch (const error& e) {
    events_.note(fmt::format("cannot restart {}: {}",
                             all_.members[process]->name(), e.what()));
    x.again = x.began + restart_backoff_max;
  }
}

} // namespace caps
