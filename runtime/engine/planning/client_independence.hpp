#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <string>
#include <vector>

// If the server adds the noise of client-level privacy, epsilon assumes that
// one client moves a round's sum by at most the clipping norm. A client must
// therefore have no say in whether, when or with what weight another counts.
// Every client does affect how long a round takes, so nothing that enters a sum
// may depend on the time. `client_group` refuses the same of a protocol's code.
// Likewise, DP-SGD assumes that one sample moves no other to another node.

namespace caps {

/// Call it before training. It is not part of planning, because stored runs
/// with such a setting must still open.
/// @throws input_error for a setting by which one client or sample can change
///   the contribution of others
void require_independence(const run_plan& plan);

/// The same for the `--set` arguments of a fork.
void require_independence(const scenario& scenario,
                          const std::vector<std::string>& changes);

/// Lets the rounds of a stored simulation end without some clients, as they did
/// in a release without this rule. A run on the real clock keeps the rule.
void allow_missing_clients(run_plan& plan);

} // namespace caps
