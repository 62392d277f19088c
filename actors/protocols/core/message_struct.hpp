#pragma once

#include "actors/protocols/core/field_types.hpp"
#include "actors/protocols/core/message_spec.hpp"

#include <array>
#include <concepts>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// Makes a struct a message. It follows the struct, in the same namespace, and
/// lists all of its fields, at most 32.
///
///     struct token {
///       at::Tensor value;
///       int64_t hops = 0;
///     };
///     CAPS_MESSAGE(token, value, hops)
///
/// Recordings and the debugger show these names. See `field_value` for the
/// types. A request names the struct of its reply: `using reply = token;`.
#define CAPS_MESSAGE(type, ...) CAPS_NAMED_MESSAGE(type, #type, __VA_ARGS__)

/// Like `CAPS_MESSAGE`, for a message whose kind is not the name of its struct.
#define CAPS_NAMED_MESSAGE(type, kind, ...)                                    \
  [[maybe_unused]] constexpr auto caps_describe(::std::type_identity<type>) {  \
    using caps_struct = type;                                                  \
    static_assert(::std::is_empty_v < caps_struct > __VA_OPT__(|| true),       \
                  "CAPS_MESSAGE must list all fields of the struct");          \
    __VA_OPT__(static_cast<void>([](caps_struct& must_list_all_fields) {       \
                 [[maybe_unused]] auto& [CAPS_MAP(CAPS_BINDING, __VA_ARGS__)]  \
                   = must_list_all_fields;                                     \
               });)                                                            \
    return ::caps::typed::describe_struct(                                     \
      kind __VA_OPT__(, CAPS_MAP(CAPS_FIELD, __VA_ARGS__)));                   \
  }

#define CAPS_BINDING(name) caps_field_##name
#define CAPS_FIELD(name)                                                       \
  ::caps::typed::describe_field<caps_struct, &caps_struct::name>(#name)

// CAPS_MAP(f, a, b) is f(a), f(b). Each rescan expands one more argument.
#define CAPS_MAP(f, ...)                                                       \
  CAPS_SCAN(CAPS_SCAN(CAPS_SCAN(CAPS_MAP_STEP(f, __VA_ARGS__))))
#define CAPS_MAP_STEP(f, x, ...)                                               \
  f(x) __VA_OPT__(, CAPS_MAP_NEXT CAPS_PARENTHESES(f, __VA_ARGS__))
#define CAPS_MAP_NEXT() CAPS_MAP_STEP
#define CAPS_PARENTHESES ()
#define CAPS_SCAN(...) CAPS_SCAN_3(CAPS_SCAN_3(CAPS_SCAN_3(__VA_ARGS__)))
#define CAPS_SCAN_3(...) CAPS_SCAN_1(CAPS_SCAN_1(CAPS_SCAN_1(__VA_ARGS__)))
#define CAPS_SCAN_1(...) __VA_ARGS__

namespace caps {

/// A struct that is followed by `CAPS_MESSAGE`.
template <class T>
concept message_struct = requires { caps_describe(std::type_identity<T>{}); };

/// A message that has `using reply = ...`.
template <class T>
concept request_struct = message_struct<T> && requires { typename T::reply; };

// A struct is described by a constant table, so the code that converts messages
// is compiled once, and not for each of them.
namespace typed {

struct struct_field {
  std::string_view name;
  const field_type* type;
  void* (*locate)(void* object);
};

using struct_fields = std::span<const struct_field>;

template <class M, auto Member>
constexpr struct_field describe_field(std::string_view name) {
  using value = std::remove_reference_t<decltype(std::declval<M&>().*Member)>;
  return {std::same_as<value, model_buffers> ? buffers_field : name,
          &field_type_of<value>, [](void* object) -> void* {
            return &(static_cast<M*>(object)->*Member);
          }};
}

template <class... Fields>
constexpr auto describe_struct(const char* kind, Fields... fields) {
  return std::pair{kind,
                   std::array<struct_field, sizeof...(Fields)>{fields...}};
}

template <class M>
constexpr auto checked_description() {
  static_assert(message_struct<M>,
                "a message is a struct that is followed by "
                "CAPS_MESSAGE(name, fields...) in the same namespace");
  if constexpr (message_struct<M>)
    return caps_describe(std::type_identity<M>{});
  else
    return describe_struct("");
}

template <class M>
inline constexpr auto description_of = checked_description<M>();

template <class M>
inline constexpr const char* kind_of = description_of<M>.first;

template <class M>
inline constexpr struct_fields fields_of = description_of<M>.second;

named_values write_struct(struct_fields fields, const void* object);

void read_struct(struct_fields fields, void* object,
                 const named_values& values);

void visit_struct(struct_fields fields, void* object, state_visitor& visitor,
                  std::string_view name);

/// Whether a message has no values, although its struct needs some.
bool is_declined(struct_fields fields, const named_values& values);

/// Returns the values that are none of `fields`.
named_values other_fields(struct_fields fields, const named_values& values);

std::vector<std::string> names_in(struct_fields fields);

std::string name_at(struct_fields fields, void* object, const void* member);

} // namespace typed

/// A message without content. As a reply, it declines the request.
struct no_fields {};
CAPS_NAMED_MESSAGE(no_fields, "reply")

/// Returns the fields by name. Tensors are shared, not copied.
template <class M>
named_values to_fields(const M& content) {
  return typed::write_struct(typed::fields_of<M>, &content);
}

/// The inverse of `to_fields`. It ignores further values, which groups add.
/// @throws error if a field is missing, or its type cannot hold the value
template <class M>
M from_fields(const named_values& values) {
  M content{};
  typed::read_struct(typed::fields_of<M>, &content, values);
  return content;
}

/// Returns the name under which a field travels, for codecs and `field_size`.
template <class M, class T>
std::string field_name(T M::* member) {
  M object{};
  return typed::name_at(typed::fields_of<M>, &object, &(object.*member));
}

/// Declares the shape of a tensor of a message, and optionally its dtype.
template <class M, class T>
field_spec field_with_shape(T M::* member, std::vector<int64_t> shape,
                            std::optional<at::ScalarType> type = {}) {
  constexpr auto is_optional = std::same_as<T, std::optional<at::Tensor>>;
  static_assert(is_optional || std::same_as<T, at::Tensor>
                  || std::same_as<T, model_buffers>,
                "only a tensor has a shape");
  return {.name = field_name(member),
          .shape = std::move(shape),
          .type = type,
          .is_optional = is_optional,
          .names_in_struct = typed::names_in(typed::fields_of<M>)};
}

/// Declares that a tensor of a message has the shape and dtype of `example`.
template <class M, class T>
field_spec field_like(T M::* member, const at::Tensor& example) {
  return field_with_shape(member, example.sizes().vec(), example.scalar_type());
}

/// Lets a message be declared as state.
template <message_struct M>
void visit_value(state_visitor& visitor, std::string_view name, M& content) {
  typed::visit_struct(typed::fields_of<M>, &content, visitor, name);
}

} // namespace caps
