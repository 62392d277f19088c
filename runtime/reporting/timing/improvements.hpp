#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <string>
#include <vector>

namespace caps {

/// A scenario in which one class of resources is better. Improving only one of
/// several equal links or nodes would gain nothing.
struct improvement {
  /// Such as "twice the uplinks".
  std::string name;
  scenario changed;
  /// The arguments of `--set` that turn the original scenario into `changed`.
  std::vector<std::string> settings;
  /// The names of the earlier improvements that it combines, for resources that
  /// limit a run only together.
  std::vector<std::string> parts{};
};

/// Lists an improvement for each class of resources that the plan limits.
std::vector<improvement> improvements_of(const run_plan& plan);

} // namespace caps
