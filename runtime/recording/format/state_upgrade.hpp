// Translates the run snapshots of earlier schema versions into today's fields.

#pragma once

#include "models/io/safetensors.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace caps {

/// Upgrades one state of a run snapshot, a safetensors file.
/// @param kind its `run_state_kind`
/// @throws error if the state is corrupt
std::string upgrade_state(std::string state, std::string_view kind,
                          int64_t version);

/// Upgrades the layout of the file that holds a whole run snapshot, but not the
/// states in it; see store/latest_snapshot.hpp.
tensor_file upgrade_snapshot_file(tensor_file file, int64_t version);

/// Whether today's nodes can handle the recorded events of that version in
/// their order. Those of schema 9 lack the timers that peers set after a step.
constexpr bool has_todays_events(int64_t version) {
  return version > 9;
}

} // namespace caps
