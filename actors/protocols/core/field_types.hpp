#pragma once

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/named_values.hpp"
#include "models/tensor/state_values.hpp"

#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

// How the fields of a message struct map onto tensors and scalars.

namespace caps {

/// A field for a model's buffers (`role::buffers`), such as BatchNorm
/// statistics. It is never compressed, and is not sent while the tensor is
/// undefined. Its size is not scaled up when the run simulates the traffic of a
/// larger model (the scenario's [target] table).
struct model_buffers {
  at::Tensor value{};
};

namespace typed {

/// Ends the name of the uint8 tensor that carries a string.
inline constexpr const char* text_suffix = ":text";

template <class T, class... Ts>
concept one_of = (std::same_as<T, Ts> || ...);

template <class T>
concept integer_field = std::integral<T> || std::is_enum_v<T>;

/// The types of fields that every message of their struct must contain.
template <class T>
concept required_field = integer_field<T>
                         || one_of<T, float, double, std::chrono::nanoseconds,
                                   at::Tensor, compressed_payload>;

template <class T>
concept optional_field = std::same_as<T, std::optional<typename T::value_type>>
                         && required_field<typename T::value_type>;

template <class T>
concept integer_list = std::same_as<T, std::vector<typename T::value_type>>
                       && integer_field<typename T::value_type>;

} // namespace typed

/// A type that a field of a message can have:
///
/// - `at::Tensor`; without dimensions, it arrives as bool, int64 or float64
/// - a bool, integer, enum, float, double or `role::duration`, all exact
/// - `compressed_payload`, for a role that runs a compressor itself
/// - a `std::optional` of one of these
/// - `std::string`, and a `std::vector` of integers or doubles
/// - `model_buffers`
///
/// Unset and empty values are not sent. When a message is compressed or its
/// size is scaled up, a vector counts as an int64 or float64 tensor.
template <class T>
concept field_value
  = typed::required_field<T> || typed::optional_field<T>
    || typed::integer_list<T>
    || typed::one_of<T, std::string, std::vector<double>, model_buffers>;

namespace typed {

// -- the types that travel ----------------------------------------------------

void put(named_values& values, std::string_view name, const at::Tensor& value);
void put(named_values& values, std::string_view name, int64_t value);
void put(named_values& values, std::string_view name, double value);
void put(named_values& values, std::string_view name,
         std::chrono::nanoseconds value);
void put(named_values& values, std::string_view name, const std::string& value);
void put(named_values& values, std::string_view name,
         const std::vector<int64_t>& value);
void put(named_values& values, std::string_view name,
         const std::vector<double>& value);
void put(named_values& values, std::string_view name,
         const model_buffers& value);
void put(named_values& values, std::string_view name,
         const compressed_payload& value);

// The overloads of `take` throw `error` if the field is of another type, or
// required and missing.
void take(const named_values& values, std::string_view name, at::Tensor& value);
void take(const named_values& values, std::string_view name, int64_t& value);
void take(const named_values& values, std::string_view name, double& value);
void take(const named_values& values, std::string_view name,
          std::chrono::nanoseconds& value);
void take(const named_values& values, std::string_view name,
          std::string& value);
void take(const named_values& values, std::string_view name,
          std::vector<int64_t>& value);
void take(const named_values& values, std::string_view name,
          std::vector<double>& value);
void take(const named_values& values, std::string_view name,
          model_buffers& value);
void take(const named_values& values, std::string_view name,
          compressed_payload& value);

void visit_payload(state_visitor& visitor, std::string_view name,
                   compressed_payload& value);

[[noreturn]] void refuse_integer(std::string_view name, int64_t value);

// -- all types ----------------------------------------------------------------

/// Converts a value to the type in which it travels.
template <class T>
auto widen(const T& value) {
  if constexpr (integer_field<T>) {
    return static_cast<int64_t>(value);
  } else if constexpr (std::floating_point<T>) {
    return static_cast<double>(value);
  } else if constexpr (integer_list<T>) {
    std::vector<int64_t> result;
    for (auto element : value)
      result.push_back(static_cast<int64_t>(element));
    return result;
  } else {
    return value;
  }
}

/// The inverse of `widen`.
/// @throws error if an integer is out of range
template <class T, class Wide>
T narrow(std::string_view name, Wide wide) {
  if constexpr (integer_list<T>) {
    T result;
    for (auto element : wide)
      result.push_back(typed::narrow<typename T::value_type>(name, element));
    return result;
  } else {
    if constexpr (integer_field<T>)
      if (static_cast<int64_t>(static_cast<T>(wide)) != wide)
        refuse_integer(name, wide);
    return static_cast<T>(std::move(wide));
  }
}

template <class T>
void write_field(named_values& values, std::string_view name, const T& value) {
  if constexpr (!optional_field<T>)
    typed::put(values, name, typed::widen(value));
  else if (value)
    write_field(values, name, *value);
}

template <class T>
void read_field(const named_values& values, std::string_view name, T& value) {
  if constexpr (!optional_field<T>) {
    decltype(typed::widen(value)) wide{};
    typed::take(values, name, wide);
    value = typed::narrow<T>(name, std::move(wide));
  } else if (values.contains(name)) {
    read_field(values, name, value.emplace());
  } else {
    value.reset();
  }
}

template <class T>
void visit_field(state_visitor& visitor, std::string_view name, T& value) {
  if constexpr (optional_field<T>) {
    visit_optional(visitor, name, value,
                   [&visitor](std::string_view key, auto& element) {
                     typed::visit_field(visitor, key, element);
                   });
  } else if constexpr (integer_list<T>) {
    auto wide = typed::widen(value);
    visitor.integers(name, wide);
    value = typed::narrow<T>(name, std::move(wide));
  } else if constexpr (std::same_as<T, float>) {
    double wide = value;
    visit_value(visitor, name, wide);
    value = static_cast<float>(wide);
  } else if constexpr (std::same_as<T, std::string>) {
    visit_readable(visitor, name, value);
  } else if constexpr (std::same_as<T, model_buffers>) {
    visit_value(visitor, name, value.value);
  } else if constexpr (std::same_as<T, compressed_payload>) {
    visit_payload(visitor, name, value);
  } else {
    visit_value(visitor, name, value);
  }
}

/// Type-erased `write_field`, `read_field` and `visit_field` for one field
/// type.
struct field_type {
  bool is_required;
  void (*write)(named_values&, std::string_view, const void*);
  void (*read)(const named_values&, std::string_view, void*);
  void (*visit)(state_visitor&, std::string_view, void*);
};

template <class T>
constexpr field_type describe_type() {
  static_assert(field_value<T>,
                "a field of a message is a tensor, number, bool, enum or "
                "duration, an optional "
                "of these, a string, or a vector of integers or doubles");
  if constexpr (field_value<T>)
    return {
      required_field<T>,
      [](named_values& values, std::string_view name, const void* member) {
        write_field(values, name, *static_cast<const T*>(member));
      },
      [](const named_values& values, std::string_view name, void* member) {
        read_field(values, name, *static_cast<T*>(member));
      },
      [](state_visitor& visitor, std::string_view name, void* member) {
        visit_field(visitor, name, *static_cast<T*>(member));
      }};
  else
    return {};
}

template <class T>
inline constexpr field_type field_type_of = describe_type<T>();

} // namespace typed

} // namespace caps
