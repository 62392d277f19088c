#pragma once

#include "actors/observation/run_metrics.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/run_description.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Prints a run's progress to standard output: one line per evaluation and a
/// final table of the nodes. On a terminal, it also draws a progress bar with
/// throughput and remaining time, and shows the peak memory.
class console final : public run_observer {
public:
  explicit console(const run_description& run);

  /// Prints text. Write errors are ignored, so a closed pipe does not stop the
  /// run.
  void print(std::string_view text);

  /// Prints what is about to run, and where its results go.
  void print_header(const std::filesystem::path& results);

  /// Prints no evaluations until `run_resumed`, because the earlier command has
  /// printed them.
  void skip_restored_rows() noexcept { skips_rows_ = true; }

  /// Describes the final metrics; empty if there are none. Call after the run.
  std::string result_text() const;

  /// Says how long the run took, on its own clock and on the wall clock.
  std::string time_text() const;

  void notify(const run_event& event) override;

private:
  void count_steps(node_id node, int64_t step);
  void add_row(const metrics_row& row);
  void finish(const run_end& end);
  /// Returns the completed fraction of the run after `now` wall-clock seconds.
  double fraction_done(double now) const;
  void draw_bar();
  void clear_bar();
  void print_evaluation(const std::vector<metrics_row>& rows);
  void flush_rows();
  void print_table();
  void print_status(const run_end& end);
  void print_stopping(const stopping_report& report);
  /// For a run without servers: buffers the rows of one evaluation, and prints
  /// their mean once all nodes have reported or the next evaluation begins.
  void collect(const metrics_row& row);
  /// For a run with servers: prints an evaluation when the first server's row
  /// arrives, together with the scores of any personal models.
  void collect_with_servers(const metrics_row& row);

  run_description run_;
  const run_plan& plan_ = run_.plan;
  const node_roles& roles_ = plan_.facts.outline.roles;
  bool terminal_;
  bool bar_shown_ = false;
  bool skips_rows_ = false;
  /// The seconds for which training had to wait for evaluations.
  double evaluation_wait_ = 0;
  stopwatch stopwatch_;
  /// The wall-clock seconds that training took, once it has ended.
  double wall_seconds_ = 0;
  double bar_drawn_at_ = -1;
  /// The part of the run that was restored from a snapshot, in no time.
  double fraction_restored_ = 0;
  std::map<node_id, int64_t> steps_;
  int64_t steps_done_ = 0;
  /// Unlike `steps_`, these omit the steps that a node has skipped.
  std::map<node_id, int64_t> steps_taken_;
  /// The steps taken since this process began to train.
  int64_t recent_steps_ = 0;
  /// The latest time of any row, on the run's clock.
  double seconds_done_ = 0;
  std::vector<metrics_row> pending_rows_;
  /// The number of crashed nodes, whose rows `collect` no longer waits for.
  size_t crashed_ = 0;
  /// See `run_end::excluded_nodes`.
  std::vector<node_id> excluded_;
  run_metrics metrics_ = roles_.metrics(plan_.facts.has_model);
};

/// Formats a size in SI units, such as "1.2 GB".
std::string human_bytes(double bytes);

/// Formats a duration, such as "1 h 02 min", "2 min 05 s" or "3.4 s".
std::string human_seconds(double seconds);

/// Formats a time on the run's clock, such as "9.39 s" or "48.00 h".
std::string clock_text(double seconds);

} // namespace caps
