// The options for how `ring_group::average` combines the vectors of the nodes,
// with their checks and their estimates of traffic and memory. A site is a set
// of hosts behind one shared link. A fragment is a range of the parameters that
// is averaged by itself.

#include "actors/protocols/groups/ring/ring_options.hpp"

#include "actors/protocols/core/fragment_optimizer.hpp"
#include "models/compression/error_feedback.hpp"
#include "models/compression/powersgd.hpp"
#include "models/compression/stream_size.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <numeric>
#include <vector>

namespace caps {

namespace {

const std::vector<std::string_view> allreduce_dtypes{"full", "bfloat16",
                                                     "float16", "int8"};

/// Returns the sizes of a node's rings when all nodes are present.
allreduce_route planned_route(const node_setting& node) {
  if (node.communication == nullptr || node.communication->ring.sites.empty())
    return {.across_sites = {.size = node.nodes}};
  const auto& layout = node.communication->ring;
  std::vector<node_id> all(static_cast<size_t>(node.nodes));
  std::iota(all.begin(), all.end(), 0);
  return layout.routes(layout.sorted(all))
    .at(static_cast<size_t>(layout.position_of(node.id)));
}

} // namespace

void allreduce_options::describe_edges(option_visitor& visitor,
                                       bool offers_neighbors) {
  std::vector<std::string_view> names{"ring", "butterfly"};
  if (offers_neighbors)
    names.insert(names.begin(), "neighbors");
  visitor.choice(
    "collective", collective, names,
    fmt::format("how the nodes combine their vectors: {}by passing them around "
                "a ring of all nodes (ring), or by direct messages between all "
                "nodes, as in hivemind (butterfly)",
                offers_neighbors
                  ? "with their neighbors in [topology] (neighbors), "
                  : ""));
  visitor.choice("ring_order", order, {"id", "latency"},
                 "order of the nodes in the ring: by node id (id), or with the "
                 "nodes of each host and site next to each other, along a "
                 "short tour of network.matrix (latency)");
  if (collective != "ring")
    visitor.mark_conflicting("ring_order", "it needs collective = \"ring\"");
}

void allreduce_options::describe(option_visitor& visitor,
                                 bool offers_neighbors) {
  describe_edges(visitor, offers_neighbors);
  visitor.choice("allreduce", algorithm, {"flat", "hierarchical"},
                 "route of the all-reduce: flat is one ring of all nodes; "
                 "hierarchical sums within each [[site]], all-reduces across "
                 "the sites, and distributes the result within each site");
  visitor.choice("allreduce_dtype", dtype, allreduce_dtypes,
                 "number format to which the all-reduce rounds the partial "
                 "sums that it sends, to save traffic; full does not round, "
                 "and a hierarchical all-reduce rounds only between sites");
  if (collective != "ring")
    visitor.mark_conflicting("allreduce", "it needs collective = \"ring\"");
  if (collective == "neighbors")
    visitor.mark_conflicting("allreduce_dtype",
                             "it needs collective = \"ring\" or \"butterfly\"");
}

ring_requirements allreduce_options::requirements() const {
  return {order == "latency", algorithm == "hierarchical", buckets > 1,
          is_butterfly()};
}

timing_traits allreduce_options::timing() const {
  return {.compressor = dtype == "int8" ? "quantize8" : "", .buckets = buckets};
}

/// Returns the options that a resumed or forked run must not change, as
/// numbers.
std::map<std::string, int64_t>
allreduce_options::fixed_options(int64_t local_steps) const {
  return {{"local_steps", local_steps},
          {"collective", is_butterfly() ? 1 : 0},
          {"buckets", buckets},
          {"allreduce_dtype", std::ranges::find(allreduce_dtypes, dtype)
                                - allreduce_dtypes.begin()}};
}

std::string fragment_quantity(int64_t fragment) {
  return fmt::format("@fragment {}", fragment);
}

std::string factors_quantity(int number, int64_t fragment) {
  return fmt::format("@factors {} of fragment {}", number, fragment);
}

std::vector<element_range>
ring_options::fragments_of(const parameter_layout& layout) const {
  return split_into_fragments(layout, fragments,
                              keeps_tensors_whole
                                || compression.factory().needs_whole_tensors(),
                              "fragments");
}

bool ring_options::compresses_sums() const {
  return aggregation.is_mean()
         && (rounding_of(compression.factory())
             || powersgd_rank(compression.factory()));
}

bool ring_options::sends_sums() const {
  return aggregation.is_mean()
         && (compression.none() || compression.factory().only_skips_ranges()
             || compresses_sums());
}

bool ring_options::sends_plain_sums() const {
  return !only_gathers && aggregation.is_mean() && !allreduce.rounds()
         && (compression.none() || powersgd_rank(compression.factory()));
}

ring_requirements ring_options::requirements() const {
  auto result = allreduce.requirements();
  result.sends_plain_sums = sends_plain_sums();
  return result;
}

std::map<std::string, int64_t>
ring_options::fixed_options(int64_t local_steps) const {
  auto result = allreduce.fixed_options(local_steps);
  if (auto rank = powersgd_rank(compression.factory()))
    result.insert({{"compressor", 1}, {"rank", *rank}});
  return result;
}

/// Declares the lengths of the fragments and of PowerSGD's factors for any
/// model, so that a run can simulate the traffic of a larger one.
std::vector<field_size> ring_options::field_sizes() const {
  std::vector<field_size> result;
  auto rank = powersgd_rank(compression.factory());
  for (int64_t i = 0; i < fragments; ++i) {
    auto declare = [&](const std::string& quantity, auto numel_of_part) {
      auto elements = [*this, i, numel_of_part](const parameter_layout& model) {
        auto part = fragments_of(model).at(static_cast<size_t>(i));
        return numel_of_part(part_of(model, part.offset, part.numel));
      };
      result.push_back(
        {"average/" + quantity, elements, /*needs_shapes=*/false});
    };
    declare(fragment_quantity(i), std::mem_fn(&parameter_layout::numel));
    if (!rank)
      continue;
    declare(factors_quantity(1, i), [rank](const parameter_layout& part) {
      return power_iteration{part, *rank}.first_numel();
    });
    declare(factors_quantity(2, i), [rank](const parameter_layout& part) {
      return power_iteration{part, *rank}.second_numel();
    });
  }
  return as_optional(std::move(result));
}

round_cost ring_options::cost(const node_setting& node, int64_t steps) const {
  double nodes = node.nodes;
  // An all-gather forwards the whole vector of each other node.
  if (!sends_sums())
    return {steps, nodes - 1, nodes - 1, nodes - 1};
  auto route = planned_route(node);
  auto in_site = static_cast<double>(route.in_site.size);
  auto sites = static_cast<double>(route.across_sites.size);
  // In a ring of n nodes, each node sends 2 (n - 1) chunks of 1 / n vector.
  // Across sites, that vector is only the node's slice.
  auto inside = 2 * (in_site - 1) / in_site;
  auto across = 2 * (sites - 1) / sites / static_cast<double>(route.slices);
  auto allreduces
    = powersgd_rank(compression.factory()) ? 2 : allreduce.buckets;
  return {.steps = steps,
          .messages
          = 2 * (in_site + sites - 2) * static_cast<double>(allreduces),
          .vectors = inside + across,
          .buffers = inside + across};
}

memory_cost ring_options::memory(const node_setting& node) const {
  auto stream = size_of_stream(compression);
  double nodes = node.nodes;
  // Count in model-sized vectors: the result and, with compression, a decoded
  // term and the compressor's state.
  auto kept = compression.none() ? 1 : 2 + stream.state;
  if (allreduce.buckets > 1) // their means, before they are concatenated
    kept += 1;
  auto ratio = allreduce.dtype == "int8" ? 0.25 : allreduce.rounds() ? 0.5 : 1;
  if (compresses_sums())
    ratio = stream.message;
  if (sends_sums())
    return {kept + 1 / nodes, kept, allreduce.algorithm == "flat" ? ratio : 1};
  if (aggregation.needs_center())
    kept += 1;
  if (compression.factory().sums_gradients())
    kept += nodes;
  else if (!compression.none() && !aggregation.is_mean())
    kept += 1; // one node at a time decodes all terms
  return {kept + stream.message, kept + nodes * stream.message, stream.message};
}

void ring_options::check(const node_setting& node) const {
  compression.factory().check();
  if (node.layout != nullptr)
    fragments_of(*node.layout);
  aggregation.check(node.nodes, "the ring");
  if (weights_by_count)
    aggregation.check_weighting_by_count();
  auto refuse = [](std::string_view key, std::string_view reason) {
    throw input_error(fmt::format(
      "protocol.{}: {}; remove this key, or protocol.compressor and "
      "protocol.aggregation",
      key, reason));
  };
  auto is_plain = sends_sums() && compression.none();
  if (allreduce.buckets > 1 && !is_plain)
    refuse("buckets", "compressors and robust rules need the whole gradient");
  if (allreduce.rounds() && !is_plain)
    refuse("allreduce_dtype", "applies only to uncompressed partial sums");
  if (allreduce.algorithm != "flat" && !sends_sums())
    refuse("allreduce", "this ring gathers all terms instead of reducing them");
}

} // namespace caps
