#pragma once

#include <chrono>
#include <cstdint>

namespace caps {

class state_visitor;

/// Failure detector for a neighbor that the node does not wait for.
///
/// Silence is counted in the node's own exchanges and compared with the longest
/// earlier silence of that neighbor. A slow neighbor, a slow link or a pause of
/// the node itself therefore raises no suspicion.
class silence_detector {
public:
  using duration = std::chrono::nanoseconds;

  enum class verdict : uint8_t {
    /// The neighbor is not overdue, so nothing changes.
    alive,
    /// Silent for `tolerance` times as long as ever before and, while its pace
    /// is unknown, for longer than `startup_grace`. The node leaves the
    /// neighbor out of its updates until its next message, but keeps sending to
    /// it.
    suspected,
    /// Overdue, and silent for longer than the timeout. The node also declares
    /// the neighbor lost, which degrades the run.
    failed,
  };

  static constexpr int64_t tolerance = 16;
  static constexpr duration startup_grace = std::chrono::seconds{1};

  /// Records a message from the neighbor.
  void record_message() noexcept;

  /// Records an exchange that was due at time `now`.
  verdict exchange_due(duration now, duration timeout) noexcept;

  /// Whether the neighbor is overdue at the next `exchange_due`.
  bool is_overdue_next() const noexcept {
    return silence_ >= tolerance * longest_;
  }

  /// Whether even the first message is overdue. If that still holds at the
  /// node's last step, `neighbor_group` marks the run as degraded.
  bool never_heard() const noexcept { return messages_ == 0 && overdue(); }

  void visit_state(state_visitor& visitor);

private:
  bool knows_pace() const noexcept { return messages_ >= 2; }
  bool overdue() const noexcept { return silence_ > tolerance * longest_; }

  int64_t messages_ = 0;
  /// Exchanges since the last message, and the time of the first of them.
  int64_t silence_ = 0;
  duration since_{0};
  int64_t longest_ = 1;
};

} // namespace caps
