#include "runtime/cluster/control/standby_watch.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/control/standby_line.hpp"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// Between a standby's end and the start of the next one.
constexpr auto pause = 100ms;

/// Between two words to the processes of what was heard.
constexpr auto heard_interval = 100ms;

} // namespace

standby_watch::standby_watch(process_group& all, chronicle& told, events what)
  : all_(all), told_(told), events_(std::move(what)) {}

standby_watch::~standby_watch() {
  told_.alert({});
  if (all_.standby)
    all_.standby->finish();
}

void standby_watch::begin() {
  try {
    ready_ = false;
    all_.standby = all_.start_standby(all_);
    told_.alert([this, line = std::weak_ptr{all_.standby}] {
      if (auto x = line.lock())
        x->tell(told_);
    });
  } catch (const error& e) {
    events_.note(
      event_severity::warning,
      fmt::format("nobody could take the place of this process: {}", e.what()));
    again_ = clock::now() + 10s;
  }
}

void standby_watch::look() {
  auto now = clock::now();
  if (all_.standby)
    if (auto how = all_.standby->loss()) {
      events_.note(event_severity::warning,
                   fmt::format("{}, which stood by, {}; another one is started",
                               all_.standby->name(), *how));
      all_.standby.reset();
      again_ = now + pause;
    }
  if (!all_.standby && now >= again_)
    begin();
  auto heard = told_.heard();
  if (all_.standby) {
    if (!all_.standby->tell(told_))
      return;
    if (!ready_ && (ready_ = all_.standby->ready()))
      events_.note(event_severity::info,
                   fmt::format("{} stands by to take the place of the head",
                               all_.standby->name()));
  }
  if ((heard.position > last_.position || heard.round > last_.round)
      && now - acknowledged_ >= heard_interval) {
    acknowledged_ = now;
    last_ = heard;
    events_.heard(heard);
  }
}

} // namespace caps
