#include "runtime/bridge/python_algorithms.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

nlohmann::json bind_federated_node(method_call& call, federated_node& node) {
  auto attributes = bind_node(call, node);
  attributes["clients"] = node.clients();
  attributes["round"] = node.round();
  return attributes;
}

/// Adds the argument `FederatedClient` of nodes.py.
void add_client_argument(method_call& call, federated_client& client) {
  auto attributes = bind_federated_node(call, client);
  bind_gradient(call, client.context());
  attributes["steps"] = client.steps();
  attributes["received"] = call.bind("client.received", client.received());
  call.add_argument("client", std::move(attributes));
}

/// The request names a field, or else has one value per upload.
at::Tensor requested_mean(federated_server& server,
                          const nlohmann::json& request,
                          const named_values& values) {
  if (request.contains("field"))
    return server.mean(request.at("field").get<std::string>());
  std::vector<at::Tensor> tensors;
  for (const auto& x : values.fields())
    tensors.push_back(x.value);
  return server.mean(tensors);
}

/// Adds the argument `FederatedServer` of nodes.py.
void add_server_argument(method_call& call, federated_server& server) {
  auto attributes = bind_federated_node(call, server);
  call.define_query("mean",
                    [&](const nlohmann::json& x, const named_values& y) {
                      return method_call::result{requested_mean(server, x, y)};
                    });
  auto& uploads = attributes["uploads"] = nlohmann::json::array();
  for (const auto& x : server.uploads()) {
    auto label = fmt::format("server.uploads[{}].message", uploads.size());
    uploads.push_back({{"id", x.id},
                       {"weight", x.weight},
                       {"steps", x.steps},
                       {"staleness", x.staleness},
                       {"label", label},
                       {"names", call.bind(label, x.message)}});
  }
  call.add_argument("server", std::move(attributes));
}

/// Methods that the class does not override run in C++.
class python_federated final : public python_algorithm<federated_algorithm> {
public:
  using python_algorithm::python_algorithm;

  federated_traits traits() const override {
    return {.asynchronous = code_->trait("asynchronous"),
            .broadcast_vectors = code_->trait("broadcast_vectors"),
            .upload_vectors = code_->trait("upload_vectors"),
            .compressible = code_->trait("compressible"),
            .uses_server_optimizer = code_->trait("uses_server_optimizer")};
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
