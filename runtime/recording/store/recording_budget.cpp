#include "runtime/recording/store/recording_budget.hpp"

namespace caps {

void recording_budget::use(size_t bytes) {
  used_ = bytes;
  while (remaining_bytes_ > 0
         && used_ + remaining_bytes_ - remaining_bytes_ / 4 > bytes_) {
    remaining_bytes_ -= remaining_bytes_ / 4;
    if (remaining_bytes_ < 4)
      remaining_bytes_ = 0;
    every_ *= 2;
  }
}

bool recording_budget::admit_snapshot(node_id node, int64_t step, int64_t round,
                                      snapshot_reason reason, size_t bytes) {
  auto keeps = used_ + bytes <= bytes_;
  if (reason == snapshot_reason::epoch) {
    auto last = last_.find(node);
    keeps = keeps && remaining_bytes_ > 0 && round % every_ == 0
            && (last == last_.end() || step - last->second >= steps_between_);
  }
  if (keeps)
    mark_snapshot_stored(node, step);
  else
    ++skipped_snapshots_;
  return keeps;
}

} // namespace caps
