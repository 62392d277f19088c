#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Tells the runtime how the size of a message field depends on the model. A
/// protocol declares this for runs with a `target_model`, which train a small
/// proxy model but simulate the traffic of a large one. The simulated size is
/// the actual size times elements(target) / elements(proxy).
struct field_size {
  /// The field's name, or a glob pattern. Three qualified forms exist:
  /// - "kind/name" is the field in one kind of message only.
  /// - "average/handler" is the vector of a group's `average`, where `handler`
  ///   is the handler that receives the result.
  /// - "state/name" is state that a joining node copies.
  std::string name;
  /// Returns the field's number of elements for a model's layout. For a message
  /// to or from a parameter server, the argument is the layout of that server's
  /// slice. Null if the size does not depend on the model.
  std::function<int64_t(const parameter_layout&)> elements{};
  /// Whether `elements` reads the shapes of tensors. If so, a target model that
  /// is given only by its parameter count is refused.
  bool needs_shapes = true;
  /// Whether the field is sent only with some options. Otherwise, a run warns
  /// if no field had this name, because the name is then probably misspelled.
  bool is_optional = false;

  /// The field has the same bytes for every model, like counts per class.
  static field_size fixed(std::string field) {
    return {std::move(field), nullptr, false};
  }

  /// The field grows with the number of parameters, like a sample of them.
  static field_size proportional(std::string field) {
    return {std::move(field), &parameter_layout::numel, false};
  }
};

/// Returns `sizes` with `is_optional` set.
inline std::vector<field_size> as_optional(std::vector<field_size> sizes) {
  for (auto& size : sizes)
    size.is_optional = true;
  return sizes;
}

} // namespace caps
