// Base class for the factory of a federated protocol. Before a run, it derives
// the setup of the nodes, estimates of traffic and memory, and checks from the
// common options. Sizes are in multiples of the parameter vector; a memory
// estimate is {peak, size in a snapshot}. Sites are optional aggregators
// between the clients and the server.

#include "actors/protocols/groups/clients/federated_factory.hpp"

#include "actors/protocols/groups/servers/parameter_server_options.hpp"
#include "models/compression/stream_size.hpp"
#include "models/optim/optimizer_size.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

void federated_factory::describe(option_visitor& visitor) {
  options(visitor);
  common_.describe(visitor, traits());
}

server_requirements federated_factory::servers() const {
  auto own = traits();
  auto concurrency = common_.concurrency * std::max<int64_t>(1, common_.sites);
  return {.servers = 1,
          .shared_steps = true,   // the run ends with the server's last round
          .workers_update = true, // the clients apply [optimizer]
          .rounds = federated_rounds{
            .concurrency = concurrency,
            .uploads = own.asynchronous ? common_.buffer_size : concurrency,
            .local_epochs = common_.local_epochs * common_.site_rounds,
            .local_steps = common_.local_steps * common_.site_rounds,
            .sites = common_.sites,
            .personal_models = own.personal_models,
            .asynchronous = own.asynchronous,
            .compares_uploads = !common_.aggregation.is_mean(),
            .on_demand_clients = has_on_demand_clients(),
            .has_deadline = common_.deadline.count() > 0,
            .max_staleness = common_.max_staleness}};
}

std::optional<double> federated_factory::outer_optimizer_vectors() const {
  if (!traits().uses_server_optimizer)
    return std::nullopt;
  return optimizer_vectors_of(common_.outer);
}

used_settings federated_factory::uses(const exchange_plan&) const {
  return used_with_servers();
}

round_cost federated_factory::cost(const node_setting& node) const {
  auto own = traits();
  auto clients = node.nodes - 1 - common_.sites;
  auto sites = static_cast<double>(common_.sites);
  auto calls = static_cast<double>(servers().rounds->uploads_of(clients)
                                   * common_.site_rounds);
  // Node ids are ordered: the clients, the server, and then the sites.
  if (node.id == clients) {
    auto sent = sites > 0 ? sites : calls;
    return {/*steps=*/1, sent, sent * own.broadcast_vectors};
  }
  if (node.id > clients)
    return {/*steps=*/1, 1 + calls / sites,
            own.upload_vectors + calls / sites * own.broadcast_vectors};
  calls /= static_cast<double>(clients); // on average
  return {/*steps=*/1, calls, calls * own.upload_vectors};
}

memory_cost federated_factory::memory(const node_setting& node) const {
  auto own = traits();
  auto rounds = *servers().rounds;
  auto clients = node.nodes - 1 - common_.sites;
  auto uploads = static_cast<double>(rounds.uploads_of(clients));
  if (node.id >= clients) {
    auto kept
      = 2 + server_vectors()
        + (node.id == clients ? optimizer_vectors_of(common_.outer) : 0);
    // The uploads of a synchronous round replace the models of its clients.
    auto buffered = own.asynchronous ? uploads * own.upload_vectors : 0;
    return {kept + 1 + own.broadcast_vectors + buffered, kept + buffered / 2};
  }
  // An average client: only some train, and only those sampled have state.
  auto all = static_cast<double>(clients);
  auto active = static_cast<double>(rounds.concurrency_of(clients)) / all;
  auto sampled = std::max(active, 1 - std::pow(1 - uploads / all, node.steps));
  auto stream = size_of_stream(common_.compression);
  auto kept = sampled * (client_vectors() + own.upload_vectors * stream.state);
  // The clients that begin between two updates share their broadcast.
  auto received = own.asynchronous ? own.broadcast_vectors / uploads : 0;
  // A client has its parameters or its upload. Its gradient exists only
  // briefly.
  return {kept + active * (own.upload_vectors + received),
          kept + active * (1 + own.broadcast_vectors), stream.message};
}

void federated_factory::check(const node_setting& node) const {
  validate(node);
  if (node.role != node_role::parameter_server)
    return;
  try {
    common_.check(traits(), node.nodes - 1 - common_.sites);
    if (node.communication->timeout.count() == 0)
      throw input_error("communication.timeout is the time after which a "
                        "client is probed; set a duration above 0");
  } catch (const input_error& e) {
    throw input_error(fmt::format("{}: {}", name_, e.what()));
  }
}

} // namespace caps
