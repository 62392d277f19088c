#pragma once

#include "runtime/scenario/scenario.hpp"

#include <optional>
#include <string>
#include <vector>

// If the server adds the noise of client-level privacy, epsilon assumes that
// one client moves a round's sum by at most the clipping norm. A client must
// therefore have no say in whether, when or with what weight another counts.
// Every client does affect how long a round takes, so nothing that enters a sum
// may depend on the time. `client_group` refuses the same of a protocol's code.

namespace caps {

/// Returns the error for a setting by which one client can change the
/// contribution of others; nothing if the server adds no noise.
std::optional<std::string> find_client_coupling(const scenario& scenario);

/// Call it before training. It is not part of planning, because stored runs
/// with such a setting must still open.
/// @throws input_error if `find_client_coupling` finds a setting
void require_independent_clients(const scenario& scenario);

/// The same for the `--set` arguments of a fork.
void require_independent_clients(const scenario& scenario,
                                 const std::vector<std::string>& changes);

} // namespace caps
