#pragma once

#include "messages/base/errors.hpp"
#include "models/tensor/state.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

// Snapshot support for the network model. A network has many thousand
// connections, too many for one named field each.

namespace caps {

/// @throws input_error unless `is_valid`
inline void check_network_state(bool is_valid) {
  if (!is_valid)
    throw input_error("the snapshot's network state is invalid");
}

/// Saves or restores a list as one block of bytes.
/// @pre `T` has no padding, and any bytes are a value of `T`
template <class T>
void visit_records(state_visitor& visitor, std::string_view name,
                   std::vector<T>& records) {
  static_assert(std::is_trivially_copyable_v<T>);
  std::string bytes(records.size() * sizeof(T), '\0');
  std::copy_n(reinterpret_cast<const char*>(records.data()), bytes.size(),
              bytes.data());
  visitor.bytes(name, bytes);
  check_network_state(bytes.size() % sizeof(T) == 0);
  records.resize(bytes.size() / sizeof(T));
  std::ranges::copy(bytes, reinterpret_cast<char*>(records.data()));
}

} // namespace caps
