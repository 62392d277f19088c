// Explains the time of a run by experiment: simulates it again with one class
// of resources improved at a time, as in causal profiling (Curtsinger and
// Berger, "Coz", 2015). The report of a finished run lists the savings.

#include "runtime/reporting/timing/speedups.hpp"

#include "actors/network/network_topology.hpp"
#include "runtime/engine/planning/run_length.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/reporting/timing/improvements.hpp"
#include "runtime/reporting/timing/timing_run.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Wall-clock seconds to aim at for one experiment, and the limit for all.
constexpr double experiment_seconds = 2;
constexpr double experiments_seconds_max = 60;

/// The relative error with which a rerun must reproduce the time of the run.
constexpr double control_error_max = 0.03;

/// Estimates the wall-clock time to simulate one event, in order to choose the
/// length of the experiments.
double wall_seconds_per_event(const run_plan& plan, const measured_run& run,
                              double events) {
  // Assume 40 µs per event plus 1 ns per parameter. If the experiments must
  // compute gradients, they are no faster than the original run.
  auto own = 40e-6 + 1e-9 * static_cast<double>(plan.facts.parameters);
  return plan.training.is_timing_only
           ? own
           : std::max(own, run.wall_seconds / events);
}

/// Predicts the time of a run at other speeds.
class retimer {
public:
  /// @throws error if the shortest experiment takes too long
  retimer(const run_plan& plan, const measured_run& run,
          const run_settings& settings)
    : plan_(for_timing(plan)), length_(run.length), settings_(settings) {
    auto events = events_per_step(plan_) * static_cast<double>(length_);
    auto per_event = wall_seconds_per_event(plan_, run, events);
    // Extrapolate a long run from two short ones. That is impossible with
    // faults: they have fixed times, so a short run says nothing about a long
    // one.
    if (events * per_event > 2 * experiment_seconds
        && plan.scenario.faults.empty() && !plan.membership)
      short_runs_
        = choose_lengths(plan_, length_, 2, experiment_seconds / per_event);
    if (short_runs_)
      events = events_per_step(plan_)
               * static_cast<double>(short_runs_->lengths[0]
                                     + short_runs_->lengths[1]);
    if (events * per_event > experiments_seconds_max / 4)
      throw error("simulating it again would take too long");
  }

  double seconds_with(const scenario& changed) const {
    auto plan = with_speeds_of(plan_, changed);
    if (!short_runs_)
      return time_run(std::move(plan), length_, settings_).seconds;
    std::vector<run_totals> runs;
    for (auto length : short_runs_->lengths)
      runs.push_back(time_run(plan, length, settings_));
    return extrapolate(*short_runs_, runs).totals.seconds;
  }

  const run_plan& plan() const noexcept { return plan_; }

  std::vector<std::string> notes() const {
    std::vector<std::string> result;
    if (short_runs_)
      result.push_back(
        fmt::format("The savings are extrapolated from runs of {} {}.",
                    fmt::join(short_runs_->lengths, " and "),
                    plan_.facts.rounds ? "rounds" : "steps"));
    if (!plan_.scenario.faults.empty() || plan_.membership)
      result.emplace_back("The faults were left as they are.");
    if (std::ranges::any_of(plan_.training.network->links(),
                            [](const link_properties& link) {
                              return link.connection_rate != unlimited
                                     && link.capacity == unlimited;
                            }))
      result.emplace_back(
        "More connections are assumed to get the connection_rate each; measure "
        "the bandwidth that they share with iperf -P.");
    return result;
  }

private:
  run_plan plan_;
  int64_t length_;
  const run_settings& settings_;
  std::optional<extrapolation_plan> short_runs_;
};

void rethrow_interruption(const error& e) {
  if (e.code() == exit_code::interrupted)
    throw e;
}

/// Whether one of the `parts` of `combined` saves about as much on its own.
/// The parts are the names of the single improvements that it combines.
bool is_redundant(const speedup& combined,
                  const std::vector<std::string>& parts,
                  const std::vector<speedup>& rows) {
  return std::ranges::any_of(rows, [&](const speedup& row) {
    return std::ranges::contains(parts, row.name)
           && row.saved_fraction > combined.saved_fraction - 0.02;
  });
}

speedup_table run_experiments(const retimer& timer, double measured) {
  stopwatch elapsed;
  // The savings mean nothing unless the method reproduces the original time.
  auto control = timer.seconds_with(timer.plan().scenario);
  if (!(std::abs(control / measured - 1) <= control_error_max))
    return without_speedups(fmt::format(
      "retiming it without a change gives {:.4g} s instead of {:.4g} s",
      control, measured));
  speedup_table result{{}, timer.notes()};
  for (auto& [name, changed, settings, parts] : improvements_of(timer.plan())) {
    try {
      if (elapsed.seconds() > experiments_seconds_max)
        throw error("the time for experiments is used up");
      auto fraction = 1 - timer.seconds_with(changed) / control;
      speedup row{name, settings, fraction * measured, fraction};
      if (!is_redundant(row, parts, result.rows))
        result.rows.push_back(std::move(row));
    } catch (const error& e) {
      rethrow_interruption(e);
      result.notes.push_back(
        fmt::format("There is no result for {}: {}.", name, e.what()));
    }
  }
  std::ranges::stable_sort(result.rows, std::greater{},
                           &speedup::saved_fraction);
  return result;
}

} // namespace

speedup_table find_speedups(const run_plan& plan, const measured_run& run,
                            const run_settings& settings) {
  // Faster compute is always listed. If it is alone, there is nothing to rank.
  if (improvements_of(plan).size() <= 1)
    return {};
  try {
    return run_experiments({plan, run, settings}, run.simulated_seconds);
  } catch (const error& e) {
    rethrow_interruption(e);
    return without_speedups(e.what());
  }
}

speedup_table without_speedups(std::string_view reason) {
  return {{},
          {fmt::format("The savings from faster hardware are not estimated for "
                       "this run, because {}.",
                       reason)}};
}

} // namespace caps
