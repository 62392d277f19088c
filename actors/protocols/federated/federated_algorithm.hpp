#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/federated/federated_nodes.hpp"
#include "actors/protocols/federated/federated_options.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Base class of client/server algorithms. In each round,
///
///     the server samples clients and sends them its broadcast;
///     each client repeats: compute the gradient; local_step
///     each client sends its upload;
///     the server waits for the uploads; aggregate
///
/// The defaults are FedAvg (McMahan et al. 2017) with a server optimizer (Reddi
/// et al. 2021). The runtime does the sampling, waiting, deadlines, duplicates,
/// compression, buffer averaging, snapshots and membership changes. One object
/// serves all nodes, from several threads: its members are the options, and
/// everything that changes is declared in `server_state` and `client_state`.
class federated_algorithm : public protocol_factory {
public:
  /// @param name the value of `protocol.name`; errors quote it
  explicit federated_algorithm(std::string name) : name_(std::move(name)) {}

  const std::string& name() const noexcept { return name_; }

  /// Declares the keys of [protocol], besides `federated_options`.
  virtual void options(option_visitor&) {}

  virtual federated_traits traits() const { return {}; }

  /// Declares the server's state. Fields with `reset_on_view_change` restart,
  /// at the server and at all clients, after a round in which a client was lost
  /// or has joined.
  virtual std::vector<state_field> server_state() const { return {}; }

  /// Declares the state that each client keeps between its rounds. It is
  /// initialized when the client is first sampled. If the server does not use
  /// an upload, the changes of that round are rolled back.
  virtual std::vector<state_field> client_state() const { return {}; }

  /// Returns the message for the clients of a round. It must have the field
  /// "weights", [P], and the same fields and shapes in every call.
  virtual named_values broadcast(const federated_server& server) const;

  /// Updates the client's parameters after each gradient. By default,
  /// `optimizer_step(gradient())`.
  virtual void local_step(federated_client& client) const;

  /// Returns the client's result after its last local step, with the same
  /// fields and shapes in every call. By default, the field "delta" holds the
  /// pseudo-gradient: received weights - weights.
  virtual named_values upload(federated_client& client) const;

  /// Updates the server from its `uploads`. By default,
  /// `optimizer_step(mean("delta"))`.
  virtual void aggregate(federated_server& server) const;

  /// Checks a node's setting before the run.
  /// @throws input_error if the algorithm does not support it
  virtual void validate(const node_setting&) const {}

  // -- implemented from the above ---------------------------------------------

  void describe(option_visitor& visitor) override;
  std::unique_ptr<protocol> make(node_context& node) const override;
  server_requirements servers() const final;
  used_settings uses(const exchange_plan& communication) const final;
  round_cost cost(const node_setting& node) const final;
  memory_cost memory(const node_setting& node) const final;
  void check(const node_setting& node) const final;

  const federated_options& common_options() const noexcept { return common_; }

protected:
  /// Lets a constructor change the defaults of the common options.
  federated_options& defaults() noexcept { return common_; }

private:
  std::string name_;
  federated_options common_;
};

} // namespace caps
