// Decides which snapshots a recording stores, to limit its size and the time
// spent writing. A run snapshot holds the state needed to resume the entire
// run, whereas the snapshot of a node holds one model.

#include "runtime/recording/store/recording_budget.hpp"

#include "messages/base/options.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Leaves a margin below SQLite's limit of 10^9 bytes per row.
constexpr size_t row_bytes_max = 900'000'000;

} // namespace

size_t recording_budget::snapshot_bytes_max() const noexcept {
  // `bytes_` is the budget of the whole file.
  return std::clamp(bytes_ / 4, size_t{64} << 20, row_bytes_max);
}

bool recording_budget::admit_run_snapshots(size_t bytes) {
  run_snapshot_bytes_ += bytes;
  if (run_snapshot_bytes_ > bytes_ / 4 || bytes > row_bytes_max)
    run_snapshots_fit_ = false;
  return run_snapshots_fit_;
}

void recording_budget::resume_from(const copied_prefix& prefix) {
  admit_run_snapshots(prefix.state_bytes);
  if (prefix.has_reference)
    refuse_run_snapshots();
  last_ = prefix.last_steps;
  skipped_snapshots_ = prefix.snapshots_left_out;
}

void recording_budget::use(size_t bytes) {
  used_ = bytes;
  // Double the interval between snapshots whenever a quarter of the space that
  // remained at the last doubling has been used.
  while (remaining_bytes_ > 0
         && used_ + remaining_bytes_ - remaining_bytes_ / 4 > bytes_) {
    remaining_bytes_ -= remaining_bytes_ / 4;
    if (remaining_bytes_ < 4)
      remaining_bytes_ = 0;
    every_ = std::min(2 * every_, count_max);
  }
}

bool recording_budget::admit_snapshot(node_id node, int64_t step, int64_t round,
                                      snapshot_reason reason, size_t bytes) {
  auto keeps = used_ + bytes <= bytes_ && bytes <= snapshot_bytes_max();
  // Only periodic snapshots are thinned out. Those at the start and end of a
  // run just have to fit. `round` numbers the periodic ones.
  if (reason == snapshot_reason::epoch) {
    auto last = last_.find(node);
    keeps = keeps && remaining_bytes_ > 0 && round % every_ == 0
            && (last == last_.end() || step - last->second >= steps_between_);
  }
  if (keeps)
    last_[node] = step;
  else
    ++skipped_snapshots_;
  return keeps;
}

void run_snapshot_policy::resume_from(const copied_prefix& prefix) {
  message_bytes_ = prefix.message_bytes;
  state_bytes_ = prefix.state_bytes;
  if (prefix.last_state_bytes > 0)
    next_state_bytes_ = prefix.last_state_bytes;
}

void run_snapshot_policy::count_parameter_snapshot(snapshot_reason reason,
                                                   size_t bytes) {
  if (reason == snapshot_reason::start)
    next_state_bytes_ += assumed_vectors_per_node * bytes;
  else
    ++new_node_snapshots_;
}

void run_snapshot_policy::count_run_snapshot(size_t bytes) {
  new_node_snapshots_ = 0;
  state_bytes_ += bytes;
  if (bytes > 0)
    next_state_bytes_ = bytes;
}

bool run_snapshot_policy::is_due() const noexcept {
  // To bound the time spent writing, optional run snapshots may total only a
  // fixed allowance plus a fraction of the message traffic.
  auto bytes = state_bytes_ + next_state_bytes_;
  return snapshot_nodes_ > 0 && new_node_snapshots_ >= snapshot_nodes_
         && (is_required_
             || bytes <= base_allowance_bytes
                           + message_bytes_ / message_bytes_per_state_byte
                               / device_factor_);
}

} // namespace caps
