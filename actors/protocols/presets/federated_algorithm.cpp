// Base class of federated algorithms that override only the steps of a round:
// broadcast, local step, upload and aggregation. The defaults here are FedAvg.
// federated_roles.cpp has `make`, and the roles that call these steps.

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <fmt/format.h>

namespace caps {

named_values
federated_algorithm::broadcast(const federated_server& server) const {
  return {{"weights", server.weights()}};
}

void federated_algorithm::local_step(federated_client& client) const {
  client.optimizer_step(client.gradient());
}

named_values federated_algorithm::upload(federated_client& client) const {
  return {{"delta", client.received()["weights"].sub(client.weights())}};
}

void federated_algorithm::aggregate(federated_server& server) const {
  server.optimizer_step(server.mean("delta"));
}

double federated_algorithm::server_vectors() const {
  return count_vectors(server_state(), /*per_neighbor=*/false);
}

/// Counts model-sized vectors for memory estimates. A client's state counts
/// twice, because a copy is kept to undo a round whose upload the server did
/// not use.
double federated_algorithm::client_vectors() const {
  return 2 * count_vectors(client_state(), /*per_neighbor=*/false);
}

void federated_algorithm::check(const node_setting& node) const {
  federated_factory::check(node);
  if (node.role != node_role::parameter_server)
    return;
  if (traits().hierarchical || traits().personal_models)
    throw input_error(fmt::format(
      "{}: a hierarchy or personal models need roles of their own; derive "
      "from federated_factory",
      name()));
  for (const auto& fields : {server_state(), client_state()})
    for (const auto& field : fields)
      if (field.per_neighbor || field.copied_on_join.value_or(false))
        throw input_error(fmt::format(
          "{}: state '{}': per_neighbor and copied_on_join apply only to peers",
          name(), field.name));
}

} // namespace caps
