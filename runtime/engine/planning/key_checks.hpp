#pragma once

#include "actors/node/protocol.hpp"
#include "runtime/scenario/reader.hpp"

#include <string>
#include <string_view>

// Validation across scenario keys: finds keys that conflict or have no effect.

namespace caps {

struct run_plan;

/// Refuses or resets the non-default keys that the protocol does not use. A key
/// is reset to its default if the protocol was chosen with higher precedence
/// than the key, so `--set protocol.name=fedavg` works on a file that has a
/// [topology].
/// @throws input_error for any other unused key
void reset_unused_keys(scenario& scenario, const used_settings& used,
                       const source_map& locations);

/// Throws `input_error` because entries `first` and `second` of [[table]]
/// configure the same node or edge, `description`.
[[noreturn]] void throw_duplicate_entry(std::string_view table,
                                        const std::string& description,
                                        size_t first, size_t second,
                                        const source_map& locations);

/// Returns advice for an error message: the line of C++ or Python with which a
/// protocol declares the Boolean `capability` of `protocol_factory`.
std::string how_to_declare(const scenario& scenario,
                           std::string_view capability);

/// Returns the findings of `locations`, followed by a warning for each
/// non-default key that has no effect or probably not the intended one.
findings find_ineffective_keys(const run_plan& plan, source_map locations);

/// Throws `input_error` for an explicit key that other keys would override.
/// Applies to new runs only, so that existing recordings still load.
void reject_overridden_keys(const loaded_scenario& loaded);

} // namespace caps
