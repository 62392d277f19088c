#pragma once

#include "actors/node/protocol.hpp"
#include "models/compression/reducer.hpp"

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Options that all protocols with parameter servers have.
struct serving_options {
  /// Parameter servers that share the parameters.
  int64_t servers = 1;
  /// Workers below which the run ends with an error; 0: all of them.
  int64_t min_workers = 0;
  /// What workers leave out of their gradients.
  reducer_choice reduction{};
  /// Servers leave it out of the parameters they send as well.
  bool reduce_pulls = false;
  /// 0 where nodes can do without servers.
  int64_t servers_min = 1;
  /// Whether messages can be made smaller.
  bool reduces = true;
  /// Whether each gradient is an update of its own, and no worker waits for
  /// another one.
  bool asynchronous = false;
  /// Whether workers train by themselves between two talks with the servers.
  bool workers_update = false;
  /// Of asynchronous ones: whether faster workers make updates in place of
  /// slower ones.
  bool shared_steps = false;
  /// Aggregation weights of the workers: "samples" or "uniform".
  std::string weighting = "samples";

  void describe(option_visitor& visitor);

  server_demand demand() const {
    return {servers, asynchronous, servers > 0 ? min_workers : 0, shared_steps,
            workers_update};
  }
};

/// Throws `input_error` if more workers must stay than there are, or if a run
/// has settings that only make sense between peers.
void check(const serving_options& options, const node_setting& node,
           std::string_view protocol);

/// Unnormalized aggregation weights, indexed by worker id: the shard weights
/// (McMahan et al. 2017), or all ones if `weighting` is "uniform".
std::vector<int64_t> aggregation_weights(const node_context& node,
                                         std::string_view weighting);

/// What all protocols with parameter servers make use of: such a run has a
/// graph, messages and a start of its own.
used_settings used_with_servers();

/// What a node costs in a step of all workers.
round_cost serving_cost(const serving_options& options,
                        const node_setting& node);

/// The version of parameters that no update will follow: the run is over.
constexpr auto last_version = std::numeric_limits<uint64_t>::max();

} // namespace caps
