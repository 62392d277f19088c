#pragma once

#include "models/tensor/flat_buffer.hpp"
#include "models/tensor/parameter_vector.hpp"
#include "models/tensor/state.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// Lets an algorithm declare named tensors as its state, such as control
// variates, and holds their values. [P] is a flat vector of all parameters, and
// [B] one of the model's buffers, such as BatchNorm statistics.

namespace caps {

/// The shape and initial value of a state field.
enum class initial : uint8_t {
  /// Zeros of the shape of the parameters, [P].
  zeros,
  /// The node's parameters at that time, [P].
  weights,
  /// The node's buffers at that time, [B].
  buffers,
  /// The number `state_field::value`, or a tensor of `state_field::shape` that
  /// is filled with it.
  scalar,
  /// A tensor without elements, [0]. Later values may have any dtype and shape.
  empty,
};

/// Declares one piece of a protocol's state. The runtime then initializes it,
/// includes it in snapshots, and handles it in membership changes.
struct state_field {
  std::string name;
  initial start = initial::zeros;
  /// Initial value of a scalar: a bool, an integer or a real number.
  at::Scalar value = 0.0;
  /// Whether each neighbor has its own value. A new or reset edge starts with
  /// the initial one.
  bool per_neighbor = false;
  /// Whether the value returns to its initial one whenever the membership
  /// changes.
  bool reset_on_view_change = false;
  /// Whether a joining node copies the value from the node that gives it its
  /// parameters. Not for per-neighbor state. Unset, it does so only on a ring.
  std::optional<bool> copied_on_join{};
  /// Only for `initial::scalar`.
  std::vector<int64_t> shape{};
  /// The dtype of a tensor; by default, that of the parameters.
  std::optional<at::ScalarType> type{};
};

/// Counts the fields of shape [P] whose `per_neighbor` matches.
double count_vectors(std::span<const state_field> fields, bool per_neighbor);

/// The values of the declared state of a node, or of one of its neighbors.
class state_table {
public:
  state_table() = default;

  /// Holds those of `fields` whose `per_neighbor` matches, still uninitialized.
  /// @throws error if a name is declared twice
  state_table(std::span<const state_field> fields, bool per_neighbor);

  /// The current value. Messages may share it, so replace it with `set` instead
  /// of modifying it in place.
  /// @throws error if `name` is not declared, as do the functions below
  const at::Tensor& operator[](std::string_view name) const;

  /// The current value of an `initial::scalar` field. For an integer above
  /// 2^53, use `state[name].item<int64_t>()`.
  double scalar(std::string_view name) const;

  /// Replaces a value. A contiguous tensor is shared, not copied. A scalar may
  /// have any dtype, and is stored as by `widen_scalar`.
  /// @throws error if the shape, dtype or device changes, except for
  /// `initial::empty`
  void set(std::string_view name, at::Tensor value);
  void set(std::string_view name, const at::Scalar& value);

  /// The copy-on-write storage of a value, for updates in place.
  flat_buffer& buffer(std::string_view name);

  // -- for the runtime --------------------------------------------------------

  struct entry {
    state_field field;
    flat_buffer value;
  };

  const std::vector<entry>& entries() const noexcept { return entries_; }

  /// Sets the values that are uninitialized.
  void initialize(const parameter_vector& parameters);

  /// Restarts the values declared with `reset_on_view_change`.
  void enter_view(const parameter_vector& parameters);

  void visit_state(state_visitor& visitor);

private:
  size_t index_of(std::string_view name) const;

  std::vector<entry> entries_;
  bool per_neighbor_ = false;
};

/// @throws error naming `what` unless `value` has the dtype, shape and device
///   of `like`
void require_like(const at::Tensor& value, const at::Tensor& like,
                  std::string_view what);

} // namespace caps
