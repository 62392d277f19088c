// Tracks a node's current and pending membership views for `node_membership`. A
// view is a numbered list of the live nodes.
//
// An edge is reset if its protocol state must start afresh, for example because
// the neighbor has rejoined. `since_` has the view in which each incoming edge
// was created or reset. `bound_` is the step at which the node has promised to
// wait for the view `promised_`.

#include "actors/node/membership/view_tracker.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Returns the index in `before` of each neighbor in `current`, or nothing if
/// its edge is new or `view` resets it. Both lists are by ascending id.
edge_changes::positions positions_of(const std::vector<node_id>& current,
                                     const std::vector<node_id>& before,
                                     const node_view& view) {
  edge_changes::positions result;
  for (auto id : current) {
    auto i = std::ranges::lower_bound(before, id);
    auto is_reset
      = view.begins || std::ranges::binary_search(view.reset_peers, id);
    result.push_back(
      i == before.end() || *i != id || is_reset
        ? std::nullopt
        : std::optional{static_cast<size_t>(i - before.begin())});
  }
  return result;
}

std::vector<node_id> ids_of(const std::vector<neighbor>& neighbors) {
  std::vector<node_id> result(neighbors.size());
  std::ranges::transform(neighbors, result.begin(), &neighbor::id);
  return result;
}

} // namespace

view_tracker::verdict view_tracker::classify(const message_stamp& stamp,
                                             const node_config& config,
                                             bool is_joining) const {
  auto sent_in = view_number(stamp);
  // A joining node keeps only messages from the view that admits it, or later.
  if (is_joining) {
    auto first = joining_view();
    return first != nullptr && sent_in >= first->number ? verdict::defer
                                                        : verdict::drop;
  }
  if (sent_in > number_)
    return verdict::defer;
  // A message from an earlier view is still valid if its edge has been neither
  // removed nor reset since.
  if (!has_neighbor(config.in_neighbors, stamp.source)
      && !std::ranges::binary_search(config.out_neighbors, stamp.source))
    return verdict::drop;
  auto since = since_.find(stamp.source);
  return since != since_.end() && sent_in < since->second ? verdict::drop
                                                          : verdict::deliver;
}

void view_tracker::add(node_view view) {
  latest_ = std::max(latest_, view.number);
  if (view.number >= promised_)
    bound_.reset();
  next_.push_back(std::move(view));
}

std::optional<node_view> view_tracker::take_next(int64_t step) {
  if (next_.empty() || next_.front().from_step > step)
    return std::nullopt;
  auto result = std::move(next_.front());
  next_.pop_front();
  return result;
}

const node_view* view_tracker::joining_view() const {
  return !next_.empty() && next_.front().begins ? &next_.front() : nullptr;
}

std::set<node_id> view_tracker::lost() const {
  std::set<node_id> result;
  for (const auto& [number, gone] : lost_)
    result.insert(gone.begin(), gone.end());
  return result;
}

edge_changes view_tracker::enter(const node_view& view, node_config& config) {
  auto in_before = ids_of(config.in_neighbors);
  auto out_before = std::exchange(config.out_neighbors, view.out);
  config.in_neighbors.clear();
  for (const auto& peer : view.in)
    config.in_neighbors.push_back({peer.id, peer.weight});
  config.self_weight = view.self_weight;
  number_ = view.number;
  lost_.erase(lost_.begin(), lost_.upper_bound(number_));
  edge_changes result{
    positions_of(ids_of(config.in_neighbors), in_before, view),
    positions_of(config.out_neighbors, out_before, view)};
  for (size_t i = 0; i < result.in.size(); ++i)
    if (!result.in[i])
      since_[config.in_neighbors[i].id] = number_;
  return result;
}

void view_tracker::clear() {
  next_.clear();
  bound_.reset();
  lost_.clear();
}

void view_tracker::visit_state(state_visitor& visitor,
                               caf::actor_system& system, node_config& config) {
  visit_value(visitor, "number", number_);
  visit_value(visitor, "latest", latest_);
  visit_value(visitor, "promised", promised_);
  visit_serialized(system, visitor, "lost", lost_);
  visit_serialized(system, visitor, "since", since_);
  visit_list(visitor, "in", config.in_neighbors, {},
             [&](const std::string& name, neighbor& peer) {
               visit_value(visitor, name + ".id", peer.id);
               visit_value(visitor, name + ".weight", peer.weight);
             });
  visit_serialized(system, visitor, "out", config.out_neighbors);
  visit_value(visitor, "self_weight", config.self_weight);
}

} // namespace caps
