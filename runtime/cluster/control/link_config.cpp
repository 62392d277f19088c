// Derives from the plan the settings on which a run's processes must agree: the
// size limits and timeouts of their connections, the identity (versions and
// digests) that they compare before training, and the message types. The head's
// process index follows those of the node processes.

#include "runtime/cluster/control/link_config.hpp"

#include "actors/network/transfer_progress.hpp"
#include "messages/actors.hpp"
#include "messages/base/checksums.hpp"
#include "messages/base/files.hpp"
#include "messages/base/options.hpp"
#include "messages/message_limits.hpp"
#include "models/data/preprocessing.hpp"
#include "runtime/cluster/control/remote_network.hpp"
#include "runtime/cluster/transport/route_messages.hpp"
#include "runtime/engine/execution/real_process.hpp"
#include "runtime/os/version.hpp"

#include <fmt/format.h>

#include "actors/node/messaging/flow_control.hpp"
#include "runtime/bridge/transport/forked_executor.hpp"
#include <algorithm>
#include <array>
#include <filesystem>
#include <span>

namespace caps {

namespace {

size_t vector_bytes_of(const run_plan& plan) {
  const auto& layout = plan.model->layout();
  return vector_bytes_max(layout.numel(), layout.buffer_numel());
}

/// Counts the edges between process `own` and each other process, taking the
/// larger of the two directions. Every node has an edge to the head.
std::vector<size_t> edges_of(const run_plan& plan, const placement& placement,
                             size_t own) {
  auto head = placement.processes();
  std::vector<size_t> outgoing(head + 1);
  std::vector<size_t> incoming(head + 1);
  for (const auto& planned : plan.nodes) {
    auto from = placement.process_of(planned.id);
    for (auto to : planned.out_neighbors) {
      auto target = placement.process_of(to);
      if (from == own)
        ++outgoing[target];
      if (target == own)
        ++incoming[from];
    }
    if (from == own)
      ++outgoing[head];
    if (own == head)
      ++incoming[from];
  }
  std::ranges::transform(outgoing, incoming, outgoing.begin(),
                         [](size_t x, size_t y) { return std::max(x, y); });
  return outgoing;
}

/// Returns the limits of a link that carries `edges` edges; identical at both
/// ends.
wire_limits limits_for(size_t vector_bytes, size_t edges, bool is_to_head) {
  // A slot is a shared-memory buffer for one payload. An edge can have one
  // message being written, one in flight, one waiting for its step and one
  // retained, each with up to two payloads.
  constexpr size_t slots_per_edge = 8;
  constexpr size_t slots_min = 8;
  constexpr size_t slot_bytes_max = size_t{1} << 30;
  constexpr size_t waiting_bytes_min = size_t{64} << 20;
  wire_limits result;
  result.vector_bytes = vector_bytes;
  result.message_bytes = message_payload_bytes_max(vector_bytes);
  result.slots.bytes = vector_bytes;
  auto most = std::max(slots_min, slot_bytes_max / result.slots.stride());
  result.slots.count = static_cast<uint32_t>(
    std::clamp(slots_per_edge * edges, slots_min, most));
  // A node is at most two reports ahead of the head. Between nodes, the queue
  // has room for full edges, so that a sender waits by `flow_control`, which
  // leaves it responsive.
  auto edge_bytes
    = is_to_head ? 2 * vector_bytes
                 : 2 * size_t{flow_control::window_segments}
                     * std::max(vector_bytes, flow_control::segment_bytes_min);
  result.waiting_bytes
    = std::max(waiting_bytes_min, std::max<size_t>(2, edges) * edge_bytes);
  return result;
}

/// Returns a digest by which the processes check that they have the same data.
/// It covers every sample of both splits, and their preprocessing. Hosts with
/// private data, which each node reads from its own files, have only its sizes
/// and preprocessing in common, so it then covers only those.
uint64_t digest_of(const dataset_pair& data) {
  auto shares_test = data.test && !data.train->is_private();
  std::array splits{data.train->digest(),
                    shares_test ? data.test->digest() : 0};
  return hash_ranges(splits, data.clients.train,
                     data.transform ? data.transform->json("data") : "");
}

/// The name of a plugin and a digest of its file.
std::string text_of_plugin(const std::filesystem::path& file) {
  auto content = text_of_file(file);
  return fmt::format("{} {:016x}", file.filename().string(),
                     checksum(std::as_bytes(std::span{content})));
}

} // namespace

std::vector<wire_limits> limits_of(const run_plan& plan,
                                   const placement& placement, size_t process) {
  auto head = placement.processes();
  std::vector<wire_limits> result;
  for (auto edges : edges_of(plan, placement, process)) {
    auto is_to_head = process == head || result.size() == head;
    result.push_back(limits_for(vector_bytes_of(plan), edges, is_to_head));
    result.back().nodes = plan.training.nodes;
    // The head's timeouts do not follow `communication.timeout`.
    if (!is_to_head)
      result.back().progress_interval
        = plan.training.communication.progress_interval();
  }
  return result;
}

size_t snapshot_share_bytes_max(const run_plan& plan) {
  // Optimizer and protocol state and queued messages, per node and per edge.
  constexpr size_t vectors_max = 16;
  size_t holders = 0;
  for (const auto& planned : plan.nodes)
    holders += 1 + planned.out_neighbors.size();
  return std::max(static_cast<size_t>(plan.scenario.recording_budget),
                  vectors_max * holders * vector_bytes_of(plan));
}

run_identity identity_of(const run_plan& plan) {
  run_identity result;
  result.version = fmt::format("{}, wire {}", version_text(), wire_version);
  result.pytorch = executor_pytorch_version();
  result.layout = plan.model->layout().digest();
  // The digest is 0 only if the data is in per-node files and [privacy] is also
  // enabled. It could then let the head confirm a guess of that data.
  result.data = !plan.training.disclosures.allows(disclosure::data_digests)
                    && plan.data.train->is_private()
                  ? 0
                  : digest_of(plan.data);
  for (const auto& file : plan.scenario.plugins)
    result.plugins.push_back(text_of_plugin(file));
  return result;
}

void configure_process(caf::actor_system_config& config, size_t threads,
                       const run_plan& plan) {
  configure_actors(config, threads, plan);
  config.add_message_type<peer_started>("caps::peer_started");
  config.add_message_type<peer_evicted>("caps::peer_evicted");
  config.add_message_type<relayed_bytes>("caps::relayed_bytes");
  config.add_message_type<route_report>("caps::route_report");
  config.add_message_type<remote_transfer>("caps::remote_transfer");
  config.add_message_type<transfer_due>("caps::transfer_due");
  config.add_message_type<transfer_progress>("caps::transfer_progress");
}

} // namespace caps
