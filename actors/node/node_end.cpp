// Node termination: completion, failure and crashes.

#include "actors/node/node.hpp"

#include "actors/node/node_events.hpp"
#include "models/base/options.hpp"
#include "models/training/finite.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

void node::stop() {
  if (phase_ == phase::away)
    crash_permanently(
      fmt::format("node {} was offline when the run was stopped", id()));
  else if (phase_ != phase::finished)
    handle({.kind = event_kind::stop}, {}, [this] { conclude(); });
}

void node::end_training() {
  // No later loss would reveal divergence in the last updates.
  if (ensure_finite("after its last step"))
    conclude();
}

bool node::ensure_finite(const std::string& when) {
  if (!trained_.are_finite()) {
    diverge("parameters are not finite " + when);
    return false;
  }
  // The training loss does not depend on running statistics.
  if (!buffers_are_finite(*environment_->model,
                          parameters().buffers().read())) {
    diverge("buffers are not finite " + when);
    return false;
  }
  return true;
}

void node::fail(error_code code, const std::string& text) {
  if (phase_ == phase::finished)
    return;
  if (events_.is_traced())
    events_.note(true, text);
  conclude();
  failure_ = node_failed{{}, static_cast<uint8_t>(code), text};
}

void node::diverge(const std::string& how) {
  fail(error_code::diverged,
       fmt::format("node {} diverged: its {}; a smaller optimizer.lr usually "
                   "helps",
                   id(), how));
}

void node::conclude() {
  if (phase_ == phase::finished)
    return;
  phase_ = phase::finished;
  ends_ = true;
}

void node::report_end() {
  send_snapshot(moment::end_of_training);
  record_weights(snapshot_reason::end);
  announce_end();
  if (!failure_) {
    caf::anon_send(coordinator_, node_finished{next_stamp()});
    return;
  }
  failure_->stamp = next_stamp();
  caf::anon_send(coordinator_, std::move(*failure_));
}

void node::schedule_crash() {
  send_after(std::max(duration{0}, *own_.crash_at - now()),
             caf::make_message(crash_due{*own_.crash_at}));
}

const std::optional<node::duration>& node::crash_time() const {
  const auto& next = environment_->changed;
  return applied_config_ == next
           ? own_.crash_at
           : next->at(static_cast<size_t>(own_.id)).crash_at;
}

void node::crash(const crash_due& x) {
  if (phase_ == phase::training && crash_time() == x.at)
    crash_permanently(
      fmt::format("node {} crashes at {} after {} steps, injected by [[fault]]",
                  id(), to_text(x.at), step()));
}

std::string node::crash_text() const {
  return fmt::format("node {} crashes at {} after {} steps", id(),
                     to_text(now()), step());
}

void node::crash_permanently(const std::string& why) {
  if (phase_ == phase::finished)
    return;
  // The other nodes' protocols are not notified: they must detect the crash.
  handle({.kind = event_kind::crash}, {}, [&] {
    auto text = why.empty() ? crash_text() : why;
    if (events_.is_traced())
      events_.note(true, text);
    send_snapshot(moment::crash);
    record_weights(snapshot_reason::end);
    phase_ = phase::finished;
    announce_end();
    caf::anon_send(coordinator_,
                   node_failed{next_stamp(),
                               static_cast<uint8_t>(error_code::node_crashed),
                               text});
  });
}

} // namespace caps
