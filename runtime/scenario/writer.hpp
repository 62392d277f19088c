#pragma once

#include "runtime/scenario/scenario.hpp"

#include <map>
#include <string>

namespace caps {

/// Serializes a scenario with all keys explicit, so that it does not depend on
/// defaults. It omits only `training.epochs` beside another length. Parsing the
/// result gives the same scenario.
std::string to_toml(scenario x);

/// Returns the files and directories in the keys that are declared as paths or
/// code, by key, such as "edge[0].trace".
std::map<std::string, std::string> declared_paths(scenario x);

/// A TOML float, always with a fraction or an exponent.
std::string toml_real(double x);

/// A quoted TOML string.
std::string toml_string(std::string_view text);

} // namespace caps
