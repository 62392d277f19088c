#pragma once

#include "actors/node/running_protocol.hpp"
#include "actors/node/training_state.hpp"

#include <cstdint>
#include <optional>

namespace caps {

/// A model that a node reports. Its tensors are never modified.
struct reported_model {
  /// [P]; undefined at a worker or client without `reported_weights`.
  at::Tensor weights{};
  /// `parameter_vector::buffers` and `parameter_vector::local`.
  at::Tensor buffers{};
  at::Tensor local{};
  /// The node's count of steps when the model was complete.
  int64_t step = 0;
};

/// Selects the model that a node reports. In three cases, that is the model of
/// its last complete round instead of its current one:
///
/// - The protocol has an outer model, and the node trains a replica of it.
/// - A server counts several steps for one update, which belongs to the last.
/// - A synchronous node is evaluated or stopped by time, within a round.
///
/// The node's vectors are copy-on-write, so keeping them copies nothing. The
/// kept model is never sent to a joining node, because its bytes would change
/// the timing of the run.
class model_selector {
public:
  /// The arguments must outlive this object.
  model_selector(const node_environment& environment, const node_config& config,
                 const training_state& training, running_protocol& running);

  /// Treats the current model as complete. Call it when the node has started,
  /// joined or recovered, and when a client has ended its round.
  void reset();

  /// Call it before a client loads the model of a round.
  void begin_client_round();

  /// Call it after each step, before reporting that step.
  void count_step();

  /// @param is_by_time whether the report interrupts the node's work
  /// @throws error if the protocol reports a tensor of the wrong shape or dtype
  reported_model select(bool is_by_time);

  /// Returns the node's current vectors, without asking the protocol.
  reported_model own_model() const;

  /// Whether `model` omits most of a peer's steps, and more than a declared
  /// round has. The protocol's declarations then do not describe its rounds.
  bool omits_undeclared_round(const reported_model& model) const;

  /// Whether the protocol reports a second model without buffers of its own.
  bool lacks_reported_buffers();

  /// @pre the training state and the protocol have been visited
  void visit_state(state_visitor& visitor);

private:
  bool keeps_model() const;
  reported_model with_reported_tensors(reported_model model);
  reported_model model_to_keep();

  const node_environment& environment_;
  const node_config& config_;
  const training_state& training_;
  running_protocol& protocol_;
  bool is_server_;
  bool has_outer_model_;
  bool is_synchronous_;
  std::optional<reported_model> kept_;
};

} // namespace caps
