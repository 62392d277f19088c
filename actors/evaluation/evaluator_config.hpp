#pragma once

#include "actors/compute/compute_pool.hpp"
#include "actors/evaluation/result_models.hpp"
#include "actors/evaluation/stopping_rule.hpp"
#include "actors/node/node_config.hpp"
#include "actors/observation/run_observer.hpp"
#include "models/training/evaluation.hpp"

#include <caf/actor_addr.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <optional>

namespace caps {

struct evaluator_state;

/// The checkpoints of a federated run whose clients have personal models. Each
/// client then reports its model after every round in which it has trained.
struct client_checkpoints {
  /// Rounds between two checkpoints, which are also evaluated.
  int64_t every = 1;
  /// Rounds between the other evaluations.
  int64_t evaluated_every = 1;
  /// Whether the protocol gives each client weights of its own. Otherwise a
  /// personal model consists of the server's and the client's private tensors.
  bool has_own_weights = false;
};

/// Configuration of the evaluator, the actor that scores the models that nodes
/// report during training: a copy of the nodes' configuration, and its own
/// settings. The engine fills it in from the run's plan.
struct evaluator_config : training_config {
  /// Whose models are the run's result, and the samples to score them on.
  result_models result{};
  /// Samples per job of the pool.
  int64_t chunk = evaluation_batch_size;
  /// The k of top-k accuracy.
  int64_t top = 1;
  /// Whether to also evaluate the average of all nodes' models.
  bool mean_model = true;
  stopping_config stopping{};
  /// Set by an observer, such as a callback, to end the run with the current or
  /// next evaluation; may be null.
  const std::atomic<bool>* finish_requested = nullptr;
  /// Counts the clients that have no actor yet, and so do not answer an
  /// evaluation by time; see `node_directory`. May be empty.
  std::function<int64_t()> count_unspawned{};
  /// Unset without them, and if evaluations by time ask all clients anyway.
  std::optional<client_checkpoints> checkpoints{};
  /// Whether the run can end without the final model of a node.
  bool may_lose_nodes = false;
  /// Whether only the changes of a fork can cause that. Its snapshots then omit
  /// the scored models, because those that it inherits have none either.
  bool omits_scored_models = false;
  /// Returns an equal vector that takes no memory while it waits.
  std::function<tensor_payload(const tensor_payload&)> spill = std::identity{};
  /// Outlive the evaluator.
  compute_pool* pool = nullptr;
  run_observer* observer = nullptr;
  /// Receives `node_failed` if an evaluation throws. It is spawned later than
  /// the evaluator.
  std::shared_future<caf::actor_addr> coordinator{};
  /// Saves the evaluator for a run snapshot, once the markers of all nodes have
  /// arrived.
  std::function<void(evaluator_state&)> save_state{};
  /// State to resume from; null for a new run.
  std::shared_ptr<const evaluator_state> from{};

  bool is_server(node_id node) const {
    return !servers.empty() && node >= servers.front().server
           && node <= servers.back().server;
  }
};

} // namespace caps
