#pragma once

#include "actors/node/node_context.hpp"
#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "models/rules/aggregation.hpp"

#include <ATen/core/Tensor.h>

#include <iterator>
#include <ranges>
#include <span>
#include <string_view>
#include <vector>

// The interface through which a decentralized `peer_algorithm` accesses its
// node's parameters, its state and the neighbors' latest messages.

namespace caps {

class flow_repair;

/// A neighbor, as a `peer_algorithm` sees it.
struct peer_neighbor {
  node_id id = no_node;
  /// Mixing weight W_ij; 0 for a node that only receives from this one.
  double weight = 0;
  /// The state declared with `per_neighbor`.
  state_table& state;
  /// The neighbor's latest message. Until the first arrives, it is the message
  /// that this node would have sent when the edge was created. It is empty
  /// if this node would have skipped that send.
  named_values message{};
  /// Whether `message` arrived since the last update.
  bool fresh = false;
  /// False while the neighbor is excluded, for example after timeouts.
  bool active = true;
};

/// Returns the position in `all` of active neighbor number `index`.
/// @throws error if there are too few
size_t find_active_neighbor(std::span<const peer_neighbor> all, size_t index);

/// A view of the active neighbors among a node's in-neighbors. `size` and
/// indexing take time in proportion to the degree.
template <class Neighbor>
class neighbor_list
  : public std::ranges::view_interface<neighbor_list<Neighbor>> {
public:
  class iterator {
  public:
    using value_type = peer_neighbor;
    using difference_type = std::ptrdiff_t;

    iterator() = default;

    explicit iterator(std::span<Neighbor> rest) : rest_(rest) {
      while (!rest_.empty() && !rest_.front().active)
        rest_ = rest_.subspan(1);
    }

    Neighbor& operator*() const { return rest_.front(); }
    Neighbor* operator->() const { return rest_.data(); }
    iterator& operator++() { return *this = iterator{rest_.subspan(1)}; }

    iterator operator++(int) {
      auto before = *this;
      ++*this;
      return before;
    }

    bool operator==(const iterator& other) const {
      return rest_.size() == other.rest_.size();
    }

  private:
    std::span<Neighbor> rest_;
  };

  explicit neighbor_list(std::span<Neighbor> all) : all_(all) {}

  iterator begin() const { return iterator{all_}; }
  iterator end() const { return {}; }

  size_t size() const {
    return static_cast<size_t>(std::distance(begin(), end()));
  }

  /// @throws error unless `index < size()`
  Neighbor& operator[](size_t index) const {
    return all_[find_active_neighbor(all_, index)];
  }

private:
  std::span<Neighbor> all_;
};

/// A node, as a `peer_algorithm` sees it. Vectors of shape [P] hold all
/// parameters of the model.
class peer_node {
public:
  node_id id() const noexcept { return context_.id(); }

  /// Number of nodes in the run.
  node_id nodes() const noexcept { return context_.nodes(); }

  /// Local updates completed so far.
  int64_t step() const noexcept { return context_.step(); }

  /// The learning rate of this step, after the schedule.
  double learning_rate() const { return context_.optimizer().learning_rate(); }

  /// The parameters, [P]. Messages may share them, so replace them with
  /// `set_weights` instead of modifying them in place.
  const at::Tensor& weights() const {
    return context_.parameters().weights().read();
  }

  /// The mini-batch gradient of this step, [P].
  const at::Tensor& gradient() const {
    return context_.parameters().gradient().read();
  }

  /// Replaces the parameters, without copying.
  /// @throws error if the dtype or shape changes
  void set_weights(const at::Tensor& value);

  /// Applies the scenario's optimizer to the parameters, with `direction`, [P],
  /// in place of the gradient. For plain SGD: w = w - learning_rate direction.
  /// The default is `gradient`, which a Python task then need not copy from its
  /// GPU.
  void optimizer_step(const at::Tensor& direction = {});

  /// The state declared per node.
  state_table& state() noexcept { return state_; }
  const state_table& state() const noexcept { return state_; }

  /// The active in-neighbors by ascending id, including those that have sent
  /// nothing yet.
  auto neighbors() { return neighbor_list<peer_neighbor>{neighbors_}; }
  auto neighbors() const {
    return neighbor_list<const peer_neighbor>{neighbors_};
  }

  /// The in-neighbors by ascending id, including the inactive ones.
  std::span<peer_neighbor> all_neighbors() noexcept { return neighbors_; }
  std::span<const peer_neighbor> all_neighbors() const noexcept {
    return neighbors_;
  }

  /// W_ii plus the weights of the inactive neighbors, so that the weights of
  /// the node and of `neighbors` sum to 1.
  double self_weight() const;

  /// One field of the messages of `neighbors`, in their order.
  /// @throws error if one of the messages is empty
  std::vector<at::Tensor> received(std::string_view field) const;

  /// Returns `self_weight` own + sum_j W_ij message_j[field] over `neighbors`.
  /// The weight of a neighbor whose message is empty goes to `own`.
  /// A schedule that averages in groups supplies its own weights.
  /// @throws error unless `own` has the dtype and shape of the field
  at::Tensor average(const at::Tensor& own, std::string_view field);

  /// Replaces the parameters by their `average` with the field "weights".
  void average_weights();

  /// Replaces a state by its `average` with the field of the same name.
  void average_state(std::string_view name);

  // -- advanced ---------------------------------------------------------------

  /// Records that this update adds `factor` (message_j[field] - own) to the
  /// state named by `peer_traits::zero_sum`, which must sum to zero over all
  /// nodes. The runtime can then restore that sum after a lost message.
  void record_flow(const peer_neighbor& from, std::string_view field,
                   const at::Tensor& own, double factor);

  /// The scenario's optimizer, for rules that need more than `optimizer_step`.
  caps::optimizer& optimizer();

  /// The copy-on-write storage of the parameters, for fused update kernels.
  flat_buffer& weights_buffer() { return context_.parameters().weights(); }

  /// The parameter layout, random streams, exchange schedule and more.
  node_context& context() noexcept { return context_; }
  const node_context& context() const noexcept { return context_; }

private:
  friend class peer_role;

  peer_node(node_context& context, std::span<const state_field> fields,
            const aggregation_rule& rule)
    : context_(context), rule_(rule), state_(fields, /*per_neighbor=*/false) {}

  /// Writes the average to `next`, which may be `own`.
  /// @param values one tensor like `own` per in-neighbor
  /// @param fresh whether each arrived since the last update
  void mix(const aggregation_rule& rule, const at::Tensor& own,
           const std::vector<at::Tensor>& values,
           const std::vector<bool>& fresh, const at::Tensor& next) const;

  void average_into(const at::Tensor& own, std::string_view field,
                    const at::Tensor& next);

  node_context& context_;
  const aggregation_rule& rule_;
  state_table state_;
  std::vector<peer_neighbor> neighbors_;
  /// Null without the trait `zero_sum`.
  flow_repair* flows_ = nullptr;
  /// The step of the exchange schedule that the current update uses.
  int64_t schedule_step_ = 0;
  /// Whether the current event has called `optimizer_step`.
  bool has_stepped_ = false;
  bool used_optimizer_ = false;
  bool used_average_ = false;
};

} // namespace caps
