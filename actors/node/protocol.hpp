#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_context.hpp"
#include "actors/node/objective.hpp"
#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"
#include "models/compression/stream_compressor.hpp"
#include "models/mixing/mixing.hpp"
#include "models/optim/step_correction.hpp"
#include "models/tensor/field_size.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The result of `node_context::compute`. The gradient itself is in the node's
/// parameter vector.
struct gradient_ready {
  /// Training loss of the batch.
  double loss = 0;
  /// Correctly classified samples in the batch; 0 for regression.
  int64_t correct = 0;
  /// Samples in the batch.
  int64_t samples = 0;
  /// The gradient's weight in a mean over several batches: the number of terms
  /// in its loss, such as samples or tokens, or 1 if the loss is their sum.
  double count = 0;
  /// Whether the Python executor has already applied the optimizer step.
  bool is_applied = false;
};

/// A pending wait of a node, reported when a run deadlocks.
struct waiting {
  /// The awaited node.
  node_id from = no_node;
  /// The awaited message, such as "parameters of step 12".
  std::string what;
  /// Start of the wait (`node_context::now`).
  node_context::duration since{0};
};

/// The interface through which a node drives its distributed algorithm. The
/// node calls one function at a time, and the protocol acts through its
/// `node_context`.
///
/// To write a protocol, derive from `role`, the only implementation of this
/// interface. See runtime/docs/tutorials/python_protocol.md.
class protocol {
public:
  virtual ~protocol() = default;

  // -- events -----------------------------------------------------------------

  /// Called once, when the node starts training.
  /// @param elapsed positive if the node joins a run in progress
  virtual void process_start(node_context::duration elapsed) = 0;

  /// Called when the gradient from `node_context::compute` is ready.
  virtual void process_gradient(const gradient_ready& batch) = 0;

  /// Completes a `model_work::function`.
  virtual void process_function(const gradient_ready& batch,
                                function_result result) = 0;

  virtual void process_message(const protocol_message& content) = 0;

  /// Called once for each `node_context::set_timer`.
  virtual void process_timer() = 0;

  /// Called when a node is permanently lost in a run with fixed membership. A
  /// role stops waiting for it at once, as it would after unanswered probes.
  virtual void process_loss(node_id peer, const std::string& reason) = 0;

  // -- backpressure -----------------------------------------------------------

  /// Returns the number of queued messages from `from` that the protocol has
  /// yet to collect. The sender may have to wait for that, so the result is 0
  /// unless the protocol is sure to continue without the sender.
  virtual int64_t unread_posts(node_id from) const = 0;

  // -- slow transfers; see `transfer_watch` -----------------------------------

  /// Returns the nodes whose silence the next event could time out. For a
  /// timer, these are all nodes that the protocol waits for.
  virtual std::vector<node_id> awaited_nodes(bool by_timer) const = 0;

  /// Called before such an event if `peer` does not count as silent before the
  /// time `until`.
  virtual void process_transfer(node_id peer, node_context::duration until) = 0;

  // -- membership -------------------------------------------------------------

  /// Called when a neighbor or server is lost. The protocol must stop waiting
  /// for it, although it remains in the view until the next one.
  virtual void stop_waiting_for(node_id gone) = 0;

  /// Called between two updates when the node has entered a new membership
  /// view, the numbered list of live nodes. The context already has the new
  /// neighbors and weights. In synchronous runs, all nodes enter a view at the
  /// same step.
  virtual void neighbors_changed(const edge_changes& changes) = 0;

  /// Whether the gradient being computed is for training. Otherwise, the node
  /// leaves its buffers and personal parameters unchanged.
  virtual bool trains_on_gradient() const noexcept = 0;

  // -- local steps ------------------------------------------------------------

  /// The number of local steps, including the pending one, until a handler is
  /// expected to run. `local_trainer` may compute that many steps ahead.
  virtual int64_t undisturbed_steps() const = 0;

  /// Returns the correction to apply in each of those local steps. It may
  /// change only in a handler.
  virtual step_correction correction() const { return {}; }

  // -- reports ----------------------------------------------------------------

  /// Whether training has ended. On lossy links, the node finishes only once
  /// its last messages are acknowledged.
  virtual bool is_finished() const noexcept = 0;

  /// Called once, after the last step or when a run with a duration ends.
  virtual void process_end() = 0;

  /// Called when the node is stopped, before it reports its final model.
  virtual void process_stop() {}

  /// Returns the pending waits, for deadlock diagnostics.
  virtual std::vector<waiting> waits() const = 0;

  /// Returns the protocol's metrics since training started. Called at each
  /// evaluation, which may fall within a step, so it must not affect training.
  virtual std::vector<metric_value> metrics() = 0;

  /// Returns the weights, [P], to evaluate and save for this node. An undefined
  /// tensor selects the node's own parameters.
  virtual at::Tensor reported_weights() = 0;

  /// Like `reported_weights`, for the averaged buffers.
  virtual at::Tensor reported_buffers() = 0;

  /// Whether further steps of the same round follow the step being counted.
  virtual bool is_within_round() const = 0;

  // -- state ------------------------------------------------------------------

  /// Visits the protocol state that a joining node copies from its donor,
  /// besides parameters, buffers and optimizer. Called once per join to save at
  /// the donor, then to restore at the joining node before it starts.
  virtual void share_state(state_visitor& visitor) = 0;

  /// Visits the state that a node keeps if it is evicted without having
  /// crashed. Called to save at the old instance, which is then discarded, and
  /// to restore at the new one before it starts.
  virtual void visit_retained_state(state_visitor& visitor) = 0;

  /// Saves or restores all state needed to resume the protocol exactly.
  /// Restoring targets an unstarted instance with the same options and node.
  virtual void visit_state(state_visitor& visitor) = 0;
};

/// A node's topology and settings, for validation and cost estimates before a
/// run.
struct node_setting {
  node_id id = no_node;
  node_role role = node_role::peer;
  std::vector<node_id> in_neighbors;
  std::vector<node_id> out_neighbors;
  /// Whether the graph is directed.
  bool directed = false;
  bool shared_init = true;
  const exchange_plan* communication = nullptr;
  /// The run's mixing matrix; null without a graph.
  const mixing_matrix* mixing = nullptr;
  double learning_rate = 0;
  /// Number of nodes in the run.
  node_id nodes = 0;
  /// Steps per training node, or rounds of a federated run.
  int64_t steps = 0;
  /// Steps per pass over the largest shard.
  int64_t steps_per_pass = 0;
  /// The parameters of the model, or of the large model of [target] in an
  /// estimate for that one.
  const parameter_layout* layout = nullptr;
};

/// The optimizers of a run, for `protocol_factory::scenario_warnings`.
struct optimizer_setting {
  /// The highest momentum of any parameter, if the optimizer is SGD; else 0.
  double momentum = 0;
  /// Whether `Task.optimizer` replaces [optimizer].
  bool is_from_task = false;
  /// Whether `Task.outer_optimizer` replaces the protocol's outer optimizer.
  bool is_outer_from_task = false;

  /// Whether the momentum more than doubles the steps.
  bool has_high_momentum() const noexcept { return momentum > 0.5; }
};

/// The option by which servers weight the nodes, for
/// `option_visitor::declare_part`.
struct weighting_part {
  std::string key;
  /// "samples", "uniform" or "count".
  std::string rule;
};

/// The option that clips the averaged gradient, for
/// `option_visitor::declare_part`.
struct clipping_part {
  std::string key;
  /// 0 disables clipping.
  double max_norm = 0;
};

/// Communication cost of one node per round.
struct round_cost {
  /// Local updates in a round.
  int64_t steps = 1;
  double messages = 0;
  /// Total volume of these messages, in multiples of the parameter vector's
  /// size.
  double vectors = 0;
  /// Total volume of averaged buffers, in multiples of their size; unset if
  /// each message carries all of them.
  std::optional<double> buffers{};
  /// Total bytes of the fields that are not proportional to the model.
  double bytes = 0;
};

/// Memory use of one node, in multiples of the parameter vector's size. It
/// includes the parameters and the gradient, but not the state of the
/// scenario's optimizer.
struct memory_cost {
  /// The peak if all nodes share a process. Messages then travel by reference,
  /// so each counts only at its sender.
  double resident = 0;
  /// The node's part of a run snapshot, with copies of the messages to it.
  double stored = 0;
  /// Size of the node's messages relative to `round_cost::vectors`, which
  /// ignores compression.
  double compression = 1;
};

/// The rounds of a federated protocol. Its workers are clients: they train only
/// when the server samples them, and hold no model otherwise.
struct federated_rounds {
  /// Clients that train at the same time; 0 for all.
  int64_t concurrency = 0;
  /// Uploads per server update; 0 for one of each client.
  int64_t uploads = 0;
  int64_t local_epochs = 1;
  /// Overrides `local_epochs` unless 0.
  int64_t local_steps = 0;
  /// Number of aggregators between the clients and the server; 0 for none.
  int64_t sites = 0;
  /// Whether clients report models of their own for evaluation and saving.
  bool personal_models = false;
  /// Whether clients train without rounds in lock step.
  bool asynchronous = false;
  /// Whether the server reads all uploads of a round side by side, as a robust
  /// rule does. They must then stay in memory.
  bool compares_uploads = false;
  /// See `federated_factory::has_on_demand_clients`.
  bool on_demand_clients = false;
  /// Whether a round may end without the uploads of slow clients.
  bool has_deadline = false;
  /// An asynchronous server discards an upload that is more rounds old; -1 for
  /// no limit.
  int64_t max_staleness = -1;

  int64_t concurrency_of(int64_t clients) const noexcept {
    return concurrency > 0 ? concurrency : clients;
  }

  int64_t uploads_of(int64_t clients) const noexcept {
    return uploads > 0 ? uploads : clients;
  }

  /// Steps per round of a client with this many steps per pass over its shard.
  int64_t local_steps_of(int64_t steps_per_pass) const noexcept {
    return local_steps > 0 ? local_steps : local_epochs * steps_per_pass;
  }
};

/// The run setup that a parameter server protocol requires.
struct server_requirements {
  /// Number of servers that the parameters are split over; 0 if all nodes are
  /// peers.
  int64_t servers = 0;
  /// Whether each gradient is applied separately; otherwise an update
  /// aggregates one gradient per worker.
  bool update_per_gradient = false;
  /// Minimum number of workers with elastic membership.
  int64_t min_workers = 0;
  /// Whether workers share one step budget instead of having their own. The run
  /// then ends with the server's last update.
  bool shared_steps = false;
  /// Whether workers, rather than servers, apply the scenario's optimizer.
  bool workers_update = false;
  /// Whether the servers compress the parameters that they send.
  bool compresses_pulls = false;
  /// Set for a federated protocol. The run then counts rounds, which are the
  /// server's steps. Requires one server and `shared_steps`.
  std::optional<federated_rounds> rounds{};
};

/// The run setup that a protocol on a ring requires.
struct ring_requirements {
  /// Whether the ring follows the network's latencies instead of the ids.
  bool orders_by_latency = false;
  /// Whether it needs the edges of a hierarchical all-reduce.
  bool is_hierarchical = false;
  /// Whether it sends parts of a gradient during the backward pass.
  bool overlaps_backward_pass = false;
  /// Whether it needs edges between all nodes.
  bool is_butterfly = false;
  /// Whether its all-reduce sends partial sums as they are.
  bool sends_plain_sums = false;
};

/// Describes a protocol's rounds, for simulating host costs and for
/// extrapolating the time of a long run from its first rounds.
struct timing_traits {
  /// The parts of the model that are synchronized in turn during a round.
  int64_t fragments = 1;
  /// Whether training continues during a synchronization in the mode `sync`.
  bool overlaps_steps = false;
  /// The key, if any, that may make later rounds differ from the first.
  std::string_view unsteady_key{};
  /// The protocol's entry in `network.compression_rates`, if it compresses
  /// without `protocol.compressor`.
  std::string_view compressor{};
  /// The equal parts in which a vector is sent, one after the other.
  int64_t buckets = 1;
  /// The fraction of the parameters that the protocol itself selects for a
  /// message, with `count_for_ratio`.
  double selected_fraction = 1;
};

/// Declares which optional scenario keys a protocol uses.
struct used_settings {
  /// topology.kind and its options.
  bool topology = true;
  /// topology.mixing, topology.lazy and [[edge]] weights: the protocol averages
  /// with `node_context::self_weight` and the in-neighbors' weights.
  bool mixing = true;
  /// [optimizer] and [lr_schedule].
  bool optimizer = true;
  /// [communication] kind with its options.
  bool communication = true;
  /// model.shared_init.
  bool shared_init = true;
  /// evaluation.rounds.
  bool consensus = true;
  /// Whether the protocol honors `node_context::averages_buffers`.
  bool buffers = false;
  /// communication.dual_relaxation.
  bool duals = false;
};

/// Holds a protocol's options and creates its instance for each node.
///
/// The virtual functions describe the protocol to planning, which uses them to
/// set up the nodes, refuse unsupported scenarios and estimate costs. The
/// defaults describe peers that send their parameters to their neighbors in
/// every step.
class protocol_factory
  : public factory<std::unique_ptr<protocol>, node_context&> {
public:
  /// The display name of the launched program, if the nodes run one instead of
  /// training the scenario's model. Such a run has no weights, no known length
  /// and no run snapshots.
  virtual std::optional<std::string> program() const { return {}; }

  /// Returns a separate factory for one execution of a run, if the nodes share
  /// mutable resources such as processes. Null means that this factory is used.
  /// @param threads the number of compute threads, at least 1
  virtual std::shared_ptr<const protocol_factory>
  for_execution([[maybe_unused]] size_t threads) const {
    return nullptr;
  }

  /// Returns the parameter server setup. With servers, the scenario's nodes are
  /// workers, connected to every server but not to each other.
  virtual server_requirements servers() const { return {}; }

  /// The size of the outer optimizer's state in parameter vectors, if the
  /// protocol has one. It must then use `node_context::make_outer_optimizer`,
  /// so that a task can replace it.
  virtual std::optional<double> outer_optimizer_vectors() const { return {}; }

  /// Whether peers train replicas of an outer model. Within a round, a peer
  /// then reports its model from the end of the previous round.
  virtual bool has_outer_model() const {
    return outer_optimizer_vectors().has_value();
  }

  /// Whether peers train without common rounds in every communication mode. If
  /// true, an evaluation by time uses their current models. If false, it uses
  /// the models of their last complete round, and an unfinished `role::train`
  /// counts as an unfinished round.
  virtual bool has_asynchronous_peers() const {
    return modes() == std::vector{communication_mode::async};
  }

  /// Whether its nodes can run functions of their own on the model; see
  /// `model_work::function`. Only then may a node have no data, or train only a
  /// part of the model.
  virtual bool runs_functions() const { return false; }

  /// Whether the peers form a directed ring in place of [topology]. Each
  /// membership view then closes the ring and takes effect immediately. See
  /// `ring_group`.
  virtual bool forms_ring() const { return false; }

  /// Applies only if the protocol `forms_ring`.
  virtual ring_requirements ring() const { return {}; }

  /// Local updates per round. The [communication] schedule advances once per
  /// round.
  virtual int64_t local_steps() const { return 1; }

  virtual timing_traits timing() const { return {}; }

  /// Returns the index of the synchronization that a message belongs to, if its
  /// sender has completed `step` steps. With 10 local steps and one fragment,
  /// steps 0 to 9 give 0.
  int64_t synchronization_at(int64_t step) const {
    return ((step + 1) * timing().fragments - 1) / local_steps();
  }

  /// Returns the options that a fork or resume must not change, because
  /// messages in flight or the numbering of rounds depend on them.
  virtual std::map<std::string, int64_t> fixed_options() const {
    if (servers().rounds) // a federated server counts rounds of any length
      return {};
    return {{"local_steps", local_steps()}};
  }

  /// Returns the keys used with the given communication settings, whose
  /// schedule is null in a run with servers. A scenario that changes an unused
  /// key is rejected.
  virtual used_settings uses(const exchange_plan&) const { return {}; }

  /// Returns a node's communication cost per round. The default assumes one
  /// parameter vector per out-neighbor in every `local_steps`.
  virtual round_cost cost(const node_setting& node) const {
    auto messages = static_cast<double>(node.out_neighbors.size());
    return {local_steps(), messages, messages};
  }

  /// Returns a node's memory use, for `check` and for refusing runs that cannot
  /// fit. The default assumes no state besides the last message of each
  /// neighbor.
  virtual memory_cost memory(const node_setting& node) const;

  /// Declares how the tensors in messages grow with the model; the first match
  /// applies. A run that simulates the costs of a larger model ([target]) fails
  /// at an undeclared tensor, unless it is evidently the model or a part of it.
  /// See runtime/docs/reference/cost_rules.md.
  virtual std::vector<field_size> field_sizes() const { return {}; }

  /// @throws input_error if the protocol does not support the node's topology
  ///   or settings
  virtual void check(const node_setting&) const {}

  /// Declares the loss that the protocol minimizes with its options; unset if
  /// unknown. For the documentation, it is called with the default options and
  /// an empty setting.
  virtual std::optional<objective_traits> objective(const node_setting&) const {
    return {};
  }

  // -- capabilities; a Python class has attributes of the same names ----------

  /// The communication modes in which a peer protocol is correct, its default
  /// first. Other modes are refused. `async` requires that a node can send its
  /// message at any time and any number of times per step.
  virtual std::vector<communication_mode> modes() const {
    if (forms_ring())
      return {communication_mode::sync};
    return {communication_mode::sync, communication_mode::overlap};
  }

  /// Whether the protocol tolerates dropped messages. If false, edges that
  /// dropped messages lose their protocol state in the next membership view.
  virtual bool tolerates_drops() const { return !forms_ring(); }

  /// Whether the servers' slices must end at tensor boundaries. Only a protocol
  /// in which nothing works per tensor may return false.
  /// @throws input_error if options conflict
  virtual bool needs_whole_tensors() const { return true; }

  /// Whether gradients are exchanged or modified before the optimizer gets
  /// them, which rules out a task with its own training step. A protocol that
  /// fails to declare it is refused at its first such step.
  virtual bool needs_gradients() const {
    return servers().servers > 0 && !servers().workers_update;
  }

  /// Whether a scenario must leave at least one parameter shared. A protocol
  /// that exchanges only predictions or activations needs none.
  virtual bool needs_shared_parameters() const { return true; }

  /// Whether the protocol stays correct when nodes leave and join. Membership
  /// is then elastic by default in several processes.
  virtual bool elastic_membership() const { return false; }

  /// Whether the sizes and the order of its messages and steps are independent
  /// of gradients and losses. Otherwise `target.timing_only` warns.
  virtual bool data_independent() const { return false; }

  /// Whether each round is one synchronous `client_group::gather` whose uploads
  /// have the single field "delta", as `privacy.level = "client"` requires. The
  /// groups enforce this, so a wrong declaration ends a run with an error.
  virtual bool client_privacy() const { return false; }

  /// Whether all rounds send and compute the same, so that the time of a long
  /// timing-only run may be extrapolated from its first rounds by default.
  virtual bool uniform_rounds() const { return false; }

  /// Whether the protocol's own arithmetic may move the model further than the
  /// pseudo-gradients that it receives. A compressor then holds back no small
  /// update. An `outer_optimizer_part` needs no such declaration.
  virtual bool magnifies_updates() const { return false; }

  /// Set if replicas apply the same outer step at different times, so that a
  /// change would reach them in different steps. During a run, only the listed
  /// options may then change.
  virtual std::optional<std::vector<std::string>> changeable_options() const {
    return {};
  }

  // -- defaults and advice ----------------------------------------------------

  /// Returns values for the keys that the user has not set, as a TOML document
  /// such as `topology.kind = "full"`. It may have the tables [topology],
  /// [communication], [optimizer] and [protocol].
  /// @param nodes the value of `nodes.count`
  virtual std::string scenario_defaults(int64_t /*nodes*/) const { return {}; }

  /// Returns a line for each setting of the user that probably defeats their
  /// purpose, which says what to set instead. It is called once before a run
  /// that trains, with node 0, and after `check`.
  virtual std::vector<std::string>
  scenario_warnings(const node_setting&, const optimizer_setting&) const {
    return {};
  }

  /// Sets `protocol.weighting = "uniform"`, for client-level privacy.
  virtual void weight_uniformly() {}

  /// The file name of the plugin that registered this protocol, for errors. The
  /// loader sets it.
  std::string plugin_file_name;
};

/// `protocol_factory::modes` of a protocol that supports every mode.
inline std::vector<communication_mode> all_communication_modes() {
  return {communication_mode::sync, communication_mode::async,
          communication_mode::overlap};
}

/// The built-in protocols.
registry<protocol_factory> built_in_protocols();

} // namespace caps
