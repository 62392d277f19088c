#pragma once

#include "actors/links/exchange_schedule.hpp"
#include "actors/node/node_topology.hpp"
#include "actors/node/ring_percents.hpp"
#include "actors/node/serialized_state.hpp"
#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"
#include "messages/error_code.hpp"
#include "messages/protocol_message.hpp"
#include "messages/work_report.hpp"
#include "models/optim/optimizer.hpp"
#include "models/optim/scheduled_rate.hpp"
#include "models/tensor/parameter_vector.hpp"
#include "models/training/model_function.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

class online_times;
class privacy_budget;
struct compute_model;

/// A computation of a node that runs a launched program instead of a task.
struct program_work {
  /// Its simulated duration.
  std::chrono::nanoseconds time{0};
  /// Runs on a compute thread meanwhile, and must own its data; may be empty.
  std::function<void()> job{};
};

/// A computation with the task's model; by default, the next step's gradient.
struct model_work {
  /// The number of consecutive local steps that begin with this one, in which
  /// the gradient goes straight to the optimizer. 0 if the protocol uses the
  /// gradient itself.
  int64_t local_steps = 0;
  /// Repeats the samples and random numbers that the node drew last, if any.
  bool same_batch = false;
  /// Runs in place of the gradient, on `batches` mini-batches. It takes the
  /// simulated time of the gradients of `cost` mini-batches, times its result
  /// `cost_field` if it has that argument.
  std::optional<model_function> function{};
  int64_t batches = 0;
  double cost = 0;
  /// Computes only the loss; see `step_request::only_evaluates`.
  bool only_evaluates = false;
};

/// The simulated time of the backward pass that ends a computation.
struct backward_pass {
  /// From the start of the computation.
  std::chrono::nanoseconds ends_after{0};
  std::chrono::nanoseconds duration{0};
};

/// The result of a computation whose simulated time has not yet elapsed.
struct early_gradient {
  /// Shape [P]; it has not been checked for divergence.
  at::Tensor values;
  /// The gradient's weight in a mean over several batches. See
  /// `gradient_ready::count`.
  double count = 0;
};

/// Everything that a protocol can ask of its node: neighbors, model, gradients,
/// messages, timers and the log. It hides the clock, the network and the
/// recorder, so the same protocol runs in a simulation, a cluster and a replay.
///
/// `node_stepper` implements it. In shapes, P is the number of shared
/// parameters.
///
/// Not thread-safe: call only from the node's actor.
class node_context {
public:
  using duration = std::chrono::nanoseconds;

  virtual ~node_context() = default;

  // -- the node's place in the run --------------------------------------------

  virtual node_id id() const noexcept = 0;

  /// Number of nodes in the run.
  virtual node_id nodes() const noexcept = 0;

  virtual node_role role() const noexcept = 0;

  /// The parameter servers by ascending id; their slices are consecutive and
  /// cover all parameters. Empty in a decentralized run.
  virtual const std::vector<server_slice>& servers() const noexcept = 0;

  /// The nodes whose messages reach this one, by ascending id.
  virtual const std::vector<neighbor>& in_neighbors() const noexcept = 0;

  /// The nodes this one sends to, by ascending id; the same nodes as
  /// `in_neighbors` unless the graph is directed.
  virtual const std::vector<node_id>& out_neighbors() const noexcept = 0;

  /// Weight of the node's own parameters in an average over its edges.
  virtual double self_weight() const noexcept = 0;

  /// Number of the current membership view, which increases whenever the live
  /// nodes or their edges change; unset if membership is fixed.
  virtual std::optional<int64_t> view() const noexcept = 0;

  /// When the clients of a federated run are online; null if they always are.
  virtual const online_times* availability() const noexcept { return nullptr; }

  /// The exchange schedule and timeout policy.
  virtual const exchange_plan& communication() const noexcept = 0;

  /// Whether all nodes of the run started from the same parameters.
  virtual bool shared_init() const noexcept = 0;

  /// Whether nodes also average their buffers; false if the
  /// model has none.
  virtual bool averages_buffers() const noexcept = 0;

  // -- state ------------------------------------------------------------------

  /// Returns the node's weights, gradient and buffers. If the Python executor
  /// is taking local steps, this and `optimizer` interrupt them to fetch the
  /// model, which is slow; see `local_trainer`.
  virtual parameter_vector& parameters() noexcept = 0;

  virtual caps::optimizer& optimizer() noexcept = 0;

  /// Returns the optimizer without interrupting local steps. Only its learning
  /// rate and `missing_gradients` are sure to be current.
  virtual const caps::optimizer& optimizer_settings() noexcept {
    return optimizer();
  }

  /// Applies the optimizer to the parameters. A task's optimizer steps in a
  /// Python executor while the node continues, until it reads the parameters.
  /// @param direction contiguous, [P]; undefined for the node's gradient, which
  ///   can then stay on the executor's GPU
  virtual void optimizer_step(at::Tensor direction) = 0;

  /// Whether the optimizer has state of personal parameters, which each node
  /// trains for itself. That state must not reach another node.
  virtual bool optimizer_has_personal_state() const noexcept { return false; }

  /// The learning rates at which this node would now apply an update.
  virtual scheduled_rates rates() const { return {}; }

  /// A random stream of this node for the protocol's own decisions.
  virtual random_stream& stream() noexcept = 0;

  /// Returns a seed that is the same on all nodes and specific to `purpose`.
  virtual uint64_t shared_seed(std::string_view purpose) const = 0;

  /// Unnormalized weights of the workers' or peers' gradients under which all
  /// training samples count equally, indexed by node id. Accounts for samples
  /// redistributed from absent nodes in the current view.
  virtual std::vector<int64_t> shard_weights() const = 0;

  /// Null without differential privacy.
  virtual privacy_budget* privacy() noexcept { return nullptr; }

  /// False if the loss and the accuracy of batches are withheld: they are 0.
  virtual bool has_batch_statistics() const noexcept { return true; }

  /// False if [privacy] withholds the metrics that the protocol logs.
  virtual bool releases_diagnostics() const noexcept { return true; }

  // -- progress ---------------------------------------------------------------

  /// Local updates made so far; at a parameter server, the version of its
  /// parameters.
  virtual int64_t step() const noexcept = 0;

  /// Local updates after which training ends. With
  /// `server_requirements::shared_steps`, the total over all workers. With
  /// `training.duration`, a number that no node reaches.
  virtual int64_t steps_total() const noexcept = 0;

  /// Whether the next `finish_step` ends training. Never true at a federated
  /// client, whose run is as long as the server's.
  virtual bool is_last_step() const noexcept = 0;

  /// Sets the run's progress, in updates per node, which may differ from this
  /// node's own count. The learning rate schedule follows it from now on.
  virtual void set_global_step(int64_t step) = 0;

  /// The whole percent of `training.duration` that have passed on this node's
  /// clock; 0 unless a learning rate follows the time.
  virtual int64_t elapsed_percent() const { return 0; }

  /// Where the nodes of a ring stand in a learning rate schedule by time.
  /// `ring_group` sets it, which moves the learning rate of the current step,
  /// unless that is a local step in progress.
  virtual ring_percents agreed_percents() const { return {}; }
  virtual void set_agreed_percents(const ring_percents&) {}

  /// Continues at a later `step`, without the updates in between.
  /// @pre no gradient is being computed, and `step` < `steps_total()`
  virtual void skip_to(int64_t step) = 0;

  /// Corrects the number of steps that the node has taken, but not `step()`.
  /// Each `finish_step` adds one, so pass -1 before one that only catches up
  /// with other nodes. It has no effect while steps are repeated.
  virtual void count_steps(int64_t /*steps*/) {}

  /// Goes back to an earlier `step`. Only the protocol and the learning rate
  /// follow; the repeated steps are neither counted nor reported again.
  /// @pre no gradient is being computed, and membership is elastic
  virtual void repeat_from(int64_t step) = 0;

  /// Resumes at `step` after a loss of state.
  /// @param weights flat parameters recovered from other nodes
  virtual void recover(int64_t step, const at::Tensor& weights) = 0;

  // -- federated rounds (`server_requirements::rounds`) -----------------------

  /// Rounds completed before the server's current round, or before the last one
  /// that this client began.
  virtual int64_t round() const noexcept = 0;

  /// Whether this is a training node, unlike a server or a site. Only those may
  /// have samples.
  virtual bool has_data() const noexcept = 0;

  /// Optimizer steps in one pass over this node's own samples.
  /// @throws input_error if it has none, or they are a stream without a length
  virtual int64_t steps_per_pass() const = 0;

  /// Starts a client's work in a round, with a new optimizer. The protocol
  /// must then set the parameters and buffers.
  /// @pre no gradient is being computed
  virtual void begin_round(int64_t round) = 0;

  /// Reports a client's round and frees its shared parameters, gradient,
  /// averaged buffers and optimizer state.
  virtual void end_round() = 0;

  // -- actions ----------------------------------------------------------------

  /// Computes the gradient of the next mini-batch at the current parameters.
  /// The answer is a `gradient_ready` message. The parameters may be replaced
  /// meanwhile (the computation works on the version it started with), but
  /// only one computation runs at a time.
  /// @throws input_error if the task or [privacy] rules out the `work`
  virtual void compute(model_work work) = 0;

  /// Returns the backward pass of the computation that `compute` has just
  /// started; empty if it is deferred. Only for the virtual clock.
  virtual std::optional<backward_pass> pending_backward_pass() const {
    return {};
  }

  /// Blocks until the pending computation has its gradient; empty if there is
  /// none or it has failed. Only for the virtual clock.
  virtual std::optional<early_gradient> pending_gradient() const { return {}; }

  /// Counts one local update and handles epoch boundaries. After the last
  /// update, or when the run is stopping, sends the final report and returns
  /// false; the protocol must then stop computing.
  [[nodiscard]] virtual bool finish_step() = 0;

  /// Ends training at this node early and sends its final report. The protocol
  /// must then stop computing.
  virtual void finish() = 0;

  /// At a server: adds a worker's batch to this node's training metrics.
  /// @param correct the correctly classified samples; 0 for regression
  virtual void count_gradient(double loss, int64_t correct, int64_t samples)
    = 0;

  /// At a server: reports what has become of the work of a worker or client.
  /// The steps of a `late` update do not count toward the run's goodput.
  virtual void count_contribution(const contribution&) {}

  // -- programs (`protocol_factory::program`) ---------------------------------

  /// The node's current compute model.
  virtual const compute_model& speed() const = 0;

  /// Like `compute`, but without a gradient. Only for the virtual clock.
  virtual void compute(program_work work) = 0;

  /// Adds metrics to the node's next report, which has their means. A name may
  /// start with `test_metric_prefix` or `validation_metric_prefix`.
  virtual void count_metrics(const std::map<std::string, double>& values) = 0;

  // -- messages and timers ----------------------------------------------------

  /// Stamps a message and sends it to `to`: an out-neighbor, or an in-neighbor
  /// for an answer. Unless the message is `versioned`, it refers to the
  /// parameters of the current step.
  /// @throws error if it exceeds a limit in message_limits.hpp
  virtual void send(node_id to, protocol_message content) = 0;

  /// Returns the factor by which a vector of `numel` elements, averaged for
  /// `handler`, would be larger with the large model that [target] simulates.
  /// Unset without such a model. Fails the run if the growth is unknown.
  virtual std::optional<double>
  growth_of_average(const std::string& /*handler*/, int64_t /*numel*/) {
    return std::nullopt;
  }

  /// Returns the bytes that the traffic counters would charge for a message.
  virtual size_t bytes_of(node_id /*to*/, protocol_message /*content*/) {
    return 0;
  }

  /// Returns how long a message would now wait for the simulated device.
  virtual duration send_delay() { return {}; }

  /// The `protocol_factory::synchronization_at` of the current step.
  virtual int64_t synchronization() const { return 0; }

  /// Calls `protocol::process_timer` after `delay`.
  virtual void set_timer(duration delay) = 0;

  /// Simulated or elapsed time since training started; constant while the node
  /// handles a message.
  virtual duration now() const = 0;

  /// Counts a neighbor's message that timed out, for the edge statistics only.
  virtual void count_missed(node_id from) = 0;

  // -- the log ----------------------------------------------------------------

  /// Adds a line to the run's log.
  virtual void note(const std::string& text) = 0;

  /// Adds a warning to the run's log and summary. Use it only if a setting of
  /// the user probably defeats its purpose, and say what to set instead.
  virtual void warn(const std::string& text) = 0;

  /// Like `warn`, and marks the run as degraded: it continues, but its summary
  /// says that the result is in doubt.
  /// @param absent the neighbor, worker or server that the protocol gives up,
  ///   or `no_node`. If a `[[fault]]` or the message loss of the scenario
  ///   explains its silence, the line is only logged.
  virtual void degrade(const std::string& text, node_id absent = no_node) = 0;

  /// Ends this node with an error, and usually the run; see `error_code`. The
  /// call returns, and the failure is sent after the event. `text` is one line.
  virtual void fail(error_code code, const std::string& text) = 0;

  // -- helpers ----------------------------------------------------------------

  /// Creates the task's outer optimizer for this node's parameters, or else the
  /// protocol's own, such as an `outer_optimizer_choice`.
  template <class Factory>
  std::unique_ptr<caps::optimizer> make_outer_optimizer(const Factory& own) {
    if (auto result = make_task_outer_optimizer())
      return result;
    return make_optimizer(own);
  }

  /// Creates a further optimizer for this node's parameters, which no task
  /// replaces.
  template <class Factory>
  std::unique_ptr<caps::optimizer> make_optimizer(const Factory& own) {
    return own.make(parameters().layout_ptr(),
                    parameters().weights().handle().options());
  }

  /// Saves or restores a piece of protocol state in CAF's binary format.
  /// @throws error if `value` cannot be serialized or deserialized
  template <class T>
  void visit_serialized(state_visitor& visitor, std::string_view name,
                        T& value) {
    caps::visit_serialized(system(), visitor, name, value);
  }

private:
  /// Creates the task's outer optimizer for this node's parameters; null if it
  /// has none. Its scheduler follows the node's steps, or the time.
  virtual std::unique_ptr<caps::optimizer> make_task_outer_optimizer() {
    return nullptr;
  }

  /// Returns the actor system, which is needed to serialize messages.
  virtual caf::actor_system& system() noexcept = 0;
};

} // namespace caps
