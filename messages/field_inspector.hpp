#pragma once

#include "messages/tensor_payload.hpp"

#include <caf/error.hpp>
#include <caf/meta/annotation.hpp>

#include <type_traits>

namespace caps {

/// CRTP base of inspectors that visit a message's fields recursively, without
/// the virtual call per field that CAF's inspectors make. `Self` provides `add`
/// for integers and payloads, and `add_other` for other types. `size_inspector`
/// uses it to count a message's bytes without serializing it.
template <class Self>
class field_inspector {
public:
  /// Stands in for `caf::error`. It is always false, which means success.
  struct result_type {
    result_type() = default;
    // NOLINTBEGIN(google-explicit-constructor): stands for an error.
    result_type(const caf::none_t&) {}
    result_type(const caf::error&) {}
    // NOLINTEND(google-explicit-constructor)
    explicit operator bool() const noexcept { return false; }
  };

  static constexpr bool reads_state = true;
  static constexpr bool writes_state = false;

  template <class... Ts>
  result_type operator()(Ts&&... fields) {
    (visit(fields), ...);
    return {};
  }

private:
  template <class T>
  void visit(T& field) {
    using type = std::remove_const_t<T>;
    auto& self = static_cast<Self&>(*this);
    if constexpr (std::is_base_of_v<caf::meta::annotation, type>)
      return;
    else if constexpr (std::disjunction_v<std::is_integral<type>,
                                          std::is_same<type, tensor_payload>>)
      self.add(field);
    else if constexpr (requires { inspect(self, field); })
      inspect(self, field);
    else
      self.add_other(field);
  }
};

} // namespace caps
