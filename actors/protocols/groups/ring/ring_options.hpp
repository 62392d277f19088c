#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/core/update_kind.hpp"
#include "models/compression/stream_compressor.hpp"
#include "models/rules/aggregation.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

// The options of a `ring_group`, which averages a vector over all nodes, and
// what planning derives from them before a run.

namespace caps {

/// The order of a ring and the algorithm of its all-reduce.
struct allreduce_options {
  /// "ring", or "butterfly" for direct messages between all nodes. A protocol
  /// may also offer "neighbors", which uses no ring.
  std::string collective = "ring";
  /// The order of the nodes in the ring: "id", or "latency" to put nearby nodes
  /// next to each other.
  std::string order = "id";
  /// "flat" for one ring, or "hierarchical" to sum within each site (such as a
  /// data center) first; see `allreduce_route`.
  std::string algorithm = "flat";
  /// The format in which partial sums are sent: "full", "bfloat16", "float16"
  /// (with one scale) or "int8" (`quantize8`).
  std::string dtype = "full";
  /// The number of parts in which a gradient is all-reduced, to overlap the
  /// backward pass. With more than 1, the protocol must pass each gradient to
  /// `ring_group::average` unchanged; see `bucketed_allreduce`.
  int64_t buckets = 1;

  /// Options: collective, ring_order, allreduce, allreduce_dtype.
  /// @param offers_neighbors whether `collective` may also be "neighbors"
  void describe(option_visitor& visitor, bool offers_neighbors = false);

  /// Declares only `collective` and `ring_order`, for a protocol that gathers
  /// and never reduces.
  void describe_edges(option_visitor& visitor, bool offers_neighbors = false);

  bool is_butterfly() const { return collective == "butterfly"; }

  /// Whether partial sums are rounded to a smaller format before they are sent.
  bool rounds() const { return dtype != "full"; }

  /// For `protocol_factory::ring`; see also `ring_options::requirements`.
  ring_requirements requirements() const;

  /// For `protocol_factory::timing`.
  timing_traits timing() const;

  /// For `protocol_factory::fixed_options`.
  std::map<std::string, int64_t> fixed_options(int64_t local_steps) const;
};

/// The names of a fragment, and of its first or second factors under PowerSGD,
/// under which their sizes are scaled if a run simulates a larger model.
std::string fragment_quantity(int64_t fragment);
std::string factors_quantity(int number, int64_t fragment);

/// How `ring_group::average` combines the vectors of the nodes, its terms.
struct ring_options {
  /// Compresses each term, with error feedback; see `needs_updates`.
  compressor_choice compression{};
  /// The mean or a robust rule. Centered clipping uses the previous result as
  /// its center, and zero at first.
  aggregation_rule aggregation{};
  /// What the terms mean, for compressors.
  update_kind terms = update_kind::other;
  /// Whether each term is weighted by the samples or tokens in its node's last
  /// batch. Requires the mean as `aggregation`.
  bool weights_by_count = false;
  /// Limit on the L2 norm of the result; 0 for none.
  double max_norm = 0;
  allreduce_options allreduce{};
  /// The number of parts for `ring_group::average_fragment`, and whether they
  /// must end at tensor boundaries even if the compressor ignores tensors.
  int64_t fragments = 1;
  bool keeps_tensors_whole = false;
  /// Whether the protocol calls only `ring_group::all_gather`.
  bool only_gathers = false;

  /// Splits the parameters into consecutive fragments of about equal size.
  /// @throws input_error if there are too few parameters or tensors
  std::vector<element_range> fragments_of(const parameter_layout& layout) const;

  /// Whether the all-reduce applies the compressor; see `compressed_allreduce`.
  bool compresses_sums() const;

  /// Whether `average` is an all-reduce, which sends partial sums. Otherwise
  /// it gathers all terms and combines them in id order.
  bool sends_sums() const;

  /// Whether it is an all-reduce that neither rounds nor omits any part of the
  /// partial sums.
  bool sends_plain_sums() const;

  /// Whether the terms must be updates (gradients or parameter changes) rather
  /// than parameters, because they are compressed, rounded or clipped.
  bool needs_updates() const {
    return !compression.none() || aggregation.needs_center()
           || allreduce.rounds();
  }

  /// For the functions of `protocol_factory` with these names.
  ring_requirements requirements() const;
  std::map<std::string, int64_t> fixed_options(int64_t local_steps) const;
  std::vector<field_size> field_sizes() const;

  /// Returns the cost of one `average` every `steps` steps.
  round_cost cost(const node_setting& node, int64_t steps) const;

  /// Returns the memory that `average` needs besides its argument.
  memory_cost memory(const node_setting& node) const;

  /// @throws input_error if options conflict, or there are too few nodes for
  ///   the aggregation rule
  void check(const node_setting& node) const;
};

} // namespace caps
