// Builds the plan of a run: everything that is derived from the scenario before
// training starts.

#pragma once

#include "actors/evaluation/result_models.hpp"
#include "actors/membership/membership.hpp"
#include "actors/node/node_config.hpp"
#include "actors/observation/metric_set.hpp"
#include "models/data/partition.hpp"
#include "models/mixing/mixing.hpp"
#include "runtime/engine/planning/run_facts.hpp"
#include "runtime/scenario/reader.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace caps {

class change_schedule;
class setup_phase;

/// Convergence properties of a run's mixing matrix.
struct mixing_report {
  /// Why the weights are not doubly stochastic; empty if they are.
  std::string not_doubly_stochastic;
  /// 1 - |second eigenvalue|; unset if undefined or too expensive to compute.
  std::optional<double> spectral_gap;
};

/// The test samples of each client, for per-client evaluation.
struct client_test_sets {
  /// The test set, or the training set if the samples are held out from it.
  std::shared_ptr<const dataset> data;
  /// Indices into `data` by client, possibly empty. Client i is node i; further
  /// clients have no training samples.
  shards samples;
  /// All training samples that are held out, also those that are not scored.
  std::vector<int64_t> held_out{};
};

/// The part of a plan that the task provides. For a launched program, which
/// keeps its model and data to itself, it is empty.
struct task_plan {
  std::shared_ptr<const task> model;
  dataset_pair data;
  /// The optimizers that the task brings; `run_plan::training` has them ready
  /// to use.
  task_optimizers optimizers;
  /// The type of the parameters: `model.dtype`, unless the task needs float64.
  at::ScalarType dtype = at::kFloat;
  /// The direction of each metric for which the task declares one.
  metric_directions directions;
  task_validation_set validation{};

  /// Describes `model`. If that is null, the description has no tensors.
  const task_description& describe_model() const {
    return describe_task(model.get());
  }

  const parameter_layout& layout() const { return *describe_model().layout; }
};

/// A task whose samples are divided among the nodes.
struct data_plan : task_plan {
  /// Indices of the training samples held out for validation.
  std::vector<int64_t> validation_samples{};
  /// Indices of the training samples of each training node.
  shards node_shards{};
  /// Empty without `evaluation.per_client`.
  client_test_sets client_tests{};
  /// The `validation_samples` that were taken from each node's shard.
  shards validation_shards{};

  bool has_validation() const {
    return validation.data != nullptr || !validation_samples.empty();
  }
};

/// A validated scenario with everything needed to spawn its nodes: partitioned
/// data, topology, mixing matrix and model. Every process of a run builds the
/// same plan.
///
/// A plan is immutable once built: it refers to no service and holds no state
/// of a run (see `run_services`), so it can be executed any number of times.
struct run_plan : data_plan {
  caps::scenario scenario;
  graph topology;
  mixing_matrix mixing;
  mixing_report mixing_properties;
  training_config training;
  std::vector<node_config> nodes;
  /// Membership rules and faults; null if membership is static.
  std::shared_ptr<const membership_rules> membership;
  run_facts facts;
  /// Which nodes' models count as the run's result, and which samples score
  /// them.
  result_models result;
  /// The primary metric and that of [stopping] always have a direction.
  metric_selection metrics;
  /// The settings that a fork changes during the run; may be null.
  std::shared_ptr<const change_schedule> changes = nullptr;
  /// The warnings and notes of `check_plan`.
  caps::findings findings{};
};

/// Describes a planned node for a protocol's `check` and `cost`.
node_setting setting_of(const run_plan& plan, const node_config& node,
                        double learning_rate);

/// Builds the plan for a scenario.
/// @param setup receives progress updates; may be null
/// @throws input_error with the source location of an invalid key
/// @throws data_error if data is missing or corrupt
run_plan make_plan(loaded_scenario loaded, setup_phase* setup = nullptr);

/// Returns the plan of `changed` without loading its data and code again.
/// Calibration and a report's speedup table use it to simulate other hardware.
/// @param changed differs from `plan.scenario` only in the speed of its nodes,
///   hosts and links
/// @throws input_error if one of these is invalid
run_plan with_speeds_of(run_plan plan, const scenario& changed);

} // namespace caps
