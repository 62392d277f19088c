#include "runtime/recording/debugger/diagnosis/fork_judge.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// A fork lasts this many times as long as the run did until its first spike,
/// and at least this many blocks.
constexpr size_t horizon_factor = 4;
constexpr size_t horizon_blocks_min = 250;

/// A fork catches up if it lacks at most this part of the run's progress.
constexpr double lacking_progress_max = 0.15;

/// If the run only stalled, a fork must end below this part of its loss.
constexpr double improved_loss = 0.8;

bool has_same_loss(const gradient_record& x, const gradient_record& y) {
  return x.node == y.node
         && (!std::isfinite(x.loss + y.loss)
             || std::abs(x.loss - y.loss) <= 1e-3 * std::abs(x.loss));
}

} // namespace

fork_judge::fork_judge(run_forks& forks, const gradient_history& history,
                       std::optional<size_t> onset, double buffer_limit,
                       std::vector<std::string>& log)
  : forks_(forks), history_(history), onset_(onset),
    buffer_limit_(buffer_limit), log_(log),
    horizon_(std::max(horizon_factor
                        * history.spike().value_or(history.records().size()),
                      horizon_blocks_min * history.block())) {}

fork_result fork_judge::run(intervention change, size_t gradients) {
  // Small initial weights make even a good first step look large.
  change.has_normal_start = onset_ && *onset_ >= 2 * history_.block();
  return forks_.run(change, gradients);
}

fork_result fork_judge::run_control(bool is_exact) {
  const auto& records = history_.records();
  auto shared = onset_ ? *onset_ + 1 : records.size();
  auto control = run({.jumps = intervention::jump_action::find},
                     is_exact ? shared + 2 * history_.block() : horizon_);
  auto differs
    = std::ranges::mismatch(records, control.gradients, has_same_loss);
  if (is_exact ? differs.in1 < records.begin() + static_cast<ptrdiff_t>(shared)
               : symptom(control, fork_goal::none).empty())
    throw error("a simulation without any change does not reproduce the run");
  return control;
}

bool fork_judge::is_healthy(const std::string& label,
                            const intervention& change, fork_goal goal) {
  try {
    return judge(label, run(change, horizon_), goal);
  } catch (const input_error& e) {
    log_.push_back(fmt::format("Not tried: a fork {} ({}).", label, e.what()));
    return false;
  }
}

bool fork_judge::is_healthy_without_protocol(size_t group) {
  return judge(fmt::format("with {} training in place of the protocol",
                           group > 1 ? "synchronous" : "sequential"),
               forks_.run_without_protocol(group, horizon_), fork_goal::learns);
}

std::string fork_judge::symptom(const fork_result& fork, fork_goal goal) const {
  gradient_history own{fork.gradients};
  if (auto onset = own.onset())
    return fmt::format("its gradients are abnormal from step {} on",
                       fork.gradients[*onset].step);
  if (!fork.failure.empty())
    return fork.failure.substr(0, fork.failure.find('\n'));
  if (buffer_limit_ > 0 && fork.buffers > buffer_limit_)
    return "its buffers explode";
  const auto& trend = own.trend();
  auto is_enough = goal == fork_goal::none || trend.has_fallen();
  if (!onset_) {
    is_enough = trend.has_fallen()
                && trend.last < improved_loss * history_.trend().last;
  } else if (goal == fork_goal::catches_up) {
    auto prefix = history_.records();
    prefix.resize(*onset_);
    auto before = gradient_history{std::move(prefix)}.trend();
    if (before.has_fallen())
      is_enough &= trend.last - before.best
                   <= lacking_progress_max * (before.initial - before.best);
  }
  return is_enough ? ""
                   : fmt::format("its median loss stays at {:.3g}", trend.last);
}

bool fork_judge::judge(const std::string& label, const fork_result& fork,
                       fork_goal goal) {
  if (auto problem = symptom(fork, goal); !problem.empty()) {
    log_.push_back(
      fmt::format("A fork {} is not healthy: {}.", label, problem));
    return false;
  }
  log_.push_back(fmt::format("A fork {} is healthy {}: median loss {:.3g}.",
                             label,
                             fork.gradients.size() < horizon_
                               ? "to the end"
                               : fmt::format("until it is stopped at step {}",
                                             fork.gradients.back().step),
                             gradient_history{fork.gradients}.trend().last));
  return true;
}

} // namespace caps
