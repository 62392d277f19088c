#pragma once

#include "actors/observation/run_observer.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/engine/execution/stall_notice.hpp"
#include "runtime/os/standard_streams.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>

namespace caps {

/// Tells the loop that drives a run, such as `run_virtual` or `run_real`, when
/// the run has ended. It forwards all events to another observer under a mutex,
/// so that observer need not be thread-safe.
class completion_observer final : public run_observer {
public:
  /// @param notice receives progress for stall detection; may be null
  explicit completion_observer(run_observer& next,
                               stall_notice* notice = nullptr)
    : next_(next), notice_(notice) {}

  void notify(const run_event& event) override {
    if (auto outcome = std::get_if<run_end>(&event))
      finish(*outcome);
    else
      forward(event);
  }

  /// Returns the outcome if the run has ended. Lock-free until then.
  std::optional<run_end> end() {
    if (!has_ended_)
      return std::nullopt;
    std::lock_guard lock{mutex_};
    return end_;
  }

  /// Waits for the end, at most for `timeout`.
  std::optional<run_end> wait_for(std::chrono::milliseconds timeout) {
    std::unique_lock lock{mutex_};
    ended_.wait_for(lock, timeout, [this] { return end_.has_value(); });
    return end_;
  }

  /// Whether an evaluation has ended the run, so that the driver must stop the
  /// nodes. Lock-free.
  bool has_stopped_early() const noexcept { return stopped_at_ >= 0; }

  /// Whether the nodes have been started.
  bool started() {
    std::lock_guard lock{mutex_};
    return started_;
  }

  /// Prints the unfinished nodes if the run has stalled.
  void report_stall() {
    std::lock_guard lock{mutex_};
    if (auto text = notice_->take(stall_notice::clock::now()))
      print_diagnostic("note: {}\n", *text);
  }

private:
  /// An output error, such as a full disk, does not stop training. The first
  /// error is printed immediately and fails the run at its end.
  void forward(const run_event& event) {
    std::lock_guard lock{mutex_};
    if (std::holds_alternative<run_started>(event))
      started_ = true;
    if (auto report = std::get_if<stopping_report>(&event);
        report && !report->reason.empty())
      stopped_at_ = report->position;
    if (is_after_early_stop(event))
      return;
    try {
      if (notice_ != nullptr)
        notice_->observe(event, stall_notice::clock::now());
      next_.notify(event);
    } catch (const std::exception& e) {
      check_may_write(); // the cause may be that the directory is gone
      if (!failure_.empty())
        return;
      failure_ = message_of(e);
      print_diagnostic("error: {}; the run continues\n", failure_);
    }
  }

  /// Whether `event` follows an early stop and must be left out of the results.
  /// That includes lost nodes, because stopping reports offline nodes as lost.
  bool is_after_early_stop(const run_event& event) const {
    if (!has_stopped_early())
      return false;
    if (auto work = std::get_if<work_report>(&event))
      return work->position > stopped_at_;
    auto metrics = std::get_if<node_metrics>(&event);
    return metrics != nullptr
             ? metrics->position > stopped_at_
             : std::holds_alternative<node_loss>(event)
                 || std::holds_alternative<traffic_sent>(event);
  }

  void finish(const run_end& end) {
    {
      std::lock_guard lock{mutex_};
      if (end_)
        return;
      end_ = end;
      // Steps after the deciding evaluation are not part of the results.
      if (has_stopped_early()
          && (end.code == exit_code::interrupted
              || end.code == exit_code::diverged))
        end_ = run_end{};
      if (!failure_.empty() && end_->code == exit_code::success)
        end_ = {exit_code::failure, failure_};
      try {
        next_.notify(*end_);
      } catch (const std::exception& e) {
        if (end_->code == exit_code::success)
          end_ = {exit_code::failure, message_of(e)};
      }
      has_ended_ = true;
    }
    ended_.notify_all();
  }

  run_observer& next_;
  stall_notice* notice_;
  bool started_ = false;
  std::mutex mutex_;
  std::condition_variable ended_;
  std::optional<run_end> end_;
  std::atomic<bool> has_ended_ = false;
  /// The epoch, step or other position of the evaluation that ended the run
  /// early; -1 for none.
  std::atomic<int64_t> stopped_at_ = -1;
  /// The first observer error.
  std::string failure_;
};

} // namespace caps
