#pragma once

#include "actors/protocols/core/role_base.hpp"
#include "actors/protocols/core/typed_continuation.hpp"
#include "messages/base/errors.hpp"

#include <concepts>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace caps {

/// Base class for the behavior of one kind of node in a protocol, such as a
/// peer, a worker or a server. A role consists of handlers, which are member
/// functions, and the state that they share.
///
/// A handler never blocks. It starts operations, such as `train` or `request`,
/// and names for each a continuation: the member function to call when the
/// operation completes. A continuation runs after the current handler has
/// returned. Several operations may be pending, but only one computation.
///
///     explicit walker(node_context& node) : role(node, "walk") {
///       on<token>(&walker::receive);
///       declare<&walker::pass_on>();
///     }
///     void receive(const token& held) {
///       set_weights(held.value);
///       train(10, {&walker::pass_on, held.hops + 1});
///     }
///     void pass_on(int64_t hops) { send(next(), token{weights(), hops}); }
///
/// The constructor declares messages, continuations and state. Every member
/// that changes must be declared with `state`, so that snapshots include it;
/// `caps_runtime test-protocol` checks this. Once training has ended, no
/// further handler runs. See `role_base` for the state, the parameters and the
/// steps.
class role : public role_base {
public:
  /// @param protocol_name is quoted in errors; it must outlive the role
  role(node_context& node, std::string_view protocol_name)
    : role_base(node, protocol_name) {}

  // -- declarations -----------------------------------------------------------

  /// Declares the handler of a message that other nodes `send`, `request` or
  /// `gather`. It takes a `const M&`, a `const incoming<M>&`, or nothing.
  ///
  /// While a codec recovers from a lost compressed message, messages arrive
  /// without content. Unless all fields of `M` are optional, these are dropped,
  /// and requests are declined.
  template <class M, class Role, class F>
  void on(F Role::* handler, message_options options = {}) {
    using function = F Role::*;
    constexpr auto takes_content = std::is_invocable_v<function, Role&, M>;
    constexpr auto takes_origin
      = std::is_invocable_v<function, Role&, incoming<M>>;
    constexpr auto takes_nothing = std::is_invocable_v<function, Role&>;
    static_assert(takes_content || takes_origin || takes_nothing,
                  "the handler of a message M takes const M&, "
                  "const incoming<M>& or nothing");
    auto call_handler = [&self = as<Role>(), handler](const event& cause) {
      role_base& base = self;
      if (typed::is_declined(typed::fields_of<M>, cause.values)
          && base.drop_if_repairing(typed::kind_of<M>))
        return;
      incoming<M> arrival{cause, cause.request};
      if constexpr (takes_content)
        (self.*handler)(std::move(arrival.content));
      else if constexpr (takes_origin)
        (self.*handler)(std::move(arrival));
      else if constexpr (takes_nothing)
        (self.*handler)();
    };
    on_message(typed::kind_of<M>, handler_function{call_handler},
               std::move(options));
  }

  /// Declares a message that calls no handler of this role: a post that it
  /// collects, a reply to check, or an outgoing message to compress.
  template <class M>
  void declare_message(message_options options = {}) {
    role_base::declare_message(typed::kind_of<M>, std::move(options));
  }

  /// Declares the member functions that operations continue with. A snapshot
  /// stores their names, by which another process finds them again. Starting an
  /// operation with any other function throws `error`.
  template <auto... Functions>
  void declare() {
    (declare_as(typed::function_name_in(typed::signature_with<Functions>()),
                Functions),
     ...);
  }

  /// Declares one function as a handler, under another name than its own.
  template <auto Function>
  void declare(std::string name) {
    declare_as(std::move(name), Function);
  }

  // -- computation ------------------------------------------------------------
  // Each of these first counts the step of the previous gradient, unless
  // `finish_step` has, and does nothing if training has ended. They throw
  // `error` if a computation is pending.

  /// Computes the gradient of the next mini-batch at the current parameters,
  /// which may be replaced meanwhile.
  void gradient(continuation_for<batch_totals> then) {
    role_base::gradient(resolve(std::move(then)));
  }

  /// Computes another gradient of the latest mini-batch, with the same random
  /// numbers, at the current parameters. It belongs to the same step, and
  /// leaves buffers, personal parameters and training metrics unchanged.
  /// @throws input_error under DP-SGD, or with a task's own training step
  void repeat_gradient(continuation_for<batch_totals> then) {
    role_base::repeat_gradient(resolve(std::move(then)));
  }

  /// Takes `steps` optimizer steps, or as many as the run has left. When `then`
  /// runs, the last step is not yet counted. An evaluation at that step thus
  /// sees what the role does next, such as averaging.
  /// @param update runs after each gradient, in place of the optimizer step.
  ///   Without it, a Python executor can take the steps without returning in
  ///   between, which is faster.
  void train(int64_t steps, continuation_for<batch_totals> then,
             handler_for<batch_totals> update = {}) {
    role_base::train(steps, resolve(std::move(then)),
                     resolve(std::move(update)).handler);
  }

  /// Like `train`, until `steps_left_in_round` says that a step was the last.
  /// `then` runs once, after the round or the run's last step.
  void train_round(continuation_for<batch_totals> then) {
    role_base::train_round(resolve(std::move(then)));
  }

  /// Measures the loss of the next `batches` mini-batches in evaluation mode,
  /// without a step. Each takes the simulated time of a gradient, but is no
  /// part of the training metrics.
  void evaluate(int64_t batches, continuation_for<batch_totals> then) {
    role_base::evaluate(batches, resolve(std::move(then)));
  }

  /// Discards the pending computation, if any, and runs `then` when it has
  /// stopped. The buffers stay as they are now, and no step is counted for the
  /// latest gradient.
  void interrupt(continuation_for<void> then) {
    role_base::interrupt(resolve(std::move(then)));
  }

  // -- messages ---------------------------------------------------------------
  // A node reaches the nodes that it has an edge with, in either direction.
  // Under client-level privacy, sending throws `error`; see `client_group`.

  /// Calls the handler of `M` at another node. The message may be lost.
  template <class M>
  void send(node_id to, const M& content, const send_options& options = {}) {
    static_assert(!request_struct<M>,
                  "a message that has a reply needs request or gather");
    role_base::send(to, typed::kind_of<M>, to_fields(content), options);
  }

  /// Calls the handler of `M` at another node exactly once, and continues with
  /// its reply. If that may be missing or declined, `then` takes a
  /// `std::optional<incoming<M::reply>>`.
  template <class M>
  wait_id request(node_id to, const M& content, then_incoming<reply_to<M>> then,
                  const wait_options& options = {.required = true},
                  const send_options& sending = {}) {
    return role_base::request(to, typed::kind_of<M>, to_fields(content),
                              resolve(std::move(then)), options, sending);
  }

  /// Sends the same request to a group, and continues with the replies.
  template <class M>
  wait_id gather(const std::vector<node_id>& group, const M& content,
                 then_gathered<reply_to<M>> then,
                 const wait_options& options = {},
                 const send_options& sending = {}) {
    return role_base::gather(group, typed::kind_of<M>, to_fields(content),
                             resolve(std::move(then)), options, sending);
  }

  /// Like `gather`, but sends the request `content_for(id)` to each member.
  template <class F, class M = std::decay_t<std::invoke_result_t<F&, node_id>>>
  wait_id gather_each(const std::vector<node_id>& group, F content_for,
                      then_gathered<reply_to<M>> then,
                      const wait_options& options = {},
                      const send_options& sending = {}) {
    std::vector<addressed_values> members;
    for (auto id : group)
      members.push_back({id, to_fields(content_for(id))});
    return role_base::gather_each(std::move(members), typed::kind_of<M>, {},
                                  resolve(std::move(then)), options, sending);
  }

  /// Answers a request, in its handler or later. A struct without fields
  /// declines it. Does nothing if the request is canceled or has timed out.
  /// @throws error if the request has been answered
  template <class M, class Reply = reply_to<M>>
  void reply(const incoming<M>& asked, const Reply& content,
             const send_options& options = {}) {
    static_assert(
      std::same_as<Reply, reply_to<M>> || std::is_empty_v<Reply>,
      "the reply to a request M is an M::reply, or a struct without fields");
    reply(asked.request, content, options);
  }

  /// Answers a request by its id, such as `current_request`. Only the receiver
  /// can then check the fields.
  template <class Reply>
  void reply(const request_id& asked, const Reply& content,
             const send_options& options = {}) {
    role_base::reply(asked, to_fields(content), typed::kind_of<Reply>, options);
  }

  /// Sends a message that waits at each receiver until it collects `round`.
  /// Unless `best_effort`, it is retransmitted if lost, and the rounds of one
  /// kind and receiver must increase.
  template <class M>
  void post(const std::vector<node_id>& to, int64_t round, const M& content,
            bool best_effort = false, const send_options& options = {}) {
    role_base::post(to, typed::kind_of<M>, round, to_fields(content),
                    best_effort, options);
  }

  /// Waits for round `round` of the group's posts; see `declare_message`.
  template <class M>
  wait_id collect(const std::vector<node_id>& from, int64_t round,
                  then_gathered<M> then, const wait_options& options = {}) {
    return role_base::collect(from, typed::kind_of<M>, round,
                              resolve(std::move(then)), options);
  }

  /// Posts `content` to the group and collects the posts of its members.
  template <class M>
  wait_id exchange(const std::vector<node_id>& group, int64_t round,
                   const M& content, then_gathered<M> then,
                   const wait_options& options = {}) {
    return role_base::exchange(group, typed::kind_of<M>, round,
                               to_fields(content), resolve(std::move(then)),
                               options);
  }

  // -- time -------------------------------------------------------------------

  /// Starts a timer, which `cancel` stops.
  wait_id after(duration delay, continuation_for<void> then) {
    return role_base::after(delay, resolve(std::move(then)));
  }

private:
  template <class Role>
  Role& as() {
    static_assert(std::is_base_of_v<role, Role>,
                  "a handler is a member function of the role");
    auto* self = dynamic_cast<Role*>(this);
    if (self == nullptr)
      throw error("a role cannot declare a member function of another role");
    return *self;
  }

  // Functions with the same parameters share one instance.
  template <class Role, class F>
  void declare_as(std::string name, F Role::* function) {
    handlers_.add_handler(
      std::move(name),
      [&self = as<Role>(), function](const event& cause) {
        typed::parameters_of<F>::call(self, function, cause);
      },
      typed::key_of(function));
  }
};

} // namespace caps
