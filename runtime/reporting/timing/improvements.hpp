// The hypothetical improvements, such as faster links, whose time savings a
// report measures.

#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <string>
#include <vector>

namespace caps {

/// A variant of a scenario in which one class of resources is better, such as
/// all uplinks. `find_speedups` simulates each variant to explain why a run is
/// slow. A whole class changes, because improving only one of several equal
/// links or nodes would gain nothing.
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

/// Lists the improvements that apply to `plan`. For example, there is no "twice
/// the uplinks" if the uplinks are unlimited.
std::vector<improvement> improvements_of(const run_plan& plan);

} // namespace caps
