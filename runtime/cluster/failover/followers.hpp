#pragma once

#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "runtime/cluster/failover/chronicle.hpp"
#include "runtime/engine/plan.hpp"

#include <memory>
#include <set>

namespace caps {

// What the actors of another head begin with. Nodes tell again what theirs do
// not know.

/// @param gone nodes of processes that cannot tell anything any more
std::shared_ptr<const coordinator_state>
coordinator_after(const run_past& past, const std::set<node_id>& gone,
                  const run_plan& plan);

std::shared_ptr<const evaluator_state>
evaluator_after(const run_past& past, const std::set<node_id>& gone,
                const run_plan& plan);

} // namespace caps
