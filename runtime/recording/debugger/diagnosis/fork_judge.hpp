#pragma once

#include "runtime/recording/debugger/diagnosis/run_forks.hpp"

namespace caps {

/// How a fork compares with the run, from worst to best.
enum class fork_verdict : uint8_t {
  /// The fork has an anomaly too, or cannot run.
  abnormal,
  /// The fork has no anomaly, but does not end clearly better than the run.
  no_better,
  /// The fork ends better, but learns so little that it may not reach the
  /// fault. Its change is a candidate for the cause, but with a doubt.
  slow,
  /// The fork ends better and learns enough. Its change is a candidate for the
  /// cause.
  healthy,
};

/// What went wrong in the recorded run.
struct run_symptoms {
  /// The index of the first abnormal gradient in `gradient_history::records`,
  /// if any.
  std::optional<size_t> onset{};
  /// The magnitude above which buffers are abnormal, or 0.
  double buffer_limit = 0;
  /// Whether the result is ruined, whatever the last training losses are.
  bool is_ruined = false;
};

/// Runs the forks of one diagnosis, and decides whether they are healthy. A
/// fork simulates the recorded run again with one change, such as without a
/// suspect sample.
class fork_judge {
public:
  /// @param log receives one sentence per fork
  fork_judge(run_forks& forks, const gradient_history& history,
             run_symptoms symptoms, std::vector<std::string>& log);

  /// Runs the control experiment, a fork without any change. Other forks mean
  /// nothing unless it reproduces the anomaly. It also finds the first weight
  /// jump.
  /// @param is_exact whether it must repeat the recorded losses
  /// @throws error if it does not reproduce the anomaly
  fork_result run_control(bool is_exact);

  /// Runs a fork with `change`, judges it, and logs the result.
  /// @param label follows "A fork" in the log, such as "without sample 7"
  fork_verdict test(const std::string& label, const intervention& change);

  /// Whether the fork has no anomaly, and ends better than the run.
  bool helps(const std::string& label, const intervention& change) {
    return test(label, change) >= fork_verdict::slow;
  }

  /// Drops samples from all further forks.
  void set_aside(const std::set<int64_t>& samples);
  const std::set<int64_t>& samples_aside() const { return samples_aside_; }

  /// Returns the first weight jump without the samples that are set aside.
  std::optional<weight_jump> find_jump();

private:
  fork_result run(intervention change, size_t gradients);
  /// Returns the verdict, and its reason as the predicate of a sentence.
  std::pair<fork_verdict, std::string> judge(const fork_result& fork) const;
  bool ends_better(const loss_trend& fork) const;
  bool catches_up(const loss_trend& fork) const;

  run_forks& forks_;
  const gradient_history& history_;
  run_symptoms symptoms_;
  std::vector<std::string>& log_;
  /// The number of gradients after which a fork is stopped.
  size_t horizon_;
  std::set<int64_t> samples_aside_;
};

} // namespace caps
