#include "actors/protocols/base/replica_sync.hpp"

#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

namespace caps {

replica_sync::replica_sync(node_context& node)
  : node_(node), sources_(node.in_neighbors().size()),
    request_due_(node.out_neighbors().size()) {}

void replica_sync::begin(int64_t first_step, bool joins_late) {
  std::ranges::fill(sources_, joins_late ? without_replica()
                                         : source{.expected = first_step});
  full_copy_due_.assign(request_due_.size(), joins_late);
}

void replica_sync::edges_changed(const edge_changes& x) {
  edge_changes::remap_or(sources_, x.in, without_replica());
  edge_changes::remap_or(full_copy_due_, x.out, true);
  edge_changes::remap_or(request_due_, x.out, false);
}

replica_sync::content replica_sync::next_message(size_t index) {
  auto result = request_due_[index]     ? content::request
                : full_copy_due_[index] ? content::full_copy
                                        : content::delta;
  request_due_[index] = false;
  full_copy_due_[index] = result == content::request;
  return result;
}

bool replica_sync::receive(size_t index, const parameters& x) {
  return receive(index, x.stamp.step,
                 x.weights.empty() ? content::request : content::full_copy);
}

bool replica_sync::receive(size_t index, int64_t step, content kind) {
  auto& x = sources_[index];
  if (kind == content::request)
    if (auto back = reverse_edge(index))
      full_copy_due_[*back] = true;
  if (step < x.base)
    return false;
  if (x.expected >= 0)
    for (auto k = std::max(x.expected, step - reorder_window); k < step; ++k)
      x.missing.push_back(k);
  auto newest = std::max(step, x.expected - 1);
  x.expected = newest + 1;
  switch (kind) {
    case content::delta:
      std::erase(x.missing, step);
      break;
    case content::request:
      x.missing.push_back(step);
      break;
    case content::full_copy:
      x.base = step;
      x.valid = true;
      x.missing.clear();
      if (step < newest) // It overwrites the deltas that overtook it.
        x.missing.push_back(newest);
      break;
  }
  if (!x.missing.empty()
      && std::ranges::min(x.missing) <= newest - reorder_window)
    recover(index);
  return kind != content::request;
}

std::optional<size_t> replica_sync::reverse_edge(size_t index) const {
  const auto& targets = node_.out_neighbors();
  auto found = std::ranges::find(targets, node_.in_neighbors()[index].id);
  if (found == targets.end())
    return std::nullopt;
  return static_cast<size_t>(found - targets.begin());
}

void replica_sync::recover(size_t index) {
  auto& x = sources_[index];
  // Only a full copy closes this gap, so a lost request is repeated.
  x.missing.assign(1, x.expected - 1);
  if (auto back = reverse_edge(index)) {
    x.valid = false;
    request_due_[*back] = true;
  } else if (!std::exchange(x.loss_reported, true)) {
    node_.degrade(fmt::format(
      "node {} lost a compressed update from node {} and cannot request a full "
      "copy over a one-way edge; use an undirected topology or no compressor",
      node_.id(), node_.in_neighbors()[index].id));
  }
}

void replica_sync::visit_state(state_visitor& visitor) {
  visit_value(visitor, "sends_whole", full_copy_due_);
  visit_added(visitor, "replicas", [&] {
    visit_value(visitor, "request_due", request_due_);
    for (size_t i = 0; i < sources_.size(); ++i) {
      auto& x = sources_[i];
      visitor.enter(std::to_string(i));
      visit_value(visitor, "expected", x.expected);
      visit_value(visitor, "base", x.base);
      visitor.integers("missing", x.missing);
      visit_value(visitor, "valid", x.valid);
      visit_value(visitor, "loss_reported", x.loss_reported);
      visitor.leave();
    }
  });
}

} // namespace caps
