// The starter files that `caps_runtime new protocol` writes. It replaces @name@
// with the protocol's name, and @Name@ with the same in camel case.

#include "runtime/experiments/scaffold/templates.hpp"

namespace caps {

const protocol_template peer_template{
  .cpp = R"text(// Starts out as decentralized SGD (Lian et al. 2017).

#include "runtime/scenario/plugin/plugin.hpp"

using namespace caps;

class algorithm final : public peer_algorithm {
public:
  algorithm() : peer_algorithm("@name@") {}

  // The keys of [protocol].
  void options(option_visitor& visitor) override {
    visitor.real("gamma", gamma_, between(0, 1), "consensus step size");
  }

  // Everything that changes during a run, for example {{"momentum"}}.
  std::vector<state_field> state() const override { return {}; }

  // Runs before the exchange.
  void local_step(peer_node& node) const override {
    node.optimizer_step(node.gradient());
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()}};
  }

  // Runs after the exchange.
  void update(peer_node& node) const override {
    auto mixed = node.self_weight() * node.weights();
    for (const auto& j : node.neighbors())
      mixed = mixed + j.weight * j.message["weights"];
    node.set_weights((1 - gamma_) * node.weights() + gamma_ * mixed);
  }

private:
  double gamma_ = 1;
};

CAPS_PROTOCOL(algorithm, "a new peer-to-peer protocol")
)text",
  .python = R"py("""Starts out as decentralized SGD (Lian et al. 2017)."""

import caps_runtime as caps


class @Name@Protocol(caps.PeerProtocol):
    # The keys of [protocol].
    gamma = caps.option(1.0, "consensus step size", min=0, max=1)

    # Everything that changes during a run, for example {"momentum": caps.State()}.
    state = {}

    def local_step(self, node):
        """Runs before the exchange."""
        node.optimizer_step(node.gradient)

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        """Runs after the exchange."""
        mixed = node.self_weight * node.weights
        for j in node.neighbors:
            mixed = mixed + j.weight * j.message["weights"]
        node.weights = (1 - self.gamma) * node.weights + self.gamma * mixed
)py",
  .baseline = R"toml(# The setup, with a built-in protocol to compare with.
name = "dsgd"

[nodes]
count = 8

[topology]
kind = "ring"

[data]
name = "synthetic"

[partition]
kind = "dirichlet"
alpha = 0.3

[model]
name = "logistic"

[training]
epochs = 5

[optimizer]
lr = 0.02

[protocol]
name = "dsgd"
mix = "fresh"
)toml"};

const protocol_template federated_template{
  .cpp = R"text(// Starts out as federated averaging (McMahan et al. 2017).

#include "runtime/scenario/plugin/plugin.hpp"

using namespace caps;

class algorithm final : public federated_algorithm {
public:
  algorithm() : federated_algorithm("@name@") {}

  // The keys of [protocol].
  void options(option_visitor& visitor) override {
    visitor.real("mu", mu_, non_negative(), "weight of the proximal term");
  }

  // Everything that changes during a run, for example {{"control"}}.
  std::vector<state_field> server_state() const override { return {}; }
  std::vector<state_field> client_state() const override { return {}; }

  named_values broadcast(const federated_server& server) const override {
    return {{"weights", server.weights()}};
  }

  void local_step(federated_client& client) const override {
    auto drift = client.weights() - client.received()["weights"];
    client.optimizer_step(client.gradient() + mu_ * drift);
  }

  named_values upload(federated_client& client) const override {
    return {{"delta", client.received()["weights"] - client.weights()}};
  }

  void aggregate(federated_server& server) const override {
    server.optimizer_step(server.mean("delta"));
  }

private:
  double mu_ = 0;
};

CAPS_PROTOCOL(algorithm, "a new client/server protocol")
)text",
  .python = R"py("""Starts out as federated averaging (McMahan et al. 2017)."""

import caps_runtime as caps


class @Name@Protocol(caps.FederatedProtocol):
    # The keys of [protocol].
    mu = caps.option(0.0, "weight of the proximal term", min=0)

    # Everything that changes during a run, for example {"control": caps.State()}.
    server_state = {}
    client_state = {}

    def broadcast(self, server):
        return {"weights": server.weights}

    def local_step(self, client):
        drift = client.weights - client.received["weights"]
        client.optimizer_step(client.gradient + self.mu * drift)

    def upload(self, client):
        return {"delta": client.received["weights"] - client.weights}

    def aggregate(self, server):
        server.optimizer_step(server.mean("delta"))
)py",
  .baseline = R"toml(# The setup, with a built-in protocol to compare with.
name = "fedavg"

[nodes]
count = 8

[data]
name = "synthetic"

[partition]
kind = "dirichlet"
alpha = 0.3

[model]
name = "logistic"

[training]
rounds = 5

[optimizer]
lr = 0.02

[protocol]
name = "fedavg"
)toml"};

const char* const role_source
  = R"text(// Starts out as decentralized SGD (Lian et al. 2017). The manual's page "Roles
// in C++" lists all that a role can call.

#include "runtime/scenario/plugin/plugin.hpp"

using namespace caps;

// A message. The macro lists all of its fields.
struct shared_model {
  at::Tensor weights;
};
CAPS_MESSAGE(shared_model, weights)

// The name, traits and options. One object serves all nodes.
struct algorithm : peer_protocol {
  double gamma = 1;

  algorithm() : peer_protocol("@name@", {.uses_mixing = true}) {}

  void options(option_visitor& visitor) override {
    visitor.real("gamma", gamma, between(0, 1), "consensus step size");
  }

  void validate(const node_setting& node) const override {
    require_undirected(node, name());
  }
};

// The behavior of one node.
class peer final : public role {
public:
  peer(node_context& node, const algorithm& method)
    : role(node, method.name()), method_(method) {
    declare_message<shared_model>();     // or on<M>(&peer::handler)
    declare<&peer::share, &peer::mix>(); // every continuation
    state("missed", missed_);            // every member that changes
  }

  void start() override { gradient(&peer::share); }

private:
  void share() {
    optimizer_step(last_gradient());
    exchange(node().out_neighbors(), step(), shared_model{weights()},
             &peer::mix);
  }

  void mix(const gathered<shared_model>& models) {
    auto change = at::zeros_like(weights());
    for (const auto& [id, weight] : node().in_neighbors())
      for (const auto& theirs : models.received)
        if (theirs.from == id)
          change = change + weight * (theirs->weights - weights());
    set_weights(weights() + method_.gamma * change);
    missed_ += std::ssize(models.missing);
    log_metric("missed", static_cast<double>(missed_));
    if (finish_step())
      start();
  }

  const algorithm& method_;
  int64_t missed_ = 0;
};

CAPS_PROTOCOL(algorithm, "a new protocol with its own messages", peer)
)text";

const char* const role_test
  = R"py("""Compares the protocol with a plain loop. Node i minimizes sum(a_i (x - b_i)^2) / 2."""

from pathlib import Path

import torch

import caps_runtime as caps

NODES, STEPS, LR, GAMMA = 4, 20, 0.1, 0.7
A, B = torch.rand(2, NODES, 3, generator=torch.Generator().manual_seed(0)).double()


def task():
    return caps.Task(
        torch.nn.ParameterDict({"x": torch.ones(3).double()}),
        train=lambda node: [node],
        loss=lambda model, i: (A[i] * (model["x"] - B[i]) ** 2).sum() / 2,
    )


def plain_loop():
    x = torch.ones_like(A)
    for _ in range(STEPS):
        x = x - LR * A * (x - B)
        x = x + GAMMA * ((x.roll(1, 0) + x + x.roll(-1, 0)) / 3 - x)
    return x


def test_protocol():
    here = Path(__file__).resolve()
    scenario = {
        "plugins": {"load": [str(here.parent / "build/@name@.so")]},
        "protocol": {"name": "@name@", "gamma": GAMMA},
        "task": {"python": f"{here}:task"},
        "nodes": {"count": NODES},
        "topology": {"kind": "ring"},
        "training": {"steps": STEPS},
        "optimizer": {"lr": LR},
    }
    run = caps.run(scenario, threads=1, quiet=True)
    weights = torch.stack([run.state_dict(node=i)["x"] for i in range(NODES)])
    torch.testing.assert_close(weights, plain_loop())


if __name__ == "__main__":
    test_protocol()
    print("the protocol matches the plain loop")
)py";

const char* const cmake_project = R"cmake(cmake_minimum_required(VERSION 4.4)
project(@name@ LANGUAGES CXX)
find_package(caps REQUIRED)
caps_add_plugin(@name@_plugin protocol.cpp)
set_target_properties(@name@_plugin PROPERTIES OUTPUT_NAME @name@)
)cmake";

const char* const cpp_scenario = R"toml(include = "baseline.toml"
name = "@name@"

[plugins]
load = ["build/@name@.so"]

[protocol]
name = "@name@"
)toml";

const char* const python_scenario = R"toml(include = "baseline.toml"
name = "@name@"

[protocol]
python = "protocol.py:@Name@Protocol"
)toml";

const char* const cpp_commands
  = R"sh(  # Once, in the runtime's clone: cmake --install build --prefix ~/caps
  # If pip installed the runtime, skip that, and type caps_cmake for cmake.
  cmake -B build -DCMAKE_PREFIX_PATH=~/caps
  cmake --build build
  caps_runtime compare scenario.toml baseline.toml
  caps_runtime test-protocol build/@name@.so --protocol @name@
)sh";

const char* const python_commands
  = R"sh(  caps_runtime compare scenario.toml baseline.toml
  caps_runtime test-protocol protocol.py:@Name@Protocol
)sh";

} // namespace caps
