#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/stall_notice.hpp"

#include <fmt/format.h>

#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <optional>

namespace caps {

/// Serializes calls to another observer and lets a driver wait for the run to
/// end.
class completion_observer final : public run_observer {
public:
  /// @param notice receives progress for stall detection; may be null
  explicit completion_observer(run_observer& next,
                               stall_notice* notice = nullptr)
    : next_(next), notice_(notice) {}

  void on_start() override {
    pass([&] {
      started_ = true;
      next_.on_start();
    });
  }

  /// Marks the run as started without notifying the wrapped observer.
  void mark_started() {
    std::lock_guard lock{mutex_};
    started_ = true;
  }

  void on_progress(node_id node, int64_t step) override {
    pass([&] {
      if (notice_ != nullptr)
        notice_->record_progress(node, step, stall_notice::clock::now());
      next_.on_progress(node, step);
    });
  }

  void on_finished(node_id node) override {
    pass([&] {
      if (notice_ != nullptr)
        notice_->finish(node, stall_notice::clock::now());
      next_.on_finished(node);
    });
  }

  void on_row(const metrics_row& x) override {
    pass([&] {
      if (notice_ != nullptr)
        notice_->record_progress(stall_notice::clock::now());
      next_.on_row(x);
    });
  }

  void on_edge(const edge_row& x) override {
    pass([&] { next_.on_edge(x); });
  }

  void on_round(const round_row& x) override {
    pass([&] { next_.on_round(x); });
  }

  void on_closed(int64_t epoch, int64_t round) override {
    pass([&] { next_.on_closed(epoch, round); });
  }

  void on_forgotten(node_id node, const traffic_counters& x) override {
    pass([&] { next_.on_forgotten(node, x); });
  }

  void on_view(const view_row& x) override {
    pass([&] { next_.on_view(x); });
  }

  void on_links(const link_report& x) override {
    pass([&] { next_.on_links(x); });
  }

  void on_event(const node_event& x) override {
    pass([&] { next_.on_event(x); });
  }

  void on_lost(const node_event& x) override {
    pass([&] { next_.on_lost(x); });
  }

  void on_failed(const node_event& x) override {
    pass([&] { next_.on_failed(x); });
  }

  void on_metrics(const node_metrics& x) override {
    pass([&] { next_.on_metrics(x); });
  }

  void on_snapshot(const node_snapshot& x) override {
    pass([&] { next_.on_snapshot(x); });
  }

  void on_measured(const node_snapshot& x, const metrics_row& row) override {
    pass([&] { next_.on_measured(x, row); });
  }

  void on_end(const run_end& x) override {
    {
      std::lock_guard lock{mutex_};
      if (end_)
        return;
      end_ = x;
      if (!failure_.empty() && x.code == exit_code::success)
        end_ = {exit_code::failure, failure_};
      try {
        next_.on_end(*end_);
      } catch (const std::exception& e) {
        if (end_->code == exit_code::success)
          end_ = {exit_code::failure, e.what()};
      }
      has_ended_ = true;
    }
    ended_.notify_all();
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

  /// Whether the nodes have been started.
  bool started() {
    std::lock_guard lock{mutex_};
    return started_;
  }

  /// Prints the unfinished nodes if the run has stalled.
  void report_stall() {
    std::lock_guard lock{mutex_};
    if (auto text = notice_->take(stall_notice::clock::now()))
      std::fputs(fmt::format("note: {}\n", *text).c_str(), stderr);
  }

private:
  /// Calls `f` under the lock. An output error, such as a full disk, does not
  /// stop training. The first error is printed immediately and fails the run at
  /// its end.
  template <class F>
  void pass(F f) {
    std::lock_guard lock{mutex_};
    try {
      f();
    } catch (const std::exception& e) {
      if (!failure_.empty())
        return;
      failure_ = e.what();
      std::fputs(
        fmt::format("error: {}; the run continues\n", failure_).c_str(),
        stderr);
    }
  }

  run_observer& next_;
  stall_notice* notice_;
  bool started_ = false;
  std::mutex mutex_;
  std::condition_variable ended_;
  std::optional<run_end> end_;
  std::atomic<bool> has_ended_ = false;
  /// The first observer error.
  std::string failure_;
};

} // namespace caps
