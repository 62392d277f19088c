// A sparse index with which the debugger looks up each node's step count and
// last event at any position (event number) in a recording. It stores that
// progress every `spacing_` events, as far as needed, and scans from there.

#include "runtime/recording/debugger/node_index.hpp"

#include "runtime/recording/format/query.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Small enough to scan in tens of milliseconds.
constexpr int64_t spacing_min = 16384;

/// To bound memory use, the spacing grows by `spacing_min` per this many nodes.
constexpr int64_t nodes_per_spacing = 64;

} // namespace

node_index::node_index(recording_file& file) : file_(file) {
  auto nodes = static_cast<int64_t>(file.nodes().size());
  spacing_ = spacing_min * (nodes / nodes_per_spacing + 1);
  for (size_t i = 0; i < file.nodes().size(); ++i)
    index_of_[file.nodes()[i].id] = i;
  entries_.emplace_back(file.nodes().size(),
                        node_progress{file.first() - 1, 0});
}

template <class F>
void node_index::walk(state& nodes, int64_t from, int64_t to, F f) {
  query rows{file_, "SELECT sequence, destination, node_step FROM event WHERE "
                    "sequence > ? AND sequence <= ? ORDER BY sequence"};
  rows.bind(from).bind(to);
  while (rows.next()) {
    auto found = index_of_.find(rows.integer(1).value_or(-1));
    if (found == index_of_.end())
      continue;
    auto& node = nodes[found->second];
    auto before = node.step;
    node = {rows.number(0), rows.number(2)};
    if (!f(node.sequence, node.step > before))
      return;
  }
}

size_t node_index::block_of(int64_t position) const {
  auto events = std::clamp(position, file_.first() - 1, file_.last())
                - (file_.first() - 1);
  return static_cast<size_t>(events / spacing_);
}

void node_index::read_up_to(int64_t position) {
  auto needed = block_of(position);
  while (entries_.size() <= needed) {
    auto nodes = entries_.back();
    auto from = file_.first() - 1
                + static_cast<int64_t>(entries_.size() - 1) * spacing_;
    walk(nodes, from, from + spacing_, [](auto...) { return true; });
    entries_.push_back(std::move(nodes));
  }
}

std::vector<node_progress> node_index::at(int64_t position) {
  read_up_to(position);
  auto block = block_of(position);
  auto nodes = entries_[block];
  walk(nodes, file_.first() - 1 + static_cast<int64_t>(block) * spacing_,
       position, [](auto...) { return true; });
  return nodes;
}

void node_index::steps_between(
  int64_t from, int64_t to,
  const std::function<bool(int64_t sequence)>& report) {
  auto nodes = at(from);
  walk(nodes, from, to, [&](int64_t sequence, bool completes_step) {
    return !completes_step || report(sequence);
  });
}

std::optional<int64_t> node_index::first_where(
  const std::function<bool(const std::vector<node_progress>&)>& reached) {
  read_up_to(file_.last());
  // Find the block by binary search over the entries, then scan its events.
  auto next = std::ranges::partition_point(
    entries_, [&](const state& nodes) { return !reached(nodes); });
  if (next == entries_.begin())
    return file_.first() - 1;
  auto block = next - entries_.begin() - 1;
  auto nodes = entries_[static_cast<size_t>(block)];
  auto from = file_.first() - 1 + block * spacing_;
  std::optional<int64_t> result;
  walk(nodes, from, from + spacing_, [&](int64_t sequence, auto...) {
    if (reached(nodes))
      result = sequence;
    return !result;
  });
  return result;
}

} // namespace caps
