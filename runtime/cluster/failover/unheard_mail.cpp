#include "runtime/cluster/failover/unheard_mail.hpp"

#include "messages/has_any_type.hpp"
#include "messages/membership.hpp"
#include "messages/types.hpp"

#include <algorithm>
#include <iterator>

namespace caps {

namespace {

/// What is said again soon, or was an answer to a head that is gone.
bool is_of_the_moment(const caf::message& x) {
  return has_any_type<progress, link_report, snapshot_marker, view_bound>(x);
}

/// What another head has to know as long as the run goes on.
bool stays(const caf::message& x) {
  return has_any_type<node_finished, node_failed, node_joined>(x)
         || (x.match_elements<node_snapshot>()
             && x.get_as<node_snapshot>(0).final);
}

/// Whether it tells of a position or a round that is measured once all have
/// reached it.
bool is_measured(const caf::message& x) {
  return has_any_type<node_snapshot, node_report>(x);
}

bool is_heard(const caf::message& x, const commit_ack& last) {
  if (x.match_elements<node_snapshot>())
    return x.get_as<node_snapshot>(0).position <= last.position;
  return x.match_elements<node_report>()
         && x.get_as<node_report>(0).stamp.step <= last.round;
}

} // namespace

bool unheard_mail::passes(node_id from, node_id to,
                          const caf::message& content) {
  if (!is_of_the_moment(content))
    letters_.push_back({from, to, content});
  return !waits_;
}

void unheard_mail::forget(const commit_ack& x) {
  auto end = letters_.begin()
             + static_cast<std::ptrdiff_t>(std::min(older_, letters_.size()));
  // Whoever has heard of a position has heard all that was said before.
  auto last
    = std::find_if(std::make_reverse_iterator(end), letters_.rend(),
                   [&](const letter& y) { return is_heard(y.content, x); });
  auto heard
    = std::remove_if(letters_.begin(), last.base(), [&](const letter& y) {
        if (stays(y.content))
          return false;
        return !is_measured(y.content) || is_heard(y.content, x);
      });
  letters_.erase(heard, last.base());
  older_ = letters_.size();
}

} // namespace caps
