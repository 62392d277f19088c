#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/core/channel.hpp"
#include "actors/protocols/core/handler_table.hpp"
#include "actors/protocols/core/role_part.hpp"
#include "actors/protocols/core/state_list.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace caps {

/// Lets a message pass under client-level privacy. Only the groups that sample,
/// clip and add the noise can create one.
class privacy_permit {
  friend class client_group;
  friend class client_model;
  privacy_permit() = default;
};

struct send_options {
  /// The parameter version that the message refers to; by default, the step.
  std::optional<uint64_t> version{};
  /// Also reaches a former neighbor, whose edge a view has removed.
  bool outlives_edge = false;
  std::optional<privacy_permit> permit{};
  /// Only for a post; see `collective_id`.
  int64_t tag = 0;
};

/// A member of `role::gather`, with the fields that only its request has.
struct addressed_values {
  node_id to = no_node;
  named_values values{};
};

/// The data and the simulated time of `role::compute`; see `model_work`.
struct function_options {
  double cost = 1;
  int64_t batches = 1;
  bool same_batch = false;
};

/// What one node does in a protocol: handlers over declared state.
///
/// A handler starts operations, and each operation names the handler that
/// continues when it completes. That handler runs after the current one has
/// returned. Several operations may be pending, but only one computation.
///
///     class local_sgd_peer final : public role {
///     public:
///       explicit local_sgd_peer(node_context& node) : role(node, "local_sgd")
///       {
///         on("synchronize", &local_sgd_peer::synchronize);
///         ...
///       }
///       void start() override { train(10, "synchronize"); }
///
/// The constructor declares handlers, messages and state. Every member that
/// changes must be declared with `state`; `caps_runtime test-protocol` checks
/// this. Once training has ended, no further handler runs.
class role : public protocol, public role_part, private channel_listener {
public:
  using duration = node_context::duration;

  /// @param protocol_name is quoted in errors; it must outlive the role
  role(node_context& node, std::string_view protocol_name);

  role(const role&) = delete;
  role& operator=(const role&) = delete;

  // -- declarations -----------------------------------------------------------

  /// Declares a handler that operations can name. `function` is a member
  /// function of the role or any callable, with or without a `const event&`.
  template <class F>
  void on(std::string name, F function) {
    handlers_.add_handler(std::move(name), to_handler(std::move(function)));
  }

  /// Declares a handler that other nodes may also call, with `send`, `request`
  /// or `gather`.
  template <class F>
  void on_message(std::string name, F function, message_options options = {}) {
    on(name, std::move(function));
    handlers_.add_message({std::move(name), std::move(options), true});
  }

  /// Declares a kind of message that calls no handler of this role: a post that
  /// it collects, a reply to check, or an outgoing message to compress.
  void declare_message(std::string kind, message_options options = {}) {
    handlers_.add_message({std::move(kind), std::move(options), false});
  }

  /// Declares a member as state; see `state_list::add`.
  template <class T>
  void state(std::string name, T& value, state_policy policy = {}) {
    state_.add(std::move(name), value, policy);
  }

  state_list& declared_state() noexcept { return state_; }

  /// Forwards the callbacks to a group, which must live as long as the role.
  void attach(role_part& group) { groups_.push_back(&group); }

  /// Makes the node tell its neighbors when it finishes, so that they do not
  /// wait for it. Senders of unanswered requests are always told.
  void announce_end() noexcept { announces_end_ = true; }

  // -- the node ---------------------------------------------------------------

  node_context& node() const noexcept { return node_; }

  std::string_view protocol_name() const noexcept { return protocol_name_; }

  /// Steps counted so far; see `finish_step`.
  int64_t step() const noexcept {
    return node_.step() + (ending_ == ending::last_step ? 1 : 0);
  }

  /// The parameters, [P]. Messages may share them, so replace them with
  /// `set_weights` instead of modifying them in place.
  const at::Tensor& weights() const {
    return node_.parameters().weights().read();
  }

  /// Replaces the parameters, without copying.
  /// @throws error if the dtype or shape changes
  void set_weights(const at::Tensor& value);

  /// The averaged buffers, such as BatchNorm statistics, as one vector. Replace
  /// them with `set_buffers` instead of modifying them in place.
  const at::Tensor& buffers() const {
    return node_.parameters().buffers().read();
  }

  /// Replaces the averaged buffers, without copying.
  /// @throws error if the dtype or shape changes
  void set_buffers(const at::Tensor& value);

  /// The latest mini-batch gradient, [P].
  /// @throws error unless `has_last_gradient`
  const at::Tensor& last_gradient() const;

  /// False while a pending computation overwrites the gradient.
  bool has_last_gradient() const noexcept {
    return !computation_ || computation_->is_function()
           || is_applying_gradient_;
  }

  /// Applies the scenario's optimizer to the parameters, with `direction`, [P],
  /// as the gradient.
  void optimizer_step(const at::Tensor& direction);

  /// Returns a copy of one vector of the optimizer's state, [P], by the name
  /// that torch.optim uses, such as "exp_avg". It is zero before the first
  /// step.
  /// @throws error if the optimizer has no such state
  at::Tensor optimizer_state(const std::string& name) const;

  /// Replaces that vector. The optimizer's step count stays.
  /// @throws error also while a computation is pending
  void set_optimizer_state(const std::string& name, const at::Tensor& value);

  /// Whether the node has joined a run in progress.
  bool is_late_joiner() const noexcept { return is_late_joiner_; }

  /// Whether a joining node is passing through the steps of its first round
  /// that the others have completed. `train` skips those, except for its last.
  bool is_catching_up() const noexcept { return step() < joined_step_; }

  /// Liveness of the other nodes.
  const channel& peers() const noexcept { return channel_; }

  /// Override it to evaluate and save other weights, [P], than the parameters.
  at::Tensor reported_weights() override { return {}; }

  /// Override it to give those weights their own `buffers`.
  at::Tensor reported_buffers() override { return {}; }

  /// Sets a metric of this node. Each evaluation writes the latest value to
  /// protocol.csv.
  void log_metric(const std::string& name, double value);

  // -- computation ------------------------------------------------------------
  // Each of these first counts the step of the previous gradient, unless
  // `finish_step` has, and does nothing if training has ended. They throw
  // `error` if a computation is pending, unless one of the two is a function:
  // then they run in order. Only one that repeats a batch goes first.

  /// Computes the gradient of the next mini-batch at the current parameters,
  /// which may be replaced meanwhile.
  void gradient(continuation then);

  /// Computes another gradient of the latest mini-batch, with the same random
  /// numbers, at the current parameters. It belongs to the same step, and
  /// leaves buffers, personal parameters and training metrics unchanged.
  /// @throws input_error under DP-SGD, or with a task's own training step
  void repeat_gradient(continuation then);

  /// Takes `steps` optimizer steps, or as many as the run has left. The last is
  /// not yet counted in `then`, so an evaluation sees the result of the round.
  /// @param update names a handler that replaces the optimizer step. Without
  ///   one, the steps of a Python task stay in its worker.
  void train(int64_t steps, continuation then, std::string update = {});

  /// Like `train`, until `steps_left_in_round` says that a step was the last.
  void train_round(continuation then);

  /// Includes the current step. It is asked before and after each gradient, and
  /// must not access the model.
  virtual int64_t steps_left_in_round() const { return 1; }

  /// Runs a method of a Python protocol with the node's model, and continues
  /// with its values. It counts the previous step only if it draws new batches.
  void compute(std::string function, named_values arguments,
               const function_options& options, continuation then);

  /// Returns the `model_function::locator` of that method.
  virtual std::string locate_function(const std::string& name) const;

  /// Measures the loss of the next `batches` mini-batches in evaluation mode,
  /// without a step. Each takes the simulated time of a gradient, but is no
  /// part of the training metrics.
  void evaluate(int64_t batches, continuation then);

  /// Occupies the node with the work of a program, which counts no step.
  void occupy(program_work work, continuation then);

  bool is_computing() const override {
    return computation_.has_value() && !computation_->is_deferred;
  }

  /// Unlike `is_computing`, also true while the computation is held or queued.
  bool has_computation() const noexcept {
    return computation_ || !queued_.empty();
  }

  /// Whether no computation, timer or wait for a message is pending.
  bool is_idle() const noexcept {
    return !has_computation() && !channel_.has_waits();
  }

  /// Discards the pending computation, if any, and runs `then` when it has
  /// stopped. The buffers stay as they are now, and no step is counted for the
  /// latest gradient.
  void interrupt(continuation then);

  /// Counts one step, which may trigger an evaluation or a membership view.
  /// Returns whether training continues. A handler may still send after that.
  bool finish_step();

  /// Ends training at this node early.
  void finish();

  bool is_finished() const noexcept final { return ending_ != ending::none; }

  /// Ends the run with an error. `text` is one line.
  void fail(error_code code, const std::string& text);

  // -- messages ---------------------------------------------------------------
  // A node reaches the nodes that it has an edge with, in either direction.
  // Under client-level privacy, sending throws `error`; see `client_group`.

  /// Calls a handler of another node. The message may be lost.
  void send(node_id to, std::string handler, named_values values = {},
            const send_options& options = {});

  /// Calls a handler of another node exactly once, and continues with its
  /// reply. If the node is lost, `event::missing` names it.
  wait_id request(node_id to, std::string handler, named_values values,
                  continuation then,
                  const wait_options& options = {.required = true},
                  const send_options& sending = {});

  /// Sends the same request to a group, and continues with `event::received`.
  wait_id gather(const std::vector<node_id>& group, std::string handler,
                 named_values values, continuation then,
                 const wait_options& options = {},
                 const send_options& sending = {});

  /// The same with further fields for each member. A codec gets these, with the
  /// member as the receiver, if `shared` is empty.
  wait_id gather_each(std::vector<addressed_values> group, std::string handler,
                      named_values shared, continuation then,
                      const wait_options& options = {},
                      const send_options& sending = {});

  /// Answers a request, in its handler or later. Does nothing if the request is
  /// answered or canceled.
  /// @param kind names the reply in recordings, and selects its declaration
  void reply(const request_id& request, named_values values = {},
             std::string kind = "reply", const send_options& options = {});

  /// Sends a message that waits at each receiver until it collects `round`.
  /// Unless `best_effort`, it is retransmitted if lost, and the rounds of one
  /// kind and receiver must increase.
  void post(const std::vector<node_id>& to, const std::string& kind,
            int64_t round, named_values values, bool best_effort = false,
            const send_options& options = {});

  /// Waits for round `round` of the group's posts, and continues with
  /// `event::received`.
  wait_id collect(const std::vector<node_id>& from, std::string kind,
                  int64_t round, continuation then,
                  const wait_options& options = {});

  /// Posts `values` to the group and collects those of its members.
  wait_id exchange(const std::vector<node_id>& group, const std::string& kind,
                   int64_t round, named_values values, continuation then,
                   const wait_options& options = {});

  // -- time and liveness ------------------------------------------------------

  wait_id after(duration delay, continuation then);

  /// Watches a node until it next calls a handler; `lose` reports its failure.
  /// @param what describes the awaited message, such as "a gradient"
  wait_id expect(node_id from, std::string what);

  /// Cancels the timers and waits that were started to answer `request`.
  void abandon(const request_id& request) { channel_.abandon(request); }

  /// Ends an operation without its continuation. Ignores one that has ended.
  void cancel(wait_id operation) { channel_.cancel(operation); }

  /// Declares a node lost, for a group with a failure detector of its own.
  void give_up(node_id peer, const std::string& reason) {
    channel_.give_up(peer, reason, error_code::deadline_passed);
  }

  // -- for groups -------------------------------------------------------------

  std::vector<std::string> handler_names() const {
    return handlers_.handler_names();
  }

  /// Checks a continuation and binds it to the request being answered. A group
  /// stores the result until its operation completes.
  /// @throws error if it names no handler
  continuation bind(continuation then) const;

  /// Runs a bound continuation now, unless training has ended.
  void resume(continuation then, event result = {});

  /// While held, a computation does not begin its next gradient. For a group
  /// that may be about to replace the parameters.
  void hold_computation(bool is_held);

  struct phase;

  /// Returns nothing inside `finish_step`, whose caller has yet to start its
  /// next operations.
  /// @pre no other handler of the protocol is running
  std::optional<phase> current_phase() const;

  /// Cancels all waits, and then acts as `interrupt`.
  void leave_phase(continuation then);

  /// Replaces the pending operations by those of another node. A computation
  /// continues after `hold_computation(false)`, on this node's data.
  /// @pre !is_computing()
  void enter_phase(phase other);

  // -- implementation of protocol ---------------------------------------------

  void process_start(duration elapsed) final;
  void process_gradient(const gradient_ready& batch) final;
  void process_function(const gradient_ready& batch,
                        function_result result) final;
  int64_t undisturbed_steps() const final;
  bool is_within_round() const final;
  void process_message(const protocol_message& content) final;
  void process_timer() final;
  void process_end() final;
  void process_loss(node_id peer, const std::string& reason) final;
  std::vector<waiting> waits() const override { return channel_.waits(); }
  std::vector<metric_value> metrics() final;
  void stop_waiting_for(node_id gone) final;
  void neighbors_changed(const edge_changes& changes) final;
  void share_state(state_visitor& visitor) final;
  void visit_retained_state(state_visitor& visitor) final;
  void visit_state(state_visitor& visitor) final;

private:
  /// A pending operation of the section "computation".
  struct computation {
    enum class purpose : uint8_t {
      gradient,
      training,
      evaluation,
      interrupted,
      program,
      repetition,
      function
    };

    purpose use = purpose::gradient;
    /// Gradients to go, including the current one.
    int64_t remaining = 1;
    continuation then{};
    std::string update{};
    batch_totals batches{};
    /// Its next gradient waits for `hold_computation(false)`.
    bool is_deferred = false;
    /// Whether `remaining` follows `steps_left_in_round`.
    bool is_round = false;
    std::string function{};
    named_values arguments{};
    function_options options{};

    bool is_function() const noexcept { return use == purpose::function; }

    void visit_state(state_visitor& visitor);
  };

  bool trains_on_gradient() const noexcept final;

  /// On lossy links, the node's last step or early end waits until the channel
  /// is drained.
  enum class ending : uint8_t { none, last_step, early, unannounced, done };

  template <class Role, class... Arguments>
  handler_function to_handler(void (Role::*function)(Arguments...)) {
    return to_handler(std::bind_front(function, static_cast<Role*>(this)));
  }

  template <class F>
  static handler_function to_handler(F function) {
    if constexpr (std::is_invocable_v<F&, const event&>)
      return function;
    else
      return [call = std::move(function)](const event&) mutable { call(); };
  }

  void handle_message(const protocol_message& content) override;
  void check_post(const protocol_message& content) override;
  void handle_loss(node_id peer, const std::string& reason,
                   error_code code) override;
  void handle_return(node_id peer) override;
  void handle_close(node_id peer) override;
  void handle_failure(error_code code, const std::string& text) override;

  /// Runs `f` as one event, and then the continuations that are due.
  template <class F>
  void handle_event(F f);
  /// Calls `f` with each group and then with the role.
  template <class F>
  void for_each_part(std::string_view callback, F f);
  void call(const std::string& handler, const event& argument);
  void continue_after(pending_wait wait);
  void end_if_drained();
  void begin_ending(ending how);
  void begin_computation(computation work);
  void begin_queued();
  void begin_now(computation work);
  void request_computation();
  /// See `model_work::local_steps`.
  int64_t plain_steps() const;
  void take_local_step();
  void announce_step(const gradient_ready& batch);
  void end_computation(named_values values = {});
  void require_optimizer_state(const std::string& name) const;
  void take_gradient(const gradient_ready& batch);
  wait_id start_wait(pending_wait wait, continuation then);
  /// Null for a message that is not compressed.
  codec* codec_of(std::string_view kind) const noexcept;
  bool is_encoded_per_edge(std::string_view kind) const;
  protocol_message encode(node_id to, std::string kind, named_values values,
                          const send_options& options);
  message decode(const protocol_message& content);

  node_context& node_;
  std::string_view protocol_name_;
  handler_table handlers_;
  state_list state_;
  std::vector<role_part*> groups_;
  channel channel_;
  std::optional<computation> computation_;
  std::vector<computation> queued_;
  bool is_held_ = false;
  /// Whether a gradient has arrived whose step is not counted.
  bool has_uncounted_step_ = false;
  /// Start time and duration of the latest gradient computation.
  duration computing_since_{0};
  duration gradient_time_{0};
  std::vector<metric_value> logged_;
  ending ending_ = ending::none;
  bool is_late_joiner_ = false;
  /// Only of a node that has joined in the middle of a round.
  int64_t joined_step_ = 0;
  bool announces_end_ = false;
  /// Set while an event is handled, and the request of the running handler.
  bool is_in_event_ = false;
  request_id current_request_;
  bool is_counting_step_ = false;
  bool is_applying_gradient_ = false;
};

/// The pending operations of a role. With the step and the declared state, they
/// determine which handlers run next.
struct role::phase {
  std::optional<computation> work{};
  std::vector<pending_wait> waits{};
  bool has_uncounted_step = false;
  /// `last_gradient`; undefined if `work` is about to replace it.
  at::Tensor gradient{};
  std::vector<computation> queued{};

  void visit_state(state_visitor& visitor, node_context& node);
};

} // namespace caps
