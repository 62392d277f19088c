#pragma once

#include "actors/observation/run_event.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <optional>

// Estimates how the length of a run relates to its time: to predict its steps
// and evaluations, and to extrapolate from short
// runs. Lengths are steps per node, or rounds of a federated run.

namespace caps {

/// Returns `run_facts::step_rate`.
/// @throws input_error if the run would never reach its duration
std::optional<double> estimate_step_rate(const scenario& scenario,
                                         const data_plan& samples,
                                         const training_config& training,
                                         const std::vector<node_config>& nodes,
                                         const source_map& locations);

/// @throws input_error if `evaluation.every` gives too many evaluations
void check_evaluation_count(const run_plan& plan, const source_map& locations);

/// Returns the mean compute time of a node's step, or of a client's round.
double unhindered_seconds(const run_plan& plan, const node_config& node);

/// Returns the length of the run. With `training.duration`, this is an
/// estimate: the mean over the nodes if none of them waits. The real clock does
/// not follow the compute models, so there the estimate may be used to predict
/// memory, but must not be shown to the user.
int64_t estimated_steps(const run_plan& plan);

/// Like `estimated_steps`, in the unit that numbers the evaluations: epochs,
/// steps, rounds or time intervals.
int64_t estimated_positions(const run_plan& plan);

/// Returns the steps of the fastest peer if it never waits; `steps_total` if
/// the run has servers, no duration or the real clock.
int64_t most_steps(const run_plan& plan);

// The functions below shorten runs whose time grows linearly with their length.
// They require `run_facts::has_model`, and a run without a duration.

/// Returns the length after which the declared pattern of messages repeats.
int64_t period_of(const run_plan& plan);

/// Estimates the gradients and messages of all nodes per unit of length.
double events_per_step(const run_plan& plan);

/// Returns `plan` with another length. That run evaluates only at its end.
run_plan with_length(run_plan plan, int64_t length);

/// Chooses the lengths of `count` short runs to extrapolate from. Each differs
/// from `full_length` by whole periods.
/// @param events the number of events that all short runs together should take;
///   even the shortest possible runs may exceed it
/// @returns nothing if the short runs would not save half of the work
std::optional<extrapolation_plan> choose_lengths(const run_plan& plan,
                                                 int64_t full_length,
                                                 int64_t count, double events);

/// Applies `target.extrapolate`. Returns the plan of the first short run, with
/// `run_facts::extrapolation`, or `plan` if the run is simulated in full.
/// @throws input_error if the key demands it, but rounds may differ
run_plan shortened_for_extrapolation(run_plan plan,
                                     const source_map& locations);

} // namespace caps
