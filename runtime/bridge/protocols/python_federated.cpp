// Runs a user's subclass of `caps_runtime.FederatedProtocol`. Each overridden
// method is called in a Python subprocess. The last argument of `run` and
// `message`, such as the round, seeds Python's random generators for that call.

#include "runtime/bridge/protocols/python_algorithms.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

/// Adds the argument `FederatedClient` of nodes.py.
void add_client_argument(method_call& call, federated_client& client) {
  bind_gradient(call, client.context());
  call.add_argument(protocol_wire::federated_client{
    .common = bind_node<federated_node>(call, client),
    .clients = client.clients(),
    .round = client.round(),
    .steps = client.steps(),
    .received = call.bind("client.received", client.received())});
}

/// Adds the argument `FederatedServer` of nodes.py.
void add_server_argument(method_call& call, federated_server& server) {
  call.define_query<protocol_wire::mean_of_field>(
    [&](const auto& request) { return server.mean(request.field); });
  call.define_query<protocol_wire::mean_of_values>([&](const auto& request) {
    return server.mean(call.tensors(request.values));
  });
  protocol_wire::federated_server argument{
    .common = bind_node<federated_node>(call, server),
    .clients = server.clients(),
    .round = server.round()};
  for (const auto& upload : server.uploads()) {
    auto label
      = fmt::format("server.uploads[{}].message", argument.uploads.size());
    argument.uploads.push_back(
      {.id = upload.id,
       .weight = upload.weight,
       .steps = upload.steps,
       .staleness = upload.staleness,
       .content = {label, call.bind(label, upload.message)}});
  }
  call.add_argument(std::move(argument));
}

/// Runs a `caps_runtime.FederatedProtocol`. Methods that the Python class does
/// not override run in C++.
class python_federated final : public python_algorithm<federated_algorithm> {
public:
  using python_algorithm::python_algorithm;

  federated_traits traits() const override {
    const auto& declared = code_->traits<protocol_wire::federated_traits>();
    return {.asynchronous = declared.asynchronous,
            .broadcast_vectors = declared.broadcast_vectors,
            .upload_vectors = declared.upload_vectors,
            .compressible = declared.compressible,
            .uses_server_optimizer = declared.uses_server_optimizer};
  }

  std::vector<state_field> server_state() const override {
    return code_->state("server_state");
  }

  std::vector<state_field> client_state() const override {
    return code_->state("client_state");
  }

  named_values broadcast(const federated_server& server) const override {
    if (!code_->overrides("broadcast"))
      return federated_algorithm::broadcast(server);
    method_call call{"broadcast", access::read_only, server.weights().device()};
    add_server_argument(call,
                        const_cast<federated_server&>(server)); // only read
    return code_->message(call, server.context(), {server.round()});
  }

  /// An empty correction means plain local steps, which need no call of the
  /// protocol. `nullopt` makes the runtime call `local_step` for every step.
  std::optional<step_correction>
  correction(const federated_client&) const override {
    if (code_->overrides("local_step"))
      return std::nullopt;
    return step_correction{};
  }

  void local_step(federated_client& client) const override {
    method_call call{"local_step", access::read_write,
                     client.weights().device()};
    add_client_argument(call, client);
    code_->run(call, client.context(), {client.round(), client.steps()});
  }

  named_values upload(federated_client& client) const override {
    if (!code_->overrides("upload"))
      return federated_algorithm::upload(client);
    method_call call{"upload", access::read_write, client.weights().device()};
    add_client_argument(call, client);
    return code_->message(call, client.context(), {client.round()});
  }

  void aggregate(federated_server& server) const override {
    if (!code_->overrides("aggregate"))
      return federated_algorithm::aggregate(server);
    method_call call{"aggregate", access::read_write,
                     server.weights().device()};
    add_server_argument(call, server);
    code_->run(call, server.context(), {server.round()});
  }
};

} // namespace

std::unique_ptr<protocol_factory>
make_python_federated(std::unique_ptr<protocol_class> code) {
  return std::make_unique<python_federated>(std::move(code));
}

} // namespace caps
