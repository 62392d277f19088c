#pragma once

#include "actors/node/reports/release_policy.hpp"
#include "actors/observation/event_sink.hpp"
#include "actors/observation/link_table.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/os/crash_handler.hpp"
#include "runtime/recording/store/recording_budget.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "runtime/recording/store/row_list.hpp"
#include "runtime/recording/store/write_ahead_log.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <tuple>
#include <variant>
#include <vector>

namespace caps {

class recording_file;

/// Tells a `recorder` what to record, and where.
struct recorder_options {
  std::filesystem::path file;
  recording_level level = recording_level::events;
  /// How often each node's parameters and buffers are recorded.
  snapshot_frequency snapshots;
  /// Called once, on the writer thread, if writing fails. Recording stops,
  /// but the run continues, so the callers only report the reason.
  std::function<void(const std::string&)> on_failure;
  /// The recording that this run continues. Its rows up to event `after` are
  /// copied into the new recording. Null for a fresh run.
  recording_file* original = nullptr;
  int64_t after = 0;
  /// File size in bytes beyond which snapshots are skipped.
  int64_t budget = int64_t{1} << 30;
  /// In a multi-process run, each process records a file of its own, a part.
  /// This JSON text from `part_descriptor` identifies it; event times are then
  /// on the host's clock. Empty for a standalone recording.
  std::string part{};
  /// Whether to append to the existing part after a process restart.
  bool resumes = false;
  /// In a node process's part, the nodes of that process; otherwise empty.
  std::vector<node_id> nodes{};
  /// For a node process's part of a resumed run: the elapsed time of its first
  /// event, in nanoseconds.
  std::optional<int64_t> start_time{};
  /// When to take run snapshots, from which a run can resume.
  run_snapshot_times run_snapshots = run_snapshot_times::regularly;
  /// The expected size of the federated clients' part of a run snapshot.
  size_t client_state_bytes = 0;
  /// The privacy rules, which decide whether the recording may describe a crash
  /// of this process.
  release_policy disclosures{};
  /// A larger run snapshot goes to the snapshot file even within the budget.
  /// Unlike that file, the recording needs memory for a snapshot's whole size.
  size_t run_snapshot_bytes_max = SIZE_MAX;
  /// The disk space that the snapshot file leaves for the final weights.
  size_t weights_bytes = 0;
};

/// Summary of a finished recording.
struct recording_outcome {
  recording_level level = recording_level::off;
  std::string file;
  int64_t events = 0;
  /// Final file size.
  uint64_t bytes = 0;
  /// Number of node snapshots skipped to limit the file size.
  int64_t snapshots_left_out = 0;
  /// The reason why recording was aborted; empty on success.
  std::string failure;
  /// Problems found while merging the recordings of several processes.
  std::vector<std::string> warnings{};
};

/// Records the events, metrics and snapshots of a run to a file.
///
/// Nodes, the coordinator and the evaluator submit data from any thread. A
/// writer thread commits one transaction every `commit_interval`. The queue is
/// bounded, and producers block while it is full. A write error or a nearly
/// full disk stops the recording but never the run.
class recorder final : public event_sink, public run_observer {
public:
  static constexpr std::chrono::milliseconds commit_interval{200};

  /// Capacity of the write queue. When it is full, the calling thread blocks
  /// until the writer has made room. An empty queue accepts any size.
  static constexpr size_t queued_bytes_max = size_t{64} << 20;

  /// Approximate limit on snapshot and payload bytes per transaction. A larger
  /// queue triggers an early commit.
  static constexpr size_t transaction_bytes_max = size_t{8} << 20;

  /// Disk space reserved for the run's other outputs.
  static constexpr size_t disk_reserve_bytes = size_t{4} << 20;

  /// Creates the file. If that fails, the recorder starts in the stopped state.
  recorder(recorder_options options, recording_metadata metadata);

  ~recorder() override;

  /// Whether nodes should report their events to this recorder.
  bool wants_events() const noexcept {
    return options_.level >= recording_level::events;
  }

  /// Returns the summary, which is final once the run has ended.
  recording_outcome outcome() const;

  /// Returns the number of committed events, which survive a crash of this
  /// process.
  int64_t written() const;

  // -- implementation of event_sink -------------------------------------------

  event_ticket begin(const event_begin& event) override;
  void end(const event_end& event) override;
  void note(node_id node, const event_ticket& event, bool failure,
            const std::string& text) override;
  std::optional<snapshot_frequency> snapshots() const override;
  run_snapshot_times run_snapshots() const override;
  bool wants_run_snapshot() const override;
  void add_run_snapshot(run_snapshot snapshot) override;
  void count_run_snapshot(size_t bytes) override;

  // -- implementation of run_observer -----------------------------------------

  void notify(const run_event& event) override;

private:
  using clock = std::chrono::steady_clock;

  /// An event with its optional snapshot and payload.
  struct full_event {
    event_row row;
    /// Null for most events.
    std::unique_ptr<parameter_snapshot> snapshot;
    caf::message content;
  };

  /// Name, node, epoch and step.
  using metric_key = std::tuple<std::string, int64_t, std::optional<int64_t>,
                                std::optional<int64_t>>;

  using item
    = std::variant<full_event, recorded_metric, note_row, run_snapshot>;

  void copy_prefix(bool on_real_clock);
  void reopen_part();
  bool is_copied(const recorded_metric& metric) const;
  void log_event_begin(const event_begin& event, const event_ticket& ticket);
  /// Blocks until the queue has space for `bytes`, then reserves it. Returns
  /// false if recording has stopped.
  bool reserve_queue_space(std::unique_lock<std::mutex>& lock, size_t bytes);
  void push(item entry, size_t bytes);
  void put_metric(recorded_metric metric);
  void record_row(const metrics_row& row);
  void record_edge(const edge_row& edge);
  void record_round(const round_row& round);
  void record_view(const view_row& view);
  void record_metrics(const node_metrics& report);
  void record_note(const node_event& event, bool failure);
  void put(const std::string& name, std::optional<double> value, node_id node,
           double seconds, std::optional<int64_t> position,
           std::optional<int64_t> step);
  void work();
  void commit();
  void finish(const run_end& end);
  void require_space(size_t bytes) const;
  void write(row_list<item> batch);
  void write_nondeterministic_operators();
  void write(item& entry);
  void write_in_order(full_event& event);
  void write(const full_event& event);
  void write(const run_snapshot& snapshot);
  void write(const event_row& row, const parameter_snapshot& snapshot);
  void give_up(const std::string& reason);
  void close(const run_end* end);
  /// Ends the recording before the first event that has not finished.
  void close_after_crash(const call_site& site, const std::string& message);

  recorder_options options_;
  clock::time_point created_ = clock::now();
  std::unique_ptr<recording_writer> writer_;
  /// Used only in node processes, which can be killed individually.
  std::optional<write_ahead_log> wal_;
  /// Events that finished ahead of a lower-numbered event. Writer thread only.
  std::map<int64_t, full_event> reorder_buffer_;
  /// Writer thread only.
  recording_budget budget_;
  /// The number of nondeterministic operators that have a note. Writer thread
  /// only.
  size_t noted_operators_ = 0;
  /// Time of the last metrics row, also used for the edge rows that follow it.
  double row_seconds_ = 0;
  link_table links_;

  mutable std::mutex mutex_;
  std::condition_variable filled_;
  std::condition_variable emptied_;
  row_list<item> queue_;
  size_t queue_bytes_ = 0;
  bool closing_ = false;
  bool stopped_ = false;
  std::atomic<bool> has_crashed_ = false;
  std::optional<run_end> end_;
  std::string failure_;
  int64_t written_ = 0;
  /// Number of events begun, and the times of the first and the latest.
  int64_t begun_ = 0;
  int64_t first_time_ = 0;
  int64_t last_time_ = 0;
  /// Whether everything reported so far is already in the copied prefix.
  bool in_copied_prefix_ = false;
  /// The metrics in the copied prefix of a real-clock run, for deduplication.
  /// Evaluation lags training on that clock, so a run snapshot may hold more
  /// metrics than were written at its position, or fewer, in which case they
  /// are evaluated again.
  std::optional<std::set<metric_key>> copied_;
  /// Whether the next event must rebase the time origin, because the clock does
  /// not resume at the original run's time.
  bool needs_time_rebase_ = false;
  run_snapshot_policy cadence_;

  std::thread thread_;
  std::optional<crash_listener> crash_listener_;
};

} // namespace caps
