// Iterates over the fields of a plain struct, so that wire_codec.hpp can encode
// a record without a handwritten list of its fields.

#pragma once

#include <cstddef>

namespace caps {

/// Stands for the initializer of a field of any type.
struct any_field_value {
  template <class Field>
  operator Field() const&&;
};

/// Returns the number of fields of a plain struct: the most initializers that
/// it accepts.
template <class Record, class... Initializers>
constexpr size_t count_fields() {
  if constexpr (requires { Record{Initializers{}..., any_field_value{}}; })
    return count_fields<Record, Initializers..., any_field_value>();
  else
    return sizeof...(Initializers);
}

/// Calls `visitor.fields` with all fields of a plain struct without a base
/// class, unless it has none. C++23 needs a structured binding for each count.
template <class Record, class Visitor>
void visit_record_fields(Record& record, Visitor& visitor) {
  constexpr auto count = count_fields<Record>();
  static_assert(count <= 20, "group some fields in a struct of their own");
#define CAPS_VISIT_FIELDS(number, ...)                                         \
  if constexpr (count == (number)) {                                           \
    auto& [__VA_ARGS__] = record;                                              \
    visitor.fields(__VA_ARGS__);                                               \
  }
  CAPS_VISIT_FIELDS(1, a)
  CAPS_VISIT_FIELDS(2, a, b)
  CAPS_VISIT_FIELDS(3, a, b, c)
  CAPS_VISIT_FIELDS(4, a, b, c, d)
  CAPS_VISIT_FIELDS(5, a, b, c, d, e)
  CAPS_VISIT_FIELDS(6, a, b, c, d, e, f)
  CAPS_VISIT_FIELDS(7, a, b, c, d, e, f, g)
  CAPS_VISIT_FIELDS(8, a, b, c, d, e, f, g, h)
  CAPS_VISIT_FIELDS(9, a, b, c, d, e, f, g, h, i)
  CAPS_VISIT_FIELDS(10, a, b, c, d, e, f, g, h, i, j)
  CAPS_VISIT_FIELDS(11, a, b, c, d, e, f, g, h, i, j, k)
  CAPS_VISIT_FIELDS(12, a, b, c, d, e, f, g, h, i, j, k, l)
  CAPS_VISIT_FIELDS(13, a, b, c, d, e, f, g, h, i, j, k, l, m)
  CAPS_VISIT_FIELDS(14, a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  CAPS_VISIT_FIELDS(15, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  CAPS_VISIT_FIELDS(16, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
  CAPS_VISIT_FIELDS(17, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q)
  CAPS_VISIT_FIELDS(18, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r)
  CAPS_VISIT_FIELDS(19, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s)
  CAPS_VISIT_FIELDS(20, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s,
                    t)
#undef CAPS_VISIT_FIELDS
}

} // namespace caps
