#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace caps {

/// Declares how the size of a tensor in a message follows the model. A run with
/// a `target_model` multiplies the actual size by
/// elements(target) / elements(proxy).
struct field_size {
  /// The name of a field, or "kind/name" for one kind of message. The vector of
  /// a group's `average` is "average/" and the handler that continues. State
  /// that a joining node copies is "state/name". May be a glob pattern.
  std::string name;
  /// Returns the number of elements for a model. In a message to or from a
  /// server, it gets the server's slice. Null if the size is fixed.
  std::function<int64_t(const parameter_layout&)> elements{};
  /// Whether to refuse a target of which only the parameter count is known.
  bool needs_shapes = true;

  /// The field has the same bytes for every model, like counts per class.
  static field_size fixed(std::string field) {
    return {std::move(field), nullptr, false};
  }

  /// The field grows with the number of parameters, like a sample of them.
  static field_size proportional(std::string field) {
    return {std::move(field), &parameter_layout::numel, false};
  }
};

} // namespace caps
