#pragma once

#include "runtime/scenario/plugin/components.hpp"

#include <string>

namespace caps {

/// Generates the Markdown reference of all scenario keys, with type, default
/// and description.
std::string document_scenario(const components& registry);

/// Generates the Markdown table of the objectives that the protocols declare
/// for their default options.
std::string document_objectives(const components& registry);

/// Lists all components of one kind ("protocols", "models", ..., "compressors")
/// with their options, as plain text.
/// @throws input_error for an unknown kind
std::string list_components(const components& registry, std::string_view kind);

/// Like `list_components`, as a JSON object.
std::string list_components_json(const components& registry,
                                 std::string_view kind);

} // namespace caps
