#pragma once

#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

struct generic_message;

/// The content of a message: tensors and scalars by name.
///
///     named_values x{{"weights", node.weights()}, {"count", 3}};
///
/// The tensors share their memory with the sender and must not be modified.
class named_values {
public:
  struct field {
    field(std::string name, at::Tensor value);

    /// Stores a scalar as a float64 tensor without dimensions.
    field(std::string name, double value);

    std::string name;
    at::Tensor value;
  };

  named_values() = default;
  named_values(std::initializer_list<field> fields);

  /// @throws error if there is no such field
  const at::Tensor& operator[](std::string_view name) const;

  /// @throws error if there is no such field, or it has dimensions
  double scalar(std::string_view name) const;

  /// Returns null if there is no such field.
  const at::Tensor* find(std::string_view name) const noexcept;

  /// Adds a field, or replaces the one of that name.
  void set(field x);

  const std::vector<field>& fields() const noexcept { return fields_; }

  void visit_state(state_visitor& visitor);

private:
  std::vector<field> fields_;
};

/// The names, dtypes and shapes that all messages of one kind must have.
class message_schema {
public:
  message_schema() = default;

  /// @throws error if a field of `example` is an undefined tensor
  explicit message_schema(const named_values& example);

  /// @throws error naming the first field that is missing, unknown or of
  ///   another dtype or shape
  void check(const named_values& x) const;

private:
  struct entry {
    std::string name;
    at::ScalarType type;
    std::vector<int64_t> shape;
  };

  std::vector<entry> entries_;
};

/// Returns a description for diagnostics, such as "float32 [61706]".
std::string describe_tensor(const at::Tensor& x);

/// Wraps values as a message without copying tensors.
/// @throws error if a field is undefined or has a dtype that cannot be sent
generic_message to_message(std::string kind, const named_values& x);

/// Returns the uncompressed fields of a message, with tensors on `device`.
named_values to_values(const generic_message& x, c10::Device device);

} // namespace caps
