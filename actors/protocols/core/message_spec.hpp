// Declares the fields of a protocol's messages, and checks messages against
// that declaration.

#pragma once

#include "actors/protocols/core/named_values.hpp"

#include <c10/core/ScalarType.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Declares one field of a message.
struct field_spec {
  std::string name;
  /// Empty for a scalar.
  std::vector<int64_t> shape{};
  /// Unset for any dtype.
  std::optional<at::ScalarType> type{};
  /// Whether each extent may be anything up to that in `shape`.
  bool is_bounded = false;
  bool is_optional = false;
  /// If the message is a struct, the names of all its fields. They are allowed
  /// without a declaration of their own.
  std::vector<std::string> names_in_struct{};
};

/// Declares a field with the dtype and shape of `example`.
field_spec field_like(std::string name, const at::Tensor& example,
                      bool is_optional = false);

/// Checks the tensors and scalars of a message against their declaration. A
/// compressed field must be declared with shape [numel].
/// @throws error naming the first field that is missing, undeclared or of
///   another dtype or shape
void check_fields(const named_values& values,
                  const std::vector<field_spec>& fields);

/// For a kind of message that its first instance declares: fills `fields` from
/// `values` if it is unset, and then calls `check_fields`.
void check_like_first(const named_values& values,
                      std::optional<std::vector<field_spec>>& fields);

} // namespace caps
