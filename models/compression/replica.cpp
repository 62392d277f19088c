// A receiver's copy of a vector, such as another node's parameters, which
// `replica_codec` keeps up to date from compressed messages. `step` is the
// sender's number of a message. Updates of kind `parts` overwrite ranges, so
// their order matters. All other kinds are added as deltas.

#include "models/compression/replica.hpp"

#include "models/compression/stream_compressor.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/clone.h>

#include <algorithm>
#include <string>

namespace caps {

namespace {

/// Number of recent updates kept to handle reordering.
constexpr size_t replica_reorder_window = 8;

} // namespace

replica::replica(const at::Tensor& start) : whole_(at::clone(start)) {}

void replica::apply(int64_t step, const compressed_vector& compressed) {
  apply_to_replica(compressed, whole_);
  if (compressed.kind != compression_kind::parts)
    return; // deltas commute
  // A late update may have overwritten newer values, so apply those again.
  for (const auto& [newer, parts] : recent_)
    if (newer > step)
      apply_to_replica(parts, whole_);
  recent_.emplace_back(step, compressed);
  std::ranges::stable_sort(recent_, {}, [](const auto& y) { return y.first; });
  if (recent_.size() > replica_reorder_window)
    recent_.pop_front();
}

void replica::visit_state(state_visitor& visitor) {
  visit_value(visitor, "whole", whole_);
  visit_list(visitor, "recent", recent_, {},
             [&](const std::string& index, auto& update) {
               visit_value(visitor, index + " step", update.first);
               visit_value(visitor, index, update.second);
             });
}

} // namespace caps
