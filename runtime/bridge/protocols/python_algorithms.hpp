#pragma once

#include "runtime/bridge/protocols/python_capabilities.hpp"

#include <memory>
#include <utility>

// The shared code of the adapters that run a user's Python `PeerProtocol` or
// `FederatedProtocol`. Each implements a C++ algorithm interface by calling the
// Python class's methods in a subprocess.

namespace caps {

/// Returns a `peer_algorithm` for a subclass of `caps_runtime.PeerProtocol`.
std::unique_ptr<protocol_factory>
make_python_peer(std::unique_ptr<protocol_class> code);

/// Returns a `federated_algorithm` for a subclass of
/// `caps_runtime.FederatedProtocol`.
std::unique_ptr<protocol_factory>
make_python_federated(std::unique_ptr<protocol_class> code);

/// The common base of Python's `peer_algorithm` and `federated_algorithm`.
template <class Algorithm>
class python_algorithm : public python_capabilities<Algorithm> {
public:
  explicit python_algorithm(std::unique_ptr<protocol_class> code)
    : python_capabilities<Algorithm>(*code, code->name()),
      code_(std::move(code)) {}

  void options(option_visitor& visitor) override { code_->describe(visitor); }

  void validate(const node_setting& node) const override {
    code_->validate(node);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    code_->start();
    return Algorithm::make(node);
  }

protected:
  using access = method_call::access;

  std::unique_ptr<protocol_class> code_;
};

/// Makes the tensors and operations of `Node` in nodes.py available to `call`,
/// and returns the node's other attributes, which are sent with the call.
template <class Node>
protocol_wire::common_node bind_node(method_call& call, Node& node) {
  call.bind(
    "node.weights", [&] { return node.weights(); },
    [&](const at::Tensor& next) { node.set_weights(next); });
  call.bind(
    "node.buffers",
    [&] { return node.context().parameters().buffers().read(); },
    [&](const at::Tensor& next) {
      node.context().parameters().buffers().adopt(next);
    });
  call.define<protocol_wire::optimizer_step>([&](const auto& request) {
    node.optimizer_step(call.tensor(request.direction));
  });
  call.define_query<protocol_wire::layout>([&](const auto&) {
    std::vector<protocol_wire::parameter> result;
    for (const auto& entry : node.context().parameters().layout().entries())
      result.push_back({entry.name, entry.shape});
    return result;
  });
  call.define_query<protocol_wire::shared_seed>([&](const auto& request) {
    return node.context().shared_seed(request.purpose);
  });
  return {node.id(), node.learning_rate(),
          call.bind("node.state", node.state())};
}

/// Lets the method read and assign `node.gradient`.
inline void bind_gradient(method_call& call, node_context& node) {
  auto& gradient = node.parameters().gradient();
  call.bind(
    "node.gradient", [&] { return gradient.read(); },
    [&](const at::Tensor& next) { gradient.adopt(next); });
}

} // namespace caps
