#include "actors/protocols/groups/clients/federated_options.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Keeps products with the steps per epoch from overflowing.
constexpr int64_t local_work_max = 1'000'000'000;

const char* concurrency_key(const federated_traits& traits) {
  return traits.asynchronous ? "concurrency" : "clients_per_round";
}

} // namespace

void federated_options::describe(option_visitor& visitor,
                                 const federated_traits& traits) {
  if (traits.hierarchical) {
    visitor.integer("sites", sites, {.min = 1, .max = 10'000},
                    "site aggregators, each with a block of consecutive "
                    "clients; their ids follow the server's");
    visitor.integer("site_rounds", site_rounds, {.min = 1, .max = 1'000'000},
                    "rounds of a site with its clients per round of the "
                    "server; the other keys describe a site's round");
  }
  visitor.integer(
    concurrency_key(traits), concurrency, at_least(0),
    fmt::format("clients that train {}, sampled uniformly "
                "without replacement; 0: all",
                traits.asynchronous ? "at the same time" : "in a round"));
  if (traits.asynchronous)
    visitor.integer("buffer_size", buffer_size, {.min = 1, .max = 1'000'000},
                    "uploads per server update, which counts as a round");
  else
    visitor.time("deadline", deadline,
                 "time after which a round ends with the uploads that have "
                 "arrived, or else with the first one; 0: wait for all");
  visitor.integer("local_epochs", local_epochs,
                  {.min = 1, .max = local_work_max},
                  "passes of a client over its own shard per round");
  visitor.integer("local_steps", local_steps, {.min = 0, .max = local_work_max},
                  "optimizer steps of a client per round, instead of "
                  "local_epochs; 0: use local_epochs");
  if (local_steps > 0)
    visitor.mark_conflicting("local_epochs", "it conflicts with local_steps");
  visitor.choice("weighting", weighting, {"samples", "uniform"},
                 "weight of a client in the mean of the uploads: proportional "
                 "to its number of training samples, or equal for all clients");
  aggregation.describe(visitor);
  if (aggregation.is_order_statistic())
    visitor.mark_ineffective("weighting",
                             aggregation.name() + " is unweighted");
  if (traits.uses_server_optimizer)
    outer.describe(visitor);
  if (traits.compressible)
    compression.describe(visitor);
}

wait_options federated_options::round_end() const {
  if (deadline.count() == 0)
    return {};
  return {.deadline = deadline,
          .minimum = std::max<int64_t>(1, aggregation.min_inputs())};
}

void federated_options::check(const federated_traits& traits,
                              int64_t clients) const {
  if (traits.hierarchical && sites == 0)
    throw input_error(
      "a hierarchical protocol needs sites; set protocol.sites");
  if (std::max(local_epochs, local_steps) * site_rounds > local_work_max)
    throw input_error(fmt::format(
      "site_rounds times local_epochs or local_steps must not exceed {}",
      local_work_max));
  clients /= std::max<int64_t>(1, sites); // of the smallest site
  if (concurrency > clients)
    throw input_error(fmt::format(
      "{} is {}, but there are only {} clients{}; increase nodes.count",
      concurrency_key(traits), concurrency, clients,
      sites > 0 ? " in a site" : ""));
  auto per_round = concurrency > 0 ? concurrency : clients;
  aggregation.check(traits.asynchronous ? buffer_size : per_round, "a round");
  outer.check();
  compression.factory().check();
  if (compression.factory().sums_gradients())
    throw input_error("ef21 needs a model-sized sum per client at the server, "
                      "which federated protocols do not keep; remove ef21");
}

} // namespace caps
