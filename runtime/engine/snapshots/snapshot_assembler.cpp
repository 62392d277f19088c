// Splits and joins the run snapshots of a multi-process run. Each process saves
// a share of a snapshot, and the head joins the shares that have the same
// number. To resume, it splits a snapshot again.
//
// A share's `views` hold each node's membership view number, and `observed` the
// metrics since the previous snapshot. The head's process index follows those
// of the node processes.

#include "runtime/engine/snapshots/snapshot_assembler.hpp"

#include "models/io/safetensors.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"
#include "runtime/engine/snapshots/snapshot_storage.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace caps {

namespace {

/// Negates the event numbers in a serialized state, to tell them from those of
/// the resumed process's new recording.
shared_bytes with_negated_causes(const shared_bytes& bytes) {
  if (bytes == absent_node_state)
    return bytes;
  auto file
    = from_safetensors(bytes, "the run snapshot", allocate_snapshot_bytes);
  for (auto& tensor : file.tensors)
    if (tensor.name == "pending.cause"
        || (tensor.name.starts_with("due.") && tensor.name.ends_with(".cause")))
      tensor.value = tensor.value.neg();
  return to_snapshot_bytes(file);
}

bool is_reachable_in(const run_snapshot& head, node_id id) {
  return head.views.empty()
         || head.views[static_cast<size_t>(id)] != unreachable_view;
}

} // namespace

std::string serialize_share(const run_snapshot& share) {
  return to_safetensors(to_tensor_file(share));
}

run_snapshot deserialize_share(const std::string& bytes) {
  constexpr auto origin = "a process's share of a run snapshot";
  return to_run_snapshot(
    from_safetensors(bytes, origin, allocate_snapshot_bytes), origin);
}

run_snapshot share_to_resume(const run_snapshot& whole,
                             const std::vector<node_id>& nodes) {
  run_snapshot result;
  result.position = whole.position;
  result.run = with_negated_causes(whole.run);
  result.nodes.resize(whole.nodes.size());
  for (auto id : nodes)
    result.nodes[static_cast<size_t>(id)]
      = with_negated_causes(whole.nodes[static_cast<size_t>(id)]);
  return result;
}

snapshot_assembler::snapshot_assembler(
  std::vector<std::vector<node_id>> nodes_by_process,
  std::function<void(run_snapshot)> on_complete)
  : nodes_by_process_(std::move(nodes_by_process)),
    on_complete_(std::move(on_complete)) {
  for (const auto& nodes : nodes_by_process_)
    node_count_ += nodes.size();
}

void snapshot_assembler::add(size_t process, run_snapshot share) {
  std::lock_guard lock{mutex_};
  auto number = share.number;
  auto end = [&] { last_ended_ = std::max(last_ended_.load(), number); };
  if (share.is_abandoned()) {
    pending_.erase(number);
    return end();
  }
  auto is_head = process == nodes_by_process_.size();
  if (is_head) {
    // Keep the head's results even if this snapshot never completes, because no
    // later share repeats them.
    for (auto& bytes : std::exchange(share.observed, {}))
      observed_.emplace(number, std::move(bytes));
    // Only the head's last two snapshots may still complete.
    auto previous = std::exchange(head_number_, number);
    std::erase_if(pending_, [&](const auto& entry) {
      return entry.first < number && entry.first != previous;
    });
  }
  // Ignore a share that is outdated or does not match this run.
  if (number <= completed_ || share.nodes.size() != node_count_
      || (!is_head && share.views.size() != node_count_))
    return;
  auto& shares = pending_[number];
  shares[process] = std::move(share);
  if (is_complete(shares)) {
    completed_ = number;
    if (is_consistent(shares))
      on_complete_(assemble(std::move(shares)));
    end();
    // Keep only the snapshot for which the head has sent its latest share. The
    // head has skipped the others that began in the meantime.
    std::erase_if(pending_, [&](const auto& entry) {
      return entry.first == number || entry.first != head_number_;
    });
  } else if (pending_.size() > pending_max) {
    pending_.erase(std::prev(pending_.end()));
  }
}

bool snapshot_assembler::is_complete(const share_map& shares) const {
  auto head = shares.find(nodes_by_process_.size());
  if (head == shares.end())
    return false;
  for (size_t process = 0; process < nodes_by_process_.size(); ++process)
    for (auto id : nodes_by_process_[process])
      if (is_reachable_in(head->second, id) && !shares.contains(process))
        return false;
  return true;
}

/// Whether each reachable node has saved its state in the membership view that
/// the head expects.
bool snapshot_assembler::is_consistent(const share_map& shares) const {
  const auto& head = shares.at(nodes_by_process_.size());
  for (size_t process = 0; process < nodes_by_process_.size(); ++process)
    for (auto id : nodes_by_process_[process])
      if (auto i = static_cast<size_t>(id);
          !head.views.empty() && is_reachable_in(head, id)
          && shares.at(process).views[i] != head.views[i])
        return false;
  return true;
}

run_snapshot snapshot_assembler::assemble(share_map shares) {
  // Start from the head's share. A node whose process was down stays absent.
  auto result = std::move(shares.at(nodes_by_process_.size()));
  result.nodes.assign(node_count_, std::string{absent_node_state});
  for (size_t process = 0; process < nodes_by_process_.size(); ++process) {
    auto is_up = false;
    for (auto id : nodes_by_process_[process]) {
      if (!is_reachable_in(result, id))
        continue;
      is_up = true;
      auto i = static_cast<size_t>(id);
      result.nodes[i] = std::move(shares.at(process).nodes[i]);
    }
    if (!is_up)
      continue;
    auto& share = shares.at(process);
    result.processes.push_back(
      {process, share.position, share.elapsed, std::move(share.run)});
  }
  result.views.clear();
  // Include the results that came with earlier snapshots that never completed.
  while (!observed_.empty() && observed_.begin()->first <= result.number)
    result.observed.push_back(
      std::move(observed_.extract(observed_.begin()).mapped()));
  return result;
}

} // namespace caps
