#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/core/channel.hpp"
#include "actors/protocols/core/handler_table.hpp"
#include "actors/protocols/core/role_part.hpp"
#include "actors/protocols/core/state_list.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

// The base class of all roles, and the options of its operations. A role is the
// behavior of one kind of node in a protocol. A group is a member of a role
// that implements a communication pattern, such as all-reduce on a ring.

namespace caps {

/// Lets a message pass under client-level differential privacy. Only the groups
/// that sample, clip and add the noise can create one.
class privacy_permit {
  friend class client_group;
  friend class client_model;
  privacy_permit() = default;
};

/// Optional properties of an outgoing message.
struct send_options {
  /// The parameter version that the message refers to; by default, the step.
  std::optional<uint64_t> version{};
  /// Whether the message also reaches a former neighbor, whose edge a view has
  /// removed.
  bool outlives_edge = false;
  std::optional<privacy_permit> permit{};
  /// Only for a post: the collective operation that it belongs to; see
  /// `collective_id`.
  int64_t tag = 0;
};

/// A member of `role_base::gather_each`, with the fields that only its request
/// has.
struct addressed_values {
  node_id to = no_node;
  named_values values{};
};

/// The data and the simulated time of `role_base::compute`; see `model_work`.
struct function_options {
  /// The function takes the simulated time of this many gradients.
  double cost = 1;
  /// The number of mini-batches that it gets.
  int64_t batches = 1;
  /// Whether these are the ones that the node drew last.
  bool same_batch = false;
};

/// Runs the operations of a role, in C++ or in Python. It turns the node's
/// events into handler calls, tracks the pending computation, and sends through
/// a `channel`. It knows handlers, messages and fields only by their names, as
/// snapshots and recordings do. Protocols derive from `role`, which gets these
/// names from C++ types.
class role_base : public protocol, public role_part, private channel_listener {
public:
  using duration = node_context::duration;

  role_base(const role_base&) = delete;
  role_base& operator=(const role_base&) = delete;

  // -- declarations -----------------------------------------------------------

  /// Declares a member as state; see `state_list::add`. The debugger displays
  /// and plots it, unless it is a `codec`.
  template <class T>
  void state(std::string name, T& value, state_policy policy = {}) {
    state_.add(std::move(name), value, policy);
    if constexpr (!std::is_base_of_v<codec, T>)
      state_.show_last();
  }

  /// For bookkeeping, which snapshots hold but the debugger does not display.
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

  /// Like `weights`, but only for the shape, dtype and device. The values may
  /// still be in a Python executor, from which `weights` would fetch them.
  const at::Tensor& weights_handle() const {
    return node_.parameters().weights().handle();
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
  /// as the gradient. The default is `last_gradient`, which a Python task then
  /// need not copy from its GPU.
  ///
  /// A task's own optimizer takes the step in another process, and reading the
  /// parameters waits for it. If the handler continues `after` no delay
  /// instead, other nodes' steps run meanwhile.
  void optimizer_step(const at::Tensor& direction = {});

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

  /// Whether this node has joined in the middle of a round and not yet reached
  /// the step of the others. Its role starts at the round's first step, and
  /// `train` counts the missed steps without computing them, except for the
  /// last step of each call.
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

  /// Override it to tell `train_round` how many steps the round has left,
  /// including the current one. It is called before and after each gradient,
  /// and must not access the model.
  virtual int64_t steps_left_in_round() const { return 1; }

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

  /// Counts one step, which may trigger an evaluation or a membership view.
  /// Returns whether training continues. A handler may still send after that.
  bool finish_step();

  /// Ends training at this node early.
  void finish();

  /// Whether training has ended. The node may still have to count its last
  /// step, or to tell its peers; see `ending`.
  bool is_finished() const noexcept final { return ending_ != ending::none; }

  /// Ends the run with an error. `text` is one line.
  void fail(error_code code, const std::string& text) override;

  // -- waits and liveness -----------------------------------------------------

  /// The request that the running handler is answering, if any. A continuation
  /// inherits it from the handler that has started its operation.
  request_id current_request() const noexcept { return current_request_; }

  /// Watches a node until it next calls a handler; `lose` reports its failure.
  /// @param what describes the awaited message, such as "a gradient"
  wait_id expect(node_id from, std::string what);

  /// A role without a group that does not override these two cannot react to a
  /// loss. The run ends as soon as that makes it hold a request forever.
  bool lose(node_id, const std::string& reason, error_code) override;
  void enter_view(const edge_changes&) override;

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

  /// Replaces a member function by its name.
  /// @throws error if it is not declared
  continuation resolve(member_continuation then) const;

  /// While held, a computation does not begin its next gradient. For a group
  /// that may be about to replace the parameters.
  void hold_computation(bool is_held);

  struct phase;

  /// Returns this role's pending operations, for another node's `enter_phase`.
  /// Returns nothing inside `finish_step`, whose caller has yet to start its
  /// next operations.
  /// @pre no other handler of the protocol is running
  std::optional<phase> current_phase() const;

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
  void process_stop() final;
  void process_loss(node_id peer, const std::string& reason) final;
  std::vector<node_id> awaited_nodes(bool by_timer) const final;
  void process_transfer(node_id peer, duration until) final {
    channel_.postpone_silence(peer, until);
  }
  std::vector<waiting> waits() const override { return channel_.waits(); }
  int64_t unread_posts(node_id from) const final {
    return channel_.unread_posts(from);
  }
  std::vector<metric_value> metrics() final;
  void stop_waiting_for(node_id gone) final;
  void neighbors_changed(const edge_changes& changes) final;
  void share_state(state_visitor& visitor) final;
  void visit_retained_state(state_visitor& visitor) final;
  void visit_state(state_visitor& visitor) final;

private:
  friend class role;
  friend class dynamic_role;
  // The groups serve both kinds of roles.
  friend class bucketed_allreduce;
  friend class butterfly_reducer;
  friend class chunk_codec;
  friend class client_group;
  friend class client_model;
  friend class condensed_ring;
  friend class neighbor_group;
  friend class ring_group;
  friend class ring_links;
  friend class ring_reducer;
  friend class ring_replica;
  friend class server_group;
  friend class worker_group;

  role_base(node_context& node, std::string_view protocol_name);

  // -- operations by name -----------------------------------------------------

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

  // See the functions of the same names in `role`. Results are an `event`.
  void declare_message(std::string kind, message_options options = {}) {
    handlers_.add_message({std::move(kind), std::move(options), false});
  }
  void gradient(continuation then);
  void repeat_gradient(continuation then);
  void train(int64_t steps, continuation then, std::string update = {});
  void train_round(continuation then);
  void evaluate(int64_t batches, continuation then);
  void interrupt(continuation then);
  void send(node_id to, std::string handler, named_values values = {},
            const send_options& options = {});
  wait_id request(node_id to, std::string handler, named_values values,
                  continuation then,
                  const wait_options& options = {.required = true},
                  const send_options& sending = {});
  wait_id gather(const std::vector<node_id>& group, std::string handler,
                 named_values values, continuation then,
                 const wait_options& options = {},
                 const send_options& sending = {});
  void reply(const request_id& request, named_values values = {},
             std::string kind = "reply", const send_options& options = {});
  void post(const std::vector<node_id>& to, const std::string& kind,
            int64_t round, named_values values, bool best_effort = false,
            const send_options& options = {});
  wait_id collect(const std::vector<node_id>& from, std::string kind,
                  int64_t round, continuation then,
                  const wait_options& options = {});
  wait_id exchange(const std::vector<node_id>& group, const std::string& kind,
                   int64_t round, named_values values, continuation then,
                   const wait_options& options = {});
  wait_id after(duration delay, continuation then);

  /// `gather` with further fields for each member. A codec gets these, with the
  /// member as the receiver, if `shared` is empty.
  wait_id gather_each(std::vector<addressed_values> group, std::string handler,
                      named_values shared, continuation then,
                      const wait_options& options = {},
                      const send_options& sending = {});

  /// Runs a method of a Python protocol with the node's model, and continues
  /// with its values. It counts the previous step only if it draws new batches.
  /// It queues up with other computations; only one that repeats a batch goes
  /// first.
  void compute(std::string function, named_values arguments,
               const function_options& options, continuation then);

  /// Returns the `model_function::locator` of that method.
  virtual std::string locate_function(const std::string& name) const;

  /// Occupies the node with the work of a program, which counts no step.
  void occupy(program_work work, continuation then);

  /// Checks a continuation and binds it to the request being answered. A group
  /// stores the result until its operation completes.
  /// @throws error if it names no handler
  continuation bind(continuation then) const;

  /// Runs a bound continuation now, unless training has ended.
  void resume(continuation then, event result = {});

  /// Cancels all waits, and then acts as `interrupt`.
  void leave_phase(continuation then);

  /// Returns whether a codec may have emptied the message that is being
  /// handled, and then declines it if it is a request.
  bool drop_if_repairing(std::string_view kind);

  // -- implementation ---------------------------------------------------------

  /// Pending work on the model, such as a call of `gradient` or `train`.
  struct computation {
    enum class purpose : uint8_t {
      /// One gradient, which the continuation applies.
      gradient,
      /// Several local steps, each with its update.
      training,
      /// The loss and metrics of some batches, without a gradient.
      evaluation,
      /// Canceled while it was running; its result is discarded on arrival.
      interrupted,
      /// The computation of a launched program.
      program,
      /// Another gradient on the previous batch.
      repetition,
      /// A user's function, which runs in an executor of the task.
      function,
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

  /// How training ends at this node. With `last_step` and `early`, the node is
  /// told only once the channel is drained, so that it can still retransmit on
  /// lossy links.
  enum class ending : uint8_t {
    /// Training continues.
    none,
    /// The last step is complete, but the node has not counted it yet.
    last_step,
    /// The role has called `finish`.
    early,
    /// The node has already finished, and only its peers remain to be told.
    unannounced,
    /// The role has ended or failed.
    done,
  };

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

  /// Runs `f` as one event, and then the continuations that are due.
  template <class F>
  void handle_event(F f);
  /// Calls `f` with each group and then with the role.
  template <class F>
  void for_each_part(std::string_view callback, F f);
  void call(const std::string& handler, const event& argument);
  void continue_after(pending_wait wait);
  duration offline_time(node_id peer) const;
  void watch_while_holding(const request_id& request);
  void end_if_drained();
  void begin_ending(ending how);
  void begin_computation(computation work);
  void begin_queued();
  void begin_now(computation work);
  void request_computation();
  /// The number of consecutive steps whose gradients go straight to the
  /// optimizer. See `model_work::local_steps`.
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
  /// The step at which the node joined, if that was in the middle of a round.
  int64_t joined_step_ = 0;
  bool announces_end_ = false;
  /// Losses and views that neither the role nor a group has handled.
  int64_t ignored_losses_ = 0;
  /// Set while an event is handled, and the request of the running handler.
  bool is_in_event_ = false;
  request_id current_request_;
  bool is_counting_step_ = false;
  bool is_applying_gradient_ = false;
  /// Calls of `optimizer_step`. Only differences within an event matter.
  int64_t optimizer_steps_ = 0;
};

/// The pending operations of a role. With the step and the declared state, they
/// determine which handlers run next.
struct role_base::phase {
  std::optional<computation> work{};
  std::vector<pending_wait> waits{};
  bool has_uncounted_step = false;
  /// `last_gradient`; undefined if `work` is about to replace it.
  at::Tensor gradient{};
  std::vector<computation> queued{};

  void visit_state(state_visitor& visitor, node_context& node);
};

} // namespace caps
