// Runs the forks of one diagnosis, and decides whether they are healthy. A fork
// simulates the recorded run again with one change, such as without a suspect
// sample. `symptoms_.onset` is the index of the run's first abnormal gradient,
// and a block is about one gradient per active node.

#include "runtime/recording/debugger/diagnosis/fork_judge.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// A change may only delay the fault. So unless the scenario ends first, a fork
/// lasts this many times as long as the run did, and at least this many blocks
/// (see `gradient_history::block`).
constexpr size_t horizon_factor = 4;
constexpr size_t horizon_blocks_min = 250;

/// A fork counts as slow if it misses more than this fraction of the reduction
/// in loss that the run had achieved before the anomaly.
constexpr double lacking_progress_max = 0.15;

/// To end clearly better, a fork must lower the final loss by both of these
/// fractions: of the run's final loss, and of its initial loss.
constexpr double saved_final_loss = 0.25;
constexpr double saved_initial_loss = 0.05;

bool has_same_loss(const gradient_record& recorded,
                   const gradient_record& forked) {
  return recorded.node == forked.node
         && (!std::isfinite(recorded.loss + forked.loss)
             || std::abs(recorded.loss - forked.loss)
                  <= 1e-3 * std::abs(recorded.loss));
}

} // namespace

fork_judge::fork_judge(run_forks& forks, const gradient_history& history,
                       run_symptoms symptoms, std::vector<std::string>& log)
  : forks_(forks), history_(history), symptoms_(symptoms), log_(log),
    horizon_(std::max(horizon_factor * history.records().size(),
                      horizon_blocks_min * history.block())) {}

fork_result fork_judge::run(intervention change, size_t gradients) {
  // Small initial weights make even a good first step look large.
  change.has_normal_start = symptoms_.onset
                              ? *symptoms_.onset >= 2 * history_.block()
                              : history_.trend().has_fallen();
  change.dropped_samples.insert(samples_aside_.begin(), samples_aside_.end());
  return forks_.run(change, gradients);
}

/// Runs a fork without any change, which must reproduce the fault. `is_exact`
/// means that the recorded run was a simulation.
fork_result fork_judge::run_control(bool is_exact) {
  const auto& records = history_.records();
  auto shared = symptoms_.onset ? *symptoms_.onset + 1 : records.size();
  auto control = run({.watches_weights = true},
                     is_exact ? shared + 2 * history_.block() : horizon_);
  // A simulated run must repeat its losses up to the anomaly. The fork of a
  // real-clock run has another event order, so it only has to fail as well.
  auto differs
    = std::ranges::mismatch(records, control.gradients, has_same_loss);
  auto expected
    = symptoms_.onset ? fork_verdict::abnormal : fork_verdict::no_better;
  // Verdicts are ordered from worst to best.
  if (is_exact ? differs.in1 < records.begin() + static_cast<ptrdiff_t>(shared)
               : judge(control).first > expected)
    throw error("a simulation without any change does not reproduce the run");
  return control;
}

fork_verdict fork_judge::test(const std::string& label,
                              const intervention& change) {
  try {
    auto [verdict, reason] = judge(run(change, horizon_));
    log_.push_back(fmt::format("A fork {} {}.", label, reason));
    return verdict;
  } catch (const input_error& e) {
    log_.push_back(fmt::format("Not tried: a fork {} ({}).", label, e.what()));
    return fork_verdict::abnormal;
  }
}

void fork_judge::set_aside(const std::set<int64_t>& samples) {
  samples_aside_ = samples;
  log_.emplace_back("All further forks are without these samples.");
}

std::optional<weight_jump> fork_judge::find_jump() {
  return run({.watches_weights = true}, horizon_).jump;
}

std::pair<fork_verdict, std::string>
fork_judge::judge(const fork_result& fork) const {
  using enum fork_verdict;
  gradient_history own{fork.gradients};
  if (auto onset = own.onset())
    return {abnormal, fmt::format("has abnormal gradients from step {} on",
                                  fork.gradients[*onset].step)};
  if (!fork.failure.empty())
    return {abnormal,
            "fails: " + fork.failure.substr(0, fork.failure.find('\n'))};
  if (symptoms_.buffer_limit > 0 && fork.buffers > symptoms_.buffer_limit)
    return {abnormal, "has exploding buffers"};
  auto loss = fmt::format(": median loss {:.3g}", own.trend().last);
  if (!ends_better(own.trend()))
    return {no_better, "does not end clearly better than the run" + loss};
  if (!catches_up(own.trend()))
    return {slow, "is stable, but learns little" + loss};
  if (fork.gradients.size() < horizon_)
    return {healthy, "is healthy to the end" + loss};
  return {healthy, fmt::format("is healthy until it is stopped at step {}{}",
                               fork.gradients.back().step, loss)};
}

bool fork_judge::ends_better(const loss_trend& fork) const {
  const auto& recorded = history_.trend();
  return symptoms_.is_ruined
         || recorded.last_high - fork.last_high
              >= std::max(saved_final_loss * std::abs(recorded.last_high),
                          saved_initial_loss * std::abs(recorded.initial));
}

bool fork_judge::catches_up(const loss_trend& fork) const {
  auto prefix = history_.records();
  prefix.resize(symptoms_.onset.value_or(prefix.size()));
  auto before = gradient_history{std::move(prefix)}.trend();
  return fork.has_fallen()
         && (!before.has_fallen()
             || fork.last - before.best
                  <= lacking_progress_max * (before.initial - before.best));
}

} // namespace caps
