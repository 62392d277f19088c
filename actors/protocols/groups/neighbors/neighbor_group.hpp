#pragma once

#include "actors/protocols/core/collective.hpp"
#include "actors/protocols/core/collective_id.hpp"
#include "actors/protocols/core/role.hpp"
#include "actors/protocols/groups/neighbors/replica_codec.hpp"
#include "actors/protocols/groups/neighbors/silence_detector.hpp"
#include "actors/protocols/groups/neighbors/stall_detector.hpp"
#include "models/rules/aggregation.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Returns the values for one neighbor.
using values_for_neighbor = std::function<named_values(node_id)>;

/// The message type `M` of a function that takes a node id and returns an `M`
/// or a `std::optional<M>`.
template <class F>
using message_from =
  typename decltype(std::optional{std::declval<F&>()(node_id{})})::value_type;

/// A function that returns the message for one neighbor, or optionally none.
template <class F>
concept message_source = message_struct<message_from<F>>;

/// Adapts such a function for `neighbor_options::answer`.
template <message_source F>
values_for_neighbor message_per_neighbor(F content_for) {
  return [content_for](node_id to) mutable {
    std::optional content{content_for(to)};
    return content ? to_fields(*content) : named_values{};
  };
}

/// The settings with which a role creates its `neighbor_group`.
struct neighbor_options {
  /// Names the messages. Each group of a role needs its own name.
  std::string kind = "parameters";
  /// The shapes and dtypes that arriving messages must have; see `field_like`.
  /// If unset, any are accepted.
  std::optional<std::vector<field_spec>> fields{};
  /// The steps per round; see `protocol_factory::local_steps`. An operation in
  /// any step of a round follows the exchange schedule of the round's last
  /// step. A run whose last round is incomplete can thus still end with an
  /// exchange.
  int64_t local_steps = 1;
  /// Whether the role's `start` can begin in the middle of a round. If not, a
  /// joining role starts at the round's first step, and its operations send and
  /// receive nothing while `role_base::is_catching_up` holds.
  bool starts_in_any_step = false;
  /// Replaces the weighted mean in `average`, also for the model's buffers.
  aggregation_rule aggregation{};
  /// Compresses the fields of shape [P]; see `check_compression`.
  replica_options compression{};
  /// Whether to deliver a message that a newer one has overtaken.
  bool delivers_overtaken = false;
  /// If false, the role calls `mix_buffers` after each operation.
  bool mixes_buffers = true;
  /// Required in `async` mode: the node's current values, for a neighbor that
  /// initiates an exchange. It is called at any time, any number of times.
  values_for_neighbor answer{};
  /// Set this if the role computes a gradient between `send` and `collect`, and
  /// `mix_buffers` takes a weighted mean of the fresh buffers. That gradient
  /// changes the buffers, and the mean would scale the change by the node's own
  /// mixing weight. Where these weights differ between nodes, the group then
  /// adds the whole change after mixing.
  bool corrects_buffers = false;
};

/// Lets a peer exchange and average values with its neighbors in [topology].
/// Gossip protocols are built on it. An operation sends along the edges that
/// the exchange schedule names for the current step. A group allows one
/// operation per step, and sends nothing in a step without one.
///
///     void synchronize() { neighbors_.average(weights(), &peer::adopt); }
///     void adopt(const averaged& result) { set_weights(result.mean); ... }
///
/// Messages are never retransmitted. Depending on `communication.mode`, an
/// operation waits:
///
///     sync     for the messages that are due, until the timeout
///     overlap  not at all; it delivers the messages that have arrived
///     async    for the answers to the exchanges that this node initiates
///
/// A role may exchange different quantities in different steps. To keep them
/// apart, a message is delivered only to an operation with the same type and
/// continuation handler as the sender's. A mismatching message from another
/// step is kept for the next matching operation. A mismatch within the same
/// step fails the run. `async` mode allows only one kind of operation.
///
/// An `async` node answers at once, even while it waits itself, so waits cannot
/// form a cycle on any graph.
///
/// A neighbor that is lost, or that a `silence_detector` or `stall_detector`
/// reports, is excluded until its next message; see `is_active`. Neighbor
/// indices refer to `node_context::in_neighbors`.
class neighbor_group : public collective {
public:
  /// The latest buffers of each in-neighbor, initially this node's own, and
  /// whether they arrived in the last operation. The group adds `buffers_field`
  /// to messages unless the role has, and removes it on arrival.
  struct received_buffers {
    std::vector<at::Tensor> last;
    std::vector<bool> fresh;
  };

  /// Writes an average to `next`, which may alias `own`.
  using buffer_mixer = std::function<void(
    const at::Tensor& own, const received_buffers&, const at::Tensor& next)>;

  explicit neighbor_group(role_base& owner, neighbor_options options = {});

  neighbor_group(const neighbor_group&) = delete;
  neighbor_group& operator=(const neighbor_group&) = delete;

  // -- operations -------------------------------------------------------------

  /// Mixes with the newest vector that each neighbor has sent since the last
  /// operation; see `average_received`.
  using collective::average;

  using collective::all_gather;

  /// Sends `own`, and continues with the neighbors' messages, by ascending
  /// sender and step. After timeouts, and outside `sync` mode, there may be no
  /// message or several from one neighbor. An empty message only tells the
  /// receiver not to wait, and is not delivered.
  template <class M>
  void exchange(const M& own, then_gathered<M> then) {
    exchange(to_fields(own), owner_.resolve(std::move(then)));
  }

  /// Like `exchange`, with a different message for each neighbor.
  /// @throws error if the group compresses one message for all neighbors
  template <message_source F>
  void exchange_each(F own, then_gathered<message_from<F>> then) {
    exchange_each(message_per_neighbor(std::ref(own)),
                  owner_.resolve(std::move(then)));
  }

  /// `send` and `collect` are the two halves of `exchange_each`, so that a
  /// gradient can be computed while the messages travel. No step may be counted
  /// between them. If the group compresses one message for all neighbors, `own`
  /// must return the same message for each.
  /// @param schedule_step the step after which the exchange is due, or -1 for
  ///   an exchange before the first step. With -1, `send` reaches all
  ///   neighbors, and `collect` waits unless all nodes have the same initial
  ///   weights.
  template <message_source F>
  void send(int64_t schedule_step, F own) {
    send(schedule_step, message_per_neighbor(std::ref(own)));
  }

  template <class M>
  void collect(int64_t schedule_step, then_gathered<M> then) {
    collect(schedule_step, owner_.resolve(std::move(then)));
  }

  // -- members ----------------------------------------------------------------

  /// Returns the index of `id` among the in-neighbors, or the number of
  /// in-neighbors if it is none of them.
  size_t index_of(node_id id) const;

  /// Whether the neighbor is lost, silent or stalled.
  bool is_excluded(size_t index) const { return edges_[index].is_excluded; }

  /// Whether an update may use the neighbor's last message.
  bool is_active(size_t index) const {
    return !is_excluded(index) && (!codec_ || codec_->is_valid(index));
  }

  /// Replaces the model's averaged buffers by the result of
  /// `mix`. Does nothing unless buffers are averaged.
  void mix_buffers(const buffer_mixer& mix);

  /// Whether the node has a compressor and neighbors, but has compressed
  /// nothing. A Python protocol then warns at the end of the run.
  bool is_codec_unused() const noexcept {
    return codec_ && !only_tag_ && !node_.out_neighbors().empty();
  }

  /// Null without a compressor.
  replica_codec* codec() noexcept { return codec_ ? &*codec_ : nullptr; }

  // -- implementation of role_part --------------------------------------------

  void start() override;
  int64_t steps_between_starts() const override;
  void enter_view(const edge_changes& changes) override;
  void observe(const gradient_ready& batch) override;
  void end_run() override;
  void add_overdue_nodes(std::vector<node_id>& nodes) const override;
  void add_metrics(std::vector<metric_value>& metrics) override;

protected:
  // Overloads that take a handler's name; see dynamic_groups.hpp.
  void average(at::Tensor own, continuation then) override;
  void all_gather(named_values own, continuation then) override;
  void exchange(const named_values& own, continuation then);
  void exchange_each(const values_for_neighbor& own, continuation then);
  void send(int64_t schedule_step, const values_for_neighbor& own);
  void collect(int64_t schedule_step, continuation then);

private:
  enum class operation : uint8_t { none, exchange, average, all_gather };

  /// What this node knows about one in-neighbor.
  struct edge {
    /// The sender's step in the newest message delivered.
    int64_t newest = -1;
    bool is_excluded = false;
    silence_detector silence{};
    /// For each tag, the newest message that arrived during another operation.
    std::vector<protocol_message> postponed{};
    /// `async` mode: whether the next `collect` waits for its answer, and the
    /// exchanges that it has initiated since the last one.
    bool owes_answer = false;
    std::vector<protocol_message> requests{};
    stall_detector stall{};
  };

  void begin_collective(operation use, named_values own, continuation then);
  void begin(collective_id::type use, const values_for_neighbor& own,
             continuation then);
  void require_only_tag(int64_t tag, std::string_view reason);
  int64_t current_schedule_step() const;
  bool is_due(int64_t schedule_step, node_id from) const;
  named_values encode(node_id to, named_values values);
  void initiate(int64_t schedule_step, const values_for_neighbor& own);
  void answer(const event& request);
  void complete(const event& collected);
  void add_requests(std::vector<message>& arrivals);
  void select_by_tag(std::vector<message>& arrivals);
  bool admit(message& received);
  void unpack(size_t index, message& received);
  void warn_if_never_heard(size_t index);
  void detect_silence(size_t index);
  at::Tensor mean_of(const at::Tensor& own,
                     const std::vector<message>& received) const;
  bool needs_buffer_correction() const;
  at::Tensor corrected_buffers(const buffer_mixer& mix) const;
  void visit_state(state_visitor& visitor);

  node_context& node_;
  neighbor_options options_;
  /// The handlers for completed waits and for `async` requests.
  std::string collected_handler_;
  std::string request_handler_;
  std::optional<replica_codec> codec_;
  std::vector<edge> edges_;
  received_buffers buffers_;
  /// With `corrects_buffers`, the buffers before the latest gradient.
  at::Tensor sent_buffers_;
  /// The step of the last `send`.
  int64_t sent_step_ = -1;
  /// The pending operation.
  operation operation_ = operation::none;
  /// The `collective_id::tag` of the pending operation; 0 in `async` mode, and
  /// for `send` and `collect`.
  int64_t tag_ = 0;
  /// The tag of the one operation that the codec or `async` mode serves.
  std::optional<int64_t> only_tag_;
  int64_t schedule_step_ = 0;
  named_values own_;
  continuation then_;
};

} // namespace caps
