#pragma once

#include "messages/protocol_message.hpp"
#include "models/compression/compressed_vector.hpp"
#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The content of a message: tensors and scalars by name.
///
///     named_values x{{"weights", node.weights()}, {"count", 3}};
///
/// The tensors share their memory with the sender and must not be modified.
class named_values {
public:
  struct field {
    /// A scalar is stored as a tensor without dimensions; see `widen_scalar`.
    field(std::string name, at::Tensor value);
    field(std::string name, const at::Scalar& value);

    std::string name;
    at::Tensor value;
  };

  named_values() = default;
  named_values(std::initializer_list<field> fields);

  /// @throws error if there is no such field
  const at::Tensor& operator[](std::string_view name) const;

  /// Like `operator[]`, but returns any scalar as float64, for averaging.
  at::Tensor real(std::string_view name) const;

  /// @throws error if there is no such field, or it has dimensions
  double scalar(std::string_view name) const;

  /// Returns an integer exactly, whereas `scalar` rounds those above 2^53.
  /// @throws error unless the field is a scalar with an integer value
  int64_t integer(std::string_view name) const;

  /// Returns a scalar that counts something.
  /// @throws error unless it is an integer from 0 to 2^53
  int64_t count(std::string_view name) const;

  /// Whether there is a field of that name, compressed or not.
  bool contains(std::string_view name) const noexcept;

  bool empty() const noexcept {
    return fields_.empty() && compressed_.empty() && attachments_.empty();
  }

  /// Returns null if there is no such field.
  const at::Tensor* find(std::string_view name) const noexcept;

  /// Adds a field, or replaces the one of that name.
  void set(field added);

  const std::vector<field>& fields() const noexcept { return fields_; }

  /// Removes a field, if there is one of that name.
  void erase(std::string_view name);

  // -- compressed fields ------------------------------------------------------

  /// Adds a compressed field, or replaces the field of that name.
  void set_compressed(std::string name, const compressed_vector& value);

  /// @throws error unless the field is a valid encoding of `numel` elements of
  ///   `type`
  compressed_vector compressed(std::string_view name, int64_t numel,
                               at::ScalarType type) const;

  /// The compressed fields as they travel, not validated.
  const std::vector<message_field<compressed_payload>>&
  compressed_fields() const noexcept {
    return compressed_;
  }

  // -- a plugin's own types ---------------------------------------------------

  /// Adds a value of a type that is registered with CAF.
  template <class T>
  void attach(T value) {
    attachments_.push_back(caf::make_message(std::move(value)));
  }

  /// Returns the first attached value of type `T`, or null.
  template <class T>
  const T* attached() const {
    for (const auto& value : attachments_)
      if (value.match_elements<T>())
        return &value.get_as<T>(0);
    return nullptr;
  }

  bool has_attachments() const noexcept { return !attachments_.empty(); }

  /// @throws error if there are attachments
  void visit_state(state_visitor& visitor);

  /// Wraps values for a message without copying contiguous tensors.
  /// @throws error if a field is undefined or has a dtype that cannot be sent
  friend message_body to_body(const named_values& values);

  /// The inverse of `to_body`, with the tensors on `device`.
  friend named_values to_values(const message_body& body, c10::Device device);

private:
  std::vector<field> fields_;
  std::vector<message_field<compressed_payload>> compressed_;
  std::vector<caf::message> attachments_;
};

/// Returns a tensor without dimensions on the CPU as bool, int64 or float64,
/// whichever holds its kind of number. Returns other tensors unchanged.
at::Tensor widen_scalar(at::Tensor value);

/// Returns a description for diagnostics, such as "float32 [61706]".
std::string describe_tensor(const at::Tensor& tensor);

/// Like `describe_tensor`, for a declared field; `type` is unset for any dtype.
std::string describe_shape(std::optional<at::ScalarType> type,
                           at::IntArrayRef shape);

message_body to_body(const named_values& values);

named_values to_values(const message_body& body, c10::Device device);

} // namespace caps
