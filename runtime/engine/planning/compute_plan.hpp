#pragma once

#include "models/tensor/target_model.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <string_view>

// Derives how long each node's computations take on the virtual clock, from
// [compute], [[node]] and [target]. The target is a large model whose costs are
// simulated while a small one is trained.

namespace caps {

/// Whether a run of `scenario` would measure its step time, which then differs
/// from run to run.
bool measures_step_time(const scenario& scenario);

/// Sets the compute model of each node: derives step times from FLOPs, loads
/// files of step times (traces), and measures the step time if requested. A
/// measurement becomes part of `plan.scenario`, so that recordings repeat it.
/// @throws input_error with the source location of an invalid key
void plan_compute(run_plan& plan, const source_map& locations);

/// Returns the compressor whose time the nodes are charged, as a key of
/// `network.compression_rates`; empty if the scenario compresses nothing.
std::string charged_compressor(const scenario& scenario);

/// Returns where the nodes' step times come from: "actual" on the real clock;
/// "default" if any node assumes the default; otherwise "given", "trace",
/// "measured", "flops", or "mixed" for several of these.
std::string_view step_time_source(const run_plan& plan);

/// The tokens that a node trains on. At most one member is not 0.
struct token_counts {
  /// Tokens per mini-batch, if the run simulates the costs of a target model.
  double per_batch = 0;
  /// Tokens per sample, if the dataset is text.
  double per_sample = 0;
};

token_counts count_tokens(const run_plan& plan);

/// Whether the scenario describes its hardware, network or tokens, so that
/// utilization and throughput are worth printing.
bool models_throughput(const run_plan& plan);

} // namespace caps
