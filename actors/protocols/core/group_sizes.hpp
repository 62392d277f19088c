#pragma once

#include "actors/node/field_growth.hpp"
#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/field_types.hpp"
#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/named_values.hpp"
#include "models/tensor/field_size.hpp"

#include <optional>
#include <string>
#include <vector>

// With [target], a run trains a small proxy model but charges each message as
// if it came from the large target model. This file says how the tensors that
// nodes and groups add to messages are scaled for that.

namespace caps {

/// Returns the rules that precede a protocol's own `field_sizes`. A fixed field
/// keeps its size, and a proportional one grows with the number of parameters.
/// "node/" and "state/" name what a joining node copies. Buffers keep their
/// size, because a target model describes none.
inline std::vector<field_size> group_field_sizes() {
  return as_optional({field_size::fixed(buffers_field),
                      field_size::fixed(counters_field),
                      field_size::fixed(missing_field),
                      field_size::fixed(std::string{"*"} + typed::text_suffix),
                      field_size::fixed("node/buffers"),
                      field_size::fixed("state/ring_result.value.buffers"),
                      field_size::proportional("node/optimizer.*"),
                      field_size::proportional("state/outer.*")});
}

/// Sets the factor by which a field of an outgoing message would be larger for
/// the target model; see `node_context::growth_of_average`. Does nothing if
/// `growth` is unset.
inline void set_growth(named_values& values, std::string_view field,
                       std::optional<double> growth) {
  if (growth)
    values.set({std::string{growth_prefix}.append(field), *growth});
}

} // namespace caps
