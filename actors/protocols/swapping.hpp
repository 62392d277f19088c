#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/deadline.hpp"
#include "actors/protocols/partner.hpp"
#include "actors/protocols/patience.hpp"
#include "actors/protocols/silence_detector.hpp"
#include "messages/exchange.hpp"
#include "messages/with_buffers.hpp"

#include <caf/message.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

namespace caps {

/// When a swap takes place relative to the update it belongs to.
enum class swap_order : uint8_t {
  /// Update k uses what neighbours sent after update k - 1, and messages
  /// travel while the next gradient is computed (as published).
  update_then_swap,
  /// Update k uses what neighbours send in step k: local part, swap, rest.
  swap_within_update,
};

/// The buffers of the in-neighbours, where nodes average them.
struct heard_buffers {
  /// What each sent last; this node's first ones until it is heard.
  std::vector<at::Tensor> last;
  /// Whether it came since the last update.
  std::vector<bool> fresh;
};

/// The common part of all protocols in which peers swap messages along edges
/// as the run's swap plan says. In the order `update_then_swap`:
///
///   compute(k) ──gradient_ready──┐
///                                ├─> update(k), send what is due, compute(k+1)
///   messages due after k - 1 ────┘
///
/// and in the order `swap_within_update`:
///
///   compute(k) ──gradient_ready──> prepare(k), send what is due ──┐
///                  messages due in step k ────────────────────────┴─>
///                                          update(k), compute(k + 1)
///
/// A synchronous plan waits for the messages due, each wait at most for the
/// plan's timeout, or, with adaptive deadlines, a gradient's time longer than
/// its partners usually take. A message that misses it costs that wait; a
/// partner that misses several in a row is not waited for until it answers
/// again. In `overlap` mode a node never waits.
///
/// In `async` mode a node sends requests for the exchanges that it initiates
/// and waits only for their replies, with the same timeouts. It answers a
/// request in the handler that receives it, even while it waits itself. No
/// reply depends on another message, so waits cannot form a cycle on any graph.
///
/// A neighbor that was given up, or that a `silence_detector` suspects, is
/// dropped until its next message is applied. An update must use only active
/// neighbors: see `is_active` and `average_active`.
///
/// Where nodes average their buffers, `send` adds them to a message, and they
/// are averaged just before `update`.
class swapping : public protocol {
public:
  std::vector<waiting> waits() const override;

  void stop_waiting_for(node_id gone) override;

  /// Keeps the messages that `handlers_for` was told of.
  bool keep(caf::message& x) override;

  bool on_gradient(const gradient_ready& x) override;

  /// Takes over the new neighbours and weights, and has `edges_changed` do what
  /// is left.
  bool neighbours_changed(const edge_changes& x) override;

  /// Shows what all such protocols remember. A derived class that remembers
  /// more overrides it and calls it first.
  bool visit_state(state_visitor& visitor) override;

protected:
  swapping(node_context& context, swap_order order);

  node_context& context() noexcept { return context_; }

  /// The handlers of a protocol whose neighbours send messages of these types.
  /// A message is kept until it is its step's turn; then the function for its
  /// type is called with it.
  template <class... Messages, class... Functions>
  caf::behavior handlers_for(Functions... apply) {
    static_assert(sizeof...(Messages) == sizeof...(Functions),
                  "every type of message needs a function");
    types_.clear();
    (expect<Messages>(std::move(apply)), ...);
    return handlers();
  }

  /// The same for messages that are parameters alone: the last of in-neighbour
  /// i, once it is their turn, is `received[i]`, which outlives the behaviour.
  caf::behavior handlers_for_parameters(std::vector<at::Tensor>& received);

  /// The weights of the in-neighbours' parameters in averages, in their order.
  const std::vector<double>& mixing() const noexcept { return mixing_; }

  /// Stores the weights of `x` in its sender's element of `received`.
  void store_parameters(const parameters& x, std::vector<at::Tensor>& received);

  /// Whether in-neighbor number `index` has been dropped for its silence.
  bool is_dropped(size_t index) const { return inboxes_[index].dropped; }

  /// Whether in-neighbor number `index` takes part in the current update.
  bool is_active(size_t index) const {
    return !is_dropped(index) && is_usable(index);
  }

  /// Selects the active in-neighbors' elements from one element per
  /// in-neighbor.
  template <class T>
  std::vector<T> active_of(const std::vector<T>& all) const {
    std::vector<T> result;
    result.reserve(all.size());
    for (size_t i = 0; i < all.size(); ++i)
      if (is_active(i))
        result.push_back(all[i]);
    return result;
  }

  /// The node's own mixing weight plus those of its inactive in-neighbors,
  /// which keeps a symmetric mixing matrix doubly stochastic.
  double active_self_weight() const;

  /// Writes the weighted average of `own` and the active in-neighbors' vectors
  /// to `next`, which may be `own`.
  /// @param received one vector of the shape of `own` per in-neighbor
  void average_active(const at::Tensor& own,
                      const std::vector<at::Tensor>& received,
                      const at::Tensor& next) const;

  /// Sends a message to out-neighbour number `index`.
  template <class Message>
  void send(size_t index, Message&& content) {
    using type = std::remove_cvref_t<Message>;
    auto to = context_.out_neighbours()[index];
    if (context_.averages_buffers())
      transmit(to, with_buffers<type>{std::forward<Message>(content),
                                      buffers_for(index)});
    else
      transmit(to, std::forward<Message>(content));
  }

  /// The local step after which neighbours sent what this update is to average;
  /// negative if that was before the first one.
  int64_t heard_step() const;

  /// The position of an in-neighbour among `in_neighbours()`.
  size_t index_of(node_id in_neighbour) const;

  // -- what makes a protocol --------------------------------------------------

  /// Before the first gradient.
  virtual void begin() {}

  /// Whether the others have trained already when this node begins: nobody
  /// knows it then.
  bool begins_among_others() const noexcept { return begins_among_others_; }

  /// A gradient has been computed.
  virtual void observe(const gradient_ready&) {}

  /// Sends the message that is due to out-neighbour number `index`.
  virtual void send_to(size_t index) = 0;

  /// Order `swap_within_update`: the local part of the step, from the gradient.
  virtual void prepare() {}

  /// The update: from the gradient (order `update_then_swap`) or from what
  /// `prepare` made, and what was received last. Writes the node's parameters.
  virtual void update() = 0;

  /// The buffers that out-neighbour number `index` is to average.
  virtual tensor_payload buffers_for(size_t index);

  /// Writes the average of this node's buffers and those it heard to `next`,
  /// which may be the same tensor as `own`. Unless a protocol averages its
  /// parameters in another way: each that is fresh with the weight of its edge.
  virtual void average_buffers(const at::Tensor& own,
                               const heard_buffers& heard,
                               const at::Tensor& next);

  /// The node has other neighbours: what is kept for each must follow them. Of
  /// one with whom it begins anew nothing is known but what this node is.
  /// Returns whether the protocol goes on with them; unless it says how, it
  /// cannot.
  virtual bool edges_changed(const edge_changes&) { return false; }

  /// Whether the state received from an in-neighbor, given by its index, is fit
  /// for the current update.
  virtual bool is_usable(size_t) const { return true; }

  /// Whether a message that is older than one already applied still counts.
  virtual bool needs_every_message() const { return false; }

private:
  /// A message that waits for its turn.
  struct arrival {
    message_stamp stamp{};
    caf::message content{};
    /// Empty if nodes keep theirs to themselves.
    tensor_payload buffers{};
  };

  /// One in-neighbour.
  struct inbox {
    partner from;
    std::vector<arrival> arrivals;
    /// Step of the newest message applied.
    int64_t newest = -1;
    /// It says nothing any more.
    bool gone = false;
    patience worth;
    silence_detector silence{};
    /// Its last message is too old to be used.
    bool dropped = false;
    /// `async` mode: the next update waits for this neighbor's reply.
    bool reply_pending = false;
    /// `async` mode: the neighbor has finished training.
    bool closed = false;
  };

  /// A type of message that neighbours send.
  struct message_type {
    const std::type_info* type;
    /// What becomes of one that comes.
    std::function<void(caf::message&)> receive;
    /// What becomes of it when it is its turn.
    std::function<void(const caf::message&)> apply;
    /// Returns a copy of a message with another stamp.
    caf::message (*restamp)(const caf::message&, const message_stamp&);
  };

  template <class Message>
  static caf::message restamp(const caf::message& x,
                              const message_stamp& stamp) {
    auto copy = x.get_as<Message>(0);
    copy.stamp = stamp;
    return caf::make_message(std::move(copy));
  }

  template <class Message>
  void transmit(node_id to, Message content) {
    if (mode() == communication_mode::async)
      send_in_exchange(to, caf::make_message(std::move(content)));
    else
      context_.send(to, std::move(content));
  }

  template <class Message, class Function>
  void expect(Function apply) {
    types_.push_back({&typeid(Message),
                      [this](caf::message& x) {
                        auto stamp = x.get_as<Message>(0).stamp;
                        receive(stamp, std::move(x), {});
                      },
                      [apply = std::move(apply)](const caf::message& x) {
                        apply(x.get_as<Message>(0));
                      },
                      restamp<Message>});
    if (!context_.averages_buffers())
      return;
    auto receive_both = [this](caf::message& x) {
      const auto& both = x.get_as<with_buffers<Message>>(0);
      receive(both.stamp, caf::make_message(static_cast<const Message&>(both)),
              both.buffers);
    };
    types_.push_back({&typeid(with_buffers<Message>),
                      receive_both,
                      {},
                      restamp<with_buffers<Message>>});
  }

  /// Null for a message of another type.
  const message_type* find_type(const caf::message& x) const;

  communication_mode mode() const { return context_.swaps().mode; }

  caf::behavior handlers();
  /// Fails the run and returns null if the sender is not an in-neighbor.
  inbox* inbox_of(const message_stamp& stamp);
  void send_in_exchange(node_id to, caf::message content);
  void receive_in_exchange(const message_stamp& stamp,
                           const caf::message& content);
  void on_request(const exchange_request& request);
  void on_reply(const exchange_reply& reply);
  void on_closed(const exchange_closed& notice);
  void initiate_exchanges(int64_t step);
  void close_exchanges();
  void receive(const message_stamp& stamp, caf::message&& content,
               const tensor_payload& buffers);
  void start();
  void take_gradient();
  bool must_wait() const;
  void proceed();
  void finish();
  node_context::duration longest_wait() const;
  void learn(inbox& x, int64_t step);
  void compute();
  bool due(const inbox& x) const;
  bool has_come(const inbox& x) const;
  bool missing(const inbox& x) const;
  void apply_arrivals(inbox& x);
  void take_buffers(size_t index, const arrival& x);
  void mix_buffers();
  void send_due(int64_t step);
  void give_up_waiting();
  void detect_silence(inbox& x);

  node_context& context_;
  swap_order order_;
  deadline deadline_;
  std::vector<double> mixing_;
  std::vector<message_type> types_;
  std::vector<inbox> inboxes_;
  heard_buffers heard_;
  /// The request's step, set only while `send_to` produces a reply.
  std::optional<int64_t> replying_to_;
  /// The gradient has come and the update waits for messages.
  bool swapping_ = false;
  bool begins_among_others_ = false;
  /// When the last gradient was asked for, and what it took.
  node_context::duration computing_since_{0};
  node_context::duration gradient_time_{0};
  /// With adaptive deadlines, when the last updates began to wait, by step.
  std::map<int64_t, node_context::duration> ready_;
};

/// `protocol_recipe::modes` of a protocol that supports every mode.
std::vector<communication_mode> all_communication_modes();

/// What a node costs that sends `vectors` parameter vectors in every message.
round_cost swap_cost(const node_setting& node, double vectors);

/// Throws `input_error` unless every edge swaps after every step.
void require_every_step(const node_setting& node, std::string_view protocol);

/// Throws `input_error` unless all edges lead both ways.
void require_undirected(const node_setting& node, std::string_view protocol);

} // namespace caps
