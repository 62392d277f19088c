#include "runtime/recording/store/run_snapshot_policy.hpp"

namespace caps {

void run_snapshot_policy::resume_from(const copied_prefix& x) {
  message_bytes_ = x.message_bytes;
  state_bytes_ = x.state_bytes;
  next_state_bytes_ = x.last_state_bytes;
}

void run_snapshot_policy::count_node_snapshot(snapshot_reason reason,
                                              size_t bytes) {
  // Parameters, gradients, optimizer and protocol state, and messages.
  constexpr size_t vectors_per_node = 4;
  if (reason == snapshot_reason::start)
    next_state_bytes_ += vectors_per_node * bytes;
  else
    ++new_node_snapshots_;
}

void run_snapshot_policy::count_run_snapshot(size_t bytes) {
  new_node_snapshots_ = 0;
  state_bytes_ += bytes;
  next_state_bytes_ = bytes;
}

bool run_snapshot_policy::is_due() const noexcept {
  auto bytes = state_bytes_ + next_state_bytes_;
  return snapshot_nodes_ > 0 && new_node_snapshots_ >= snapshot_nodes_
         && bytes <= bytes_max_
         && bytes <= base_allowance_bytes
                       + message_bytes_ / message_bytes_per_state_byte;
}

} // namespace caps
