#include "actors/protocols/serving_options.hpp"

#include "models/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace caps {

void serving_options::describe(option_visitor& visitor) {
  std::string none = servers_min == 0 ? "; 0: the nodes are peers" : "";
  visitor.integer("servers", servers, {.min = servers_min, .max = 10'000},
                  "parameter servers that share the parameters in parts of "
                  "equal size; their ids follow those of the workers"
                    + none);
  visitor.integer("min_workers", min_workers, at_least(0),
                  "the run goes on without lost workers as long as that many "
                  "are left; 0: all must stay");
  visitor.choice("weighting", weighting, {"samples", "uniform"},
                 "weight of a worker at the servers: proportional to its "
                 "number of training samples, or equal for all workers");
  if (asynchronous)
    visitor.boolean("shared_steps", shared_steps,
                    "the steps of all workers belong to all, and faster ones "
                    "make more of them; else each makes those of its own "
                    "epochs, however long that takes");
  if (!reduces)
    return;
  reduction.describe(visitor);
  visitor.boolean("compress_pulls", reduce_pulls,
                  "what servers send is made smaller as well, not only what "
                  "workers send");
  if (servers == 0)
    for (auto key :
         {"min_workers", "weighting", "compressor", "compress_pulls"})
      visitor.contradicts(key, "there are no servers");
}

void check(const serving_options& options, const node_setting& node,
           std::string_view protocol) {
  if (node.role != node_role::parameter_server)
    return;
  auto workers = static_cast<int64_t>(node.in_neighbours.size());
  if (options.min_workers > workers)
    throw input_error(fmt::format("{}: min_workers is {}, but there are only "
                                  "{} workers",
                                  protocol, options.min_workers, workers));
  if (options.shared_steps && options.servers > 1)
    throw input_error(fmt::format("{}: with shared_steps there can be only one "
                                  "server, who says when all are made",
                                  protocol));
  options.reduction.recipe().check();
  if (options.reduce_pulls && options.reduction.none())
    throw input_error(
      fmt::format("{}: compress_pulls needs a compressor", protocol));
}

std::vector<int64_t> aggregation_weights(const node_context& node,
                                         std::string_view weighting) {
  auto result = node.shard_weights();
  if (weighting == "uniform")
    std::ranges::fill(result, 1);
  return result;
}

used_settings used_with_servers() {
  return {.topology = false,
          .mixing = false,
          .optimizer = true,
          .swaps = false,
          .same_start = false,
          .consensus = false};
}

round_cost serving_cost(const serving_options& options,
                        const node_setting& node) {
  round_cost result;
  result.messages = static_cast<double>(node.out_neighbours.size());
  // A worker sends each server a part of one gradient, a server each worker a
  // part of the parameters.
  result.vectors = result.messages / static_cast<double>(options.servers);
  return result;
}

} // namespace caps
