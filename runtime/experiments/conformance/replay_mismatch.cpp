// Explains to a protocol's author why a replay differs from its recording, for
// the conformance suite's checks of snapshots and forks.

#include "runtime/experiments/conformance/replay_mismatch.hpp"

#include "actors/protocols/core/role_base.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/rerun.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace caps {

namespace {

/// Whether the event's message differs, rather than its receiver's reaction.
bool is_other_message(const divergence& mismatch) {
  const auto& recorded = mismatch.recorded;
  const auto& now = mismatch.now;
  return recorded.source >= 0 && recorded.source != recorded.destination
         && (!now || now->digest != recorded.digest
             || now->message != recorded.message || now->sent != recorded.sent);
}

std::string declared_state_of(recording_file& file, const run_plan& plan,
                              node_id id) {
  rerun nodes{plan, /*threads=*/1, load_rerun_inputs(file, plan)};
  std::set<std::string> names;
  if (auto code = dynamic_cast<role_base*>(nodes.at(id).current_protocol()))
    names = code->declared_state().own_names();
  return names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "));
}

} // namespace

std::string explain_mismatch(recording_file& file, const run_plan& plan,
                             const divergence& mismatch,
                             std::optional<int64_t> restored_after) {
  const auto& event = mismatch.recorded;
  if (!restored_after || event.sequence <= *restored_after)
    return fmt::format("A replay differs from the run at {}.\n{}",
                       event_text(event), nondeterminism_advice);
  auto is_message = is_other_message(mismatch);
  auto id = static_cast<node_id>(is_message ? event.source : event.destination);
  auto kind = plan.nodes.at(static_cast<size_t>(id)).role;
  return fmt::format(
    "Restored from a snapshot after event {}, node {} (a {}) {} than in the "
    "original run, at {}.\nThe usual cause is a member that changes, but is "
    "missing from state(), or in Python from the attribute 'state'. This role "
    "declares: {}. Replace a random generator of your own by node().stream().",
    *restored_after, id,
    kind == node_role::peer     ? "peer"
    : kind == node_role::worker ? "worker"
                                : "server",
    is_message ? "sends other messages" : "behaves differently",
    event_text(event), declared_state_of(file, plan, id));
}

} // namespace caps
