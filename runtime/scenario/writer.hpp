#pragma once

#include "runtime/scenario/scenario.hpp"

#include <string>

namespace caps {

/// Serializes a scenario with all keys explicit, so that it does not depend on
/// defaults. Parsing the result gives the same scenario.
std::string to_toml(scenario x);

/// A TOML float, always with a fraction or an exponent.
std::string toml_real(double x);

/// A quoted TOML string.
std::string toml_string(std::string_view text);

} // namespace caps
