#pragma once

#include "models/tensor/flat_buffer.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

class named_values;
class state_table;

/// Detects in-place operations on tensors that messages may share, such as
/// `node.weights().add_(x)`. They would change other nodes' data in one process
/// but not across processes. The runtime watches the tensors before it calls a
/// protocol's code, and checks them right after, by comparing version counters.
class in_place_guard {
public:
  /// Watches a copy-on-write tensor, which must outlive the call of `check`.
  /// Updates through the buffer's own functions are allowed.
  void watch(const flat_buffer& buffer, std::string_view name);

  /// Watches every value of a table or message.
  void watch(const state_table& table);
  void watch(const named_values& message);

  /// Ends all watches.
  /// @throws error naming a tensor that was modified in place
  void check();

private:
  struct watched {
    /// Undefined for an unshared buffer, which must stay writable in place.
    at::Tensor shared;
    /// Tells a buffer's tensor from another one; never dereferenced.
    const void* identity;
    int64_t tensor_version;
    const flat_buffer* buffer;
    uint64_t buffer_version;
    std::string name;
  };

  std::vector<watched> watched_;
};

} // namespace caps
