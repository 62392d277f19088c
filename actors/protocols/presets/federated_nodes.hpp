// The interfaces through which a `federated_algorithm` accesses a client or the
// server.

#pragma once

#include "actors/node/node_context.hpp"
#include "actors/protocols/core/attributed.hpp"
#include "actors/protocols/core/in_place_guard.hpp"
#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/core/state_table.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace caps {

/// The common part of `federated_client` and `federated_server`. Vectors of
/// shape [P] hold all parameters of the model.
class federated_node {
public:
  virtual ~federated_node() = default;

  node_id id() const noexcept { return context_.id(); }

  /// Number of clients in the run, sampled or not.
  node_id clients() const noexcept { return context_.nodes() - 1; }

  /// Rounds completed before the current one.
  int64_t round() const noexcept { return context_.round(); }

  /// The parameters, [P]. Messages may share them, so replace them with
  /// `set_weights` instead of modifying them in place.
  const at::Tensor& weights() const {
    return context_.parameters().weights().read();
  }

  /// Replaces the parameters, without copying.
  /// @throws error if the dtype or shape changes
  void set_weights(const at::Tensor& value);

  /// Applies the node's optimizer to the parameters, with `direction`, [P], in
  /// place of the gradient. A client has the scenario's [optimizer], restarted
  /// in every round; the server has `protocol.outer`, by default w = w -
  /// direction.
  void optimizer_step(const at::Tensor& direction);

  /// The learning rate of the node's optimizer. A schedule by time changes it
  /// within a round, so in `upload` this is the mean rate of the round's steps.
  virtual double learning_rate() const { return optimizer().learning_rate(); }

  /// The state declared by `client_state` or `server_state`.
  state_table& state() noexcept { return state_; }
  const state_table& state() const noexcept { return state_; }

  /// The parameter layout, random streams and more.
  node_context& context() noexcept { return context_; }
  const node_context& context() const noexcept { return context_; }

protected:
  federated_node(node_context& context, std::span<const state_field> fields)
    : context_(context), state_(fields, /*per_neighbor=*/false) {}

  virtual caps::optimizer& optimizer() const = 0;

  /// Calls `f`, which runs a function of the algorithm, and attributes its
  /// errors. In-place changes of the parameters, the state and the tensors that
  /// `guard_` already watches are errors too.
  template <class F>
  void call(std::string_view protocol, std::string_view function, F f) {
    guard_.watch(context_.parameters().weights(), "weights");
    guard_.watch(state_);
    attributed(protocol, function, [&] {
      f();
      guard_.check();
    });
  }

  node_context& context_;
  in_place_guard guard_;
  /// Detects an algorithm that would silently ignore the optimizer's options.
  bool used_optimizer_ = false;

private:
  state_table state_;
};

/// A sampled client during its round, as a `federated_algorithm` sees it.
class federated_client : public federated_node {
public:
  /// The server's broadcast. The round starts from its field "weights".
  const named_values& received() const noexcept { return received_; }

  /// The mini-batch gradient of this local step, [P].
  const at::Tensor& gradient() const {
    return context_.parameters().gradient().read();
  }

  /// Local steps completed in this round.
  int64_t steps() const noexcept { return steps_; }

protected:
  using federated_node::federated_node;

  named_values received_;
  int64_t steps_ = 0;
};

/// A client's result of one round.
struct client_upload {
  node_id id = no_node;
  /// The client's share of the run's training samples, or 1 / clients with
  /// `protocol.weighting = "uniform"`. Sums to 1 over all clients of the run.
  double weight = 0;
  /// Local steps that the client took.
  int64_t steps = 0;
  /// Server updates since the broadcast that the client started from; 0 unless
  /// the algorithm is asynchronous.
  int64_t staleness = 0;
  named_values message{};
};

/// The server, as a `federated_algorithm` sees it.
class federated_server : public federated_node {
public:
  /// The uploads to aggregate, by ascending client id; at least one.
  std::span<const client_upload> uploads() const noexcept { return uploads_; }

  /// Returns the mean of one field over `uploads`, weighted by their `weight`.
  /// `protocol.aggregation` may replace it with a robust rule.
  /// @throws error if there is no such field
  at::Tensor mean(std::string_view field) const;

  /// Returns the mean of `values`, one tensor per upload, with the same
  /// weights. Centered clipping starts from the result of the corresponding
  /// call in the previous round.
  /// @throws error if their number, dtypes or shapes differ
  virtual at::Tensor mean(const std::vector<at::Tensor>& values) const = 0;

protected:
  using federated_node::federated_node;

  std::vector<client_upload> uploads_;
};

} // namespace caps
