#pragma once

#include "models/kernels/fused_pass.hpp"

#include <array>
#include <cstddef>
#include <type_traits>
#include <utility>

/// Helpers for fused kernels that read all neighbors' vectors in one pass.
/// Processing neighbors one at a time defeats prefetching and measured 1.5
/// times slower, but fusing requires one instantiation per node degree.
namespace caps {

/// Calls `f` with `count` as a compile-time constant. Returns false without
/// calling it unless `count` is 1, 2 or 3.
template <class F>
bool dispatch_degree(size_t count, F f) {
  switch (count) {
    case 1:
      f(std::integral_constant<size_t, 1>{});
      return true;
    case 2:
      f(std::integral_constant<size_t, 2>{});
      return true;
    case 3:
      f(std::integral_constant<size_t, 3>{});
      return true;
    default:
      return false;
  }
}

/// Returns the array {f(0), ..., f(Count - 1)}.
template <size_t Count, class F>
auto for_each_neighbor(F f) {
  return [&]<size_t... J>(std::index_sequence<J...>) {
    return std::array<decltype(f(size_t{0})), Count>{f(J)...};
  }(std::make_index_sequence<Count>{});
}

/// Concatenates arrays.
template <class T, size_t... Sizes>
std::array<T, (Sizes + ...)> joined(const std::array<T, Sizes>&... xs) {
  return std::apply([](const auto&... x) { return std::array{x...}; },
                    std::tuple_cat(xs...));
}

} // namespace caps
