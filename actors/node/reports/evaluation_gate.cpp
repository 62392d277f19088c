// Suspends a node while the evaluator is behind, so that unscored models do not
// pile up in memory. Only the real clock needs this. The gate is closed while
// the evaluator tells all nodes to wait, or while this node has
// `unscored_reports_max` unscored reports and evaluations are not scheduled by
// time. After a suspension, the node's timers are postponed, so that it does
// not time out on nodes that were suspended too.

#include "actors/node/reports/evaluation_gate.hpp"

#include <algorithm>
#include <utility>

namespace caps {

void evaluation_gate::update(const evaluator_status& status, int64_t step,
                             time_point now) {
  // A confirmation may be meant for the node's previous incarnation.
  if (status.confirms_report && unconfirmed_ > 0)
    --unconfirmed_;
  if (!std::exchange(must_wait_, status.must_wait))
    suspended_at_ = now;
  else if (!must_wait_)
    postpone_timers(step, now);
  handle_held();
}

void evaluation_gate::open_after_snapshot() {
  is_closed_for_snapshot_ = false;
  handle_held();
}

void evaluation_gate::open_after_stop() {
  is_closed_for_stop_ = false;
  handle_held();
}

void evaluation_gate::handle_held() {
  while (!held_.empty() && !is_closed()) {
    auto handle = std::move(held_.front());
    held_.pop_front();
    handle();
  }
}

void evaluation_gate::postpone_timers(int64_t step, time_point now) {
  // Limit the postponements per step. Otherwise a node that is stuck, while the
  // others keep causing suspensions, would never time out.
  constexpr int64_t postponements_max = 3;
  if (std::exchange(postponed_step_, step) != step)
    postponements_ = 0;
  if (++postponements_ > postponements_max)
    return;
  auto grace = std::min(now - suspended_at_, training_.communication.timeout);
  timers_resume_at_ = std::max(timers_resume_at_, now + grace);
}

std::chrono::nanoseconds evaluation_gate::timer_delay(time_point now) const {
  return std::max(timers_resume_at_, now) - now;
}

} // namespace caps
