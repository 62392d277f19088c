#pragma once

#include "runtime/recording/debugger/diagnosis/run_forks.hpp"

namespace caps {

/// What a stable fork must also achieve to count as healthy.
enum class fork_goal : uint8_t {
  none,
  /// Its loss falls.
  learns,
  /// Its loss also gets as low as that of the run before the anomaly. A fork
  /// that only trains more slowly may not have reached the fault.
  catches_up,
};

/// Runs the forks of one diagnosis, and decides whether they are healthy.
class fork_judge {
public:
  /// @param onset the position of the first abnormal gradient, if any
  /// @param buffer_limit the magnitude above which buffers are abnormal, or 0
  /// @param log receives one sentence per fork
  fork_judge(run_forks& forks, const gradient_history& history,
             std::optional<size_t> onset, double buffer_limit,
             std::vector<std::string>& log);

  /// Runs the fork without a change, which finds the first weight jump.
  /// @param is_exact whether it must repeat the recorded losses
  /// @throws error if it does not reproduce the anomaly
  fork_result run_control(bool is_exact);

  /// @param label continues "A fork", such as "without sample 7"
  bool is_healthy(const std::string& label, const intervention& change,
                  fork_goal goal);

  /// See `run_forks::run_without_protocol`.
  bool is_healthy_without_protocol(size_t group);

private:
  fork_result run(intervention change, size_t gradients);
  /// Returns why a fork is not healthy, or an empty string.
  std::string symptom(const fork_result& fork, fork_goal goal) const;
  bool judge(const std::string& label, const fork_result& fork, fork_goal goal);

  run_forks& forks_;
  const gradient_history& history_;
  std::optional<size_t> onset_;
  double buffer_limit_;
  std::vector<std::string>& log_;
  /// The number of gradients after which a fork is stopped.
  size_t horizon_;
};

} // namespace caps
