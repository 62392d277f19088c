#pragma once

#include "runtime/cluster/failover/chronicle.hpp"

#include <nlohmann/json.hpp>

namespace caps {

/// Something that was told of a run, as a list: its kind and its fields. Real
/// numbers are their bits.
nlohmann::json to_json(const chronicle::entry& x);

/// Throws an exception for what is no such list.
chronicle::entry chronicle_entry_from(const nlohmann::json& x);

} // namespace caps
