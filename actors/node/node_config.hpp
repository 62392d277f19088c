#pragma once

#include "actors/compute/compute_service.hpp"
#include "actors/links/link_model.hpp"
#include "actors/node/protocol.hpp"
#include "actors/node/reports/release_policy.hpp"
#include "actors/node/state_store.hpp"
#include "actors/observation/event_sink.hpp"
#include "actors/observation/progress_unit.hpp"
#include "actors/observation/time_plan.hpp"
#include "models/data/dataset.hpp"
#include "models/data/partition.hpp"
#include "models/data/sampler.hpp"
#include "models/optim/schedule.hpp"
#include "models/training/byzantine.hpp"
#include "models/training/task.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

class initial_weights;
class message_projection;
class network_topology;
struct node_config;
struct privacy_config;
struct target_model;

/// The data needed to redistribute the samples of absent nodes.
struct resharding_data {
  /// Training sample indices of each node, by id.
  shards samples;
  /// The initial members, by ascending id.
  std::vector<node_id> live_nodes;
};

/// Describes `model`. If that is null, the description has no tensors.
const task_description& describe_task(const task* model);

/// How the nodes draw their batches, and the resulting length of the run.
struct training_length {
  int64_t epochs = 0;
  /// Optimizer steps per training node, or rounds if that is the `unit`;
  /// overrides `epochs` unless 0.
  int64_t steps = 0;
  /// Mini-batches per optimizer step. The last step of a pass may have fewer.
  int64_t accumulation_steps = 1;
  sampler_options sampling;
  /// Samples that each worker or peer trains on before any redistribution,
  /// indexed by node id.
  std::vector<int64_t> shard_sizes;
  /// Steps per epoch, set by the largest shard so that all nodes make the same
  /// number. Smaller shards wrap around. 1 in a run that counts rounds. If the
  /// length of an epoch is unknown, it is so large that no epoch ends.
  int64_t steps_per_epoch = 0;
  /// Steps per pass over the largest shard, even if the run counts rounds.
  int64_t steps_per_pass = 0;
  /// The unit in which nodes count their own progress; never `interval`.
  progress_unit unit = progress_unit::epoch;
  time_plan times;

  /// Optimizer steps of each training node in the whole run. With
  /// `training.duration`, returns a number so large that no node reaches it.
  int64_t steps_total() const noexcept {
    if (times.has_duration())
      return count_max;
    return steps > 0 ? steps : epochs * steps_per_epoch;
  }

  int64_t steps_per_unit() const noexcept {
    return unit == progress_unit::epoch ? steps_per_epoch : 1;
  }

  /// Length of the run in `unit`.
  int64_t length() const noexcept { return steps_total() / steps_per_unit(); }

  /// The unit of the positions of evaluations, and so of metrics.csv.
  progress_unit report_unit() const noexcept {
    return times.has_interval() ? progress_unit::interval : unit;
  }
};

/// The configuration that all nodes of a run share. Planning derives it from
/// the scenario; `node_config` has the settings that differ between nodes.
struct training_config : training_length {
  training_config() = default;

  explicit training_config(const training_length& planned)
    : training_length(planned) {}

  /// Number of nodes in the run.
  node_id nodes = 0;
  /// The servers and their parameter slices, sorted by id; empty in a
  /// decentralized run.
  std::vector<server_slice> servers;
  /// The seed of the scenario; every random stream derives from it.
  uint64_t seed = 0;
  /// Null if the nodes run a launched program. Their parameter vectors are then
  /// empty.
  std::shared_ptr<const task> model;
  initialization start = initialization::uniform_fan_in;
  /// Whether all nodes start from the same parameters.
  bool shared_init = true;
  /// Whether peers average their buffers; false if the model has none.
  bool averages_buffers = false;
  /// Parameters and buffers to start from instead of drawing them; either may
  /// be undefined.
  at::Tensor start_weights;
  at::Tensor start_buffers;
  /// The dtype and default device of parameters and gradients.
  at::TensorOptions options;
  /// The training data; null if `model` is null.
  std::shared_ptr<const dataset> train;
  /// Data augmentation for training batches.
  caps::augmentation augmentation;
  /// Limit on the L2 norm of each step's gradient; 0 for none.
  double max_grad_norm = 0;
  /// Null if the samples of absent nodes are not redistributed.
  std::shared_ptr<const resharding_data> shared;
  /// Nodes report to the evaluator at the multiples of each of these numbers,
  /// counted in `unit`; empty if evaluations are scheduled by time.
  std::vector<int64_t> evaluation_intervals{1};
  /// Whether nodes also report their initial models, as position 0. A report's
  /// position is the number of `report_unit`s that it completes.
  bool evaluates_at_start = false;
  exchange_plan communication;
  /// The simulated network; ideal without [network]. A fork replaces it while
  /// no actor is running.
  std::shared_ptr<const network_topology> network;
  /// Rounds between two reports of the parameters for the consensus distance;
  /// 0 for none.
  int64_t report_every = 0;
  std::shared_ptr<const optimizer_factory> optimizer;
  /// The learning rate schedule.
  std::optional<schedule> rates;
  /// The task's outer optimizer, and the steps per round, after which its
  /// learning rate schedule advances.
  std::optional<scheduled_optimizer> outer_optimizer;
  int64_t outer_period = 1;
  std::shared_ptr<const protocol_factory> protocol;
  /// Whether nodes may leave and join during the run.
  bool is_elastic = false;
  /// Whether the run has federated clients (see `node_duties::idles`), which
  /// may have no event for a long time.
  bool has_idle_nodes = false;
  /// When those clients are online; null if they always are.
  std::shared_ptr<const online_times> availability;
  /// See `is_on_demand`.
  bool has_on_demand_clients = false;
  /// The model for which `model` is a proxy, and the sizes of messages with it;
  /// both null unless the run simulates the costs of a larger model ([target]).
  std::shared_ptr<const target_model> target;
  std::shared_ptr<const message_projection> projection;
  /// Whether `model` computes no gradients, so that losses mean nothing.
  bool is_timing_only = false;
  /// Null without differential privacy.
  std::shared_ptr<const privacy_config> privacy;
  /// Which information the nodes may report; restricted under [privacy].
  release_policy disclosures;

  /// Describes `model`. If that is null, the description has no tensors.
  const task_description& describe_model() const {
    return describe_task(model.get());
  }

  /// Whether `id` is a federated client that has no state until its first
  /// message, which also creates the link to it. Until then, a simulation has
  /// no actor for it, and so no events and no entry in a run snapshot.
  bool is_on_demand(node_id id) const noexcept {
    return has_on_demand_clients && id < servers.front().server;
  }

  /// Whether the peers or workers have common rounds, as the protocol and
  /// `communication.mode` declare.
  bool is_synchronous() const;

  /// Whether a cut by time joins one model from the pieces of several
  /// synchronous nodes; see `earlier_models`.
  bool keeps_earlier_models() const;

  /// The shape of `train`. Without it, there are no classes and no tokens.
  data_shape train_shape() const {
    return train ? train->shape() : data_shape{};
  }

  const parameter_layout& layout() const { return *describe_model().layout; }

  /// Whether a learning rate follows the fraction of `training.duration`.
  bool schedules_by_time() const noexcept {
    return (rates && rates->unit() == schedule_unit::percent)
           || (times.has_duration() && outer_optimizer
               && outer_optimizer->rates);
  }
};

/// What the nodes of one execution share: a copy of the configuration, which
/// mid-run changes update, and the services, which must outlive the nodes.
struct node_environment : training_config {
  compute_service* compute = nullptr;
  /// Receives all node events; null for none.
  event_sink* events = nullptr;
  /// Stores each node's state after every epoch and evaluation. If null,
  /// rejoining nodes get a neighbor's state.
  state_store* states = nullptr;
  /// Provides each node's initial weights.
  std::shared_ptr<initial_weights> first;
  /// Mid-run changes of compute models, links and faults, by node id; null
  /// until the first change. Nodes apply them at their next event and also
  /// reload the optimizer, learning rate and protocol options from this
  /// environment. Replace only while no node handles an event (virtual clock).
  std::shared_ptr<const std::vector<node_config>> updated_config;
};

/// What a node does in a run. Planning derives it from the protocol's
/// declaration; the defaults describe a peer.
struct node_duties {
  /// Whether it is a training node, unlike a server or a site. Its shard may
  /// still be empty, as at a later stage of a pipeline.
  bool has_data = true;
  /// Whether it applies the scenario's optimizer.
  bool applies_optimizer = true;
  /// Whether it reports its parameters. A worker holds only a stale copy of
  /// those of the servers.
  bool reports_model = true;
  /// Whether a worker or client has a personal model that counts as a result of
  /// the run.
  bool reports_own_model = false;
  /// Whether a client also reports it between evaluations, because the run may
  /// stop early or write a checkpoint before the client is sampled again.
  bool reports_every_round = false;
  /// Whether the node works only in the rounds for which it is sampled, and
  /// holds no model in between, as a federated client does.
  bool idles = false;
  /// Whether an idling node keeps its buffers between rounds, because its
  /// protocol reports a personal model that needs them.
  bool has_personal_model = false;
  /// Number of nodes that share its step budget, itself included.
  int64_t budget_workers = 1;
};

/// The settings of one node: its role, neighbors, data, speed and faults.
/// Membership views and mid-run changes update the node's own copy.
struct node_config {
  node_id id = no_node;
  node_role role = node_role::peer;
  node_duties duties;
  /// The parameter range that the node holds; empty for all parameters.
  element_range part;
  /// The number of workers at a server that applies each gradient separately;
  /// otherwise 1.
  int64_t updates_per_step = 1;
  /// The nodes that send to this node, by ascending id.
  std::vector<neighbor> in_neighbors;
  /// The nodes that this node sends to, by ascending id.
  std::vector<node_id> out_neighbors;
  double self_weight = 1;
  /// Samples of the training set that belong to this node; none at a parameter
  /// server.
  std::vector<int64_t> shard;
  compute_model compute;
  /// Compute device; defaults to the environment's.
  std::optional<c10::Device> device;
  /// Outgoing links that are not ideal.
  std::map<node_id, link_model> links;
  /// Model for links added during the run.
  link_model new_link;
  /// When the node crashes, since training started; never if absent.
  std::optional<std::chrono::nanoseconds> crash_at;
  /// Whether the node joins later.
  bool absent = false;
  /// Whether it replaces a node whose process was lost.
  bool is_restarted = false;
  /// Byzantine faults by start time; each lasts until the next one.
  std::map<std::chrono::nanoseconds, byzantine_attack> attacks{};

  /// Returns the Byzantine fault in effect at `time`, if any.
  std::optional<byzantine_attack>
  attack_at(std::chrono::nanoseconds time) const;

  /// Copies the settings that a fork may change during a run: the compute
  /// model, the links and the faults.
  void copy_changeable_settings(const node_config& from);
};

/// Defaults `part` to all parameters and `device` to that of the environment.
node_config complete(node_config config, const node_environment& environment);

/// Converts shard sizes to gradient weights under which all samples count
/// equally. These are the sizes themselves if the loss is a mean over the
/// batch, and proportional to size over mean batch size if it is a sum.
std::vector<int64_t> shard_weights(const training_config& training,
                                   std::vector<int64_t> sizes);

/// The position of an `evaluation_report` that holds only an earlier model.
inline constexpr int64_t earlier_model_position = -1;

} // namespace caps
