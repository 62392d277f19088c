#pragma once

#include "models/compression/compressed_vector.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <deque>
#include <utility>

namespace caps {

class state_visitor;

/// A node's copy of one neighbor's parameters, which `replica_codec` keeps in
/// any peer protocol with a compressor. The neighbor's `stream_compressor`
/// sends either deltas or new values for some ranges, and `apply` handles both.
class replica {
public:
  /// @param start the sender's initial parameters, shape [P]; copied
  explicit replica(const at::Tensor& start);

  /// The current parameters; read-only. The storage changes only when a
  /// snapshot is restored.
  const at::Tensor& whole() const noexcept { return whole_; }

  /// Applies an update; `step` is its number in the sender's sequence of
  /// messages. A `compression_kind::parts` update overwrites elements; other
  /// kinds are added as deltas. An update delayed by up to eight messages does
  /// not overwrite newer values.
  void apply(int64_t step, const compressed_vector& compressed);

  void visit_state(state_visitor& visitor);

private:
  at::Tensor whole_;
  /// The last overwriting updates, which are applied again after a late one.
  std::deque<std::pair<int64_t, compressed_vector>> recent_;
};

} // namespace caps
