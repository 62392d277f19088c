#pragma once

#include "actors/protocols/groups/clients/federated_factory.hpp"
#include "actors/protocols/presets/federated_nodes.hpp"

#include <memory>
#include <optional>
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
/// `federated_factory` has `options`, `traits` and `validate`.
class federated_algorithm : public federated_factory {
public:
  using federated_factory::federated_factory;

  /// Declares the server's state. Fields with `reset_on_view_change` restart,
  /// at the server and at all clients, after a round in which a client was lost
  /// or has joined.
  virtual std::vector<state_field> server_state() const { return {}; }

  /// Declares the state that each client keeps between its rounds. It is
  /// initialized when the client is first sampled. If an upload is lost or
  /// misses the deadline, that round's changes to this state are rolled back.
  /// They are kept if the upload arrives but a robust aggregation rule discards
  /// it.
  virtual std::vector<state_field> client_state() const { return {}; }

  /// Returns the message for the clients of a round. It must have the field
  /// "weights", [P], and the same fields and shapes in every call.
  virtual named_values broadcast(const federated_server& server) const;

  /// Updates the client's parameters after each gradient. By default,
  /// `optimizer_step(gradient())`.
  virtual void local_step(federated_client& client) const;

  /// Lets an algorithm describe its local steps as a `step_correction` instead
  /// of overriding `local_step`. An empty correction means plain optimizer
  /// steps. This is faster for a Python task, whose executor can then take the
  /// steps of a round without returning in between. The correction must not
  /// change during a round.
  virtual std::optional<step_correction>
  correction(const federated_client&) const {
    return std::nullopt;
  }

  /// Returns the client's result after its last local step, with the same
  /// fields and shapes in every call. By default, the field "delta" holds the
  /// pseudo-gradient: received weights - weights.
  virtual named_values upload(federated_client& client) const;

  /// Updates the server from its `uploads`. By default,
  /// `optimizer_step(mean("delta"))`.
  virtual void aggregate(federated_server& server) const;

  // -- implemented from the above ---------------------------------------------

  std::unique_ptr<protocol> make(node_context& node) const override;
  bool has_on_demand_clients() const override { return true; }
  bool elastic_membership() const override { return true; }
  /// Client-level differential privacy can clip and noise only a single vector.
  bool client_privacy() const override { return traits().upload_vectors == 1; }
  void check(const node_setting& node) const final;

private:
  double server_vectors() const final;
  double client_vectors() const final;
};

} // namespace caps
