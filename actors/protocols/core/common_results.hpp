#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <functional>
#include <mutex>
#include <vector>

namespace caps {

class node_context;

/// After an all-gather, each of n nodes derives the same vector from the same n
/// messages. The nodes of a simulation share this object, so that only the
/// first does the work. Thread-safe.
class common_results {
public:
  /// Returns what `compute` returns, and charges the simulated host the same.
  /// @param nodes how many nodes ask for this result
  /// @param inputs all that the result depends on. Scalars are compared by
  ///   value, and other tensors by identity. Some may be undefined.
  static at::Tensor of(const node_context& node, size_t nodes,
                       std::vector<at::Tensor> inputs,
                       const std::function<at::Tensor()>& compute);

private:
  struct entry {
    /// While they are held here, their owners cannot reuse their memory.
    std::vector<at::Tensor> inputs;
    at::Tensor result;
    double memory_traffic = 0;
    size_t takers_left = 0;
  };

  std::mutex mutex_;
  /// One suffices, because an all-gather ends only after all nodes have ended
  /// the previous one.
  entry latest_;
};

} // namespace caps
