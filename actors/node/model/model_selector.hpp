#pragma once

#include "actors/node/model/training_state.hpp"
#include "actors/node/running_protocol.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace caps {

/// A model that a node reports. Its tensors are never modified.
struct reported_model {
  /// [P]; undefined at a worker or client without `reported_weights`.
  at::Tensor weights{};
  /// The buffers that nodes average, and the tensors that protocols never send:
  /// local buffers and personal parameters.
  at::Tensor buffers{};
  at::Tensor local{};
  /// The node's count of steps when the model was complete. It is negative for
  /// a client that has yet to complete a round.
  int64_t step = 0;
};

/// Selects the model that `node_reporter` sends for evaluation and saving.
/// Usually that is the node's current model. In three cases the current model
/// is only an intermediate state, so the selector keeps and reports the model
/// of the last complete round:
///
/// - The protocol has an outer model, as in DiLoCo, and the node is training a
///   local replica of it.
/// - A server counts several steps for one update. The update is reported only
///   with the last of these steps.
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

  /// Returns the model to report now.
  /// @param is_by_time whether the report interrupts the node's work
  /// @throws error if the protocol reports a tensor of the wrong shape or dtype
  reported_model select(bool is_by_time);

  /// Returns the model of the round before the last complete one, if a cut by
  /// time may need it; see `earlier_models`.
  std::optional<reported_model> earlier_model() const;

  /// Returns the node's current vectors, without asking the protocol.
  reported_model own_model() const;

  /// Whether `model` lacks more than half of a peer's steps, and more steps
  /// than one declared round has. This suggests that the protocol has not
  /// declared the length of its rounds, so the reporter warns.
  bool omits_undeclared_round(const reported_model& model) const;

  /// @pre the training state and the protocol have been visited
  void visit_state(state_visitor& visitor);

private:
  /// Like `own_model` and `select`, but the weights may have yet to be fetched.
  reported_model current_model() const;
  reported_model choose(bool is_by_time);
  /// Whether this node may have to report the model of an earlier round.
  bool keeps_model() const;
  /// Substitutes the protocol's `reported_weights` and `reported_buffers`.
  reported_model with_reported_tensors(reported_model model);
  reported_model model_to_keep();
  void visit_model(state_visitor& visitor, std::string_view name,
                   std::optional<reported_model>& model);

  const node_environment& environment_;
  const node_config& config_;
  const training_state& training_;
  running_protocol& protocol_;
  bool is_server_;
  bool has_outer_model_;
  bool is_synchronous_;
  std::optional<reported_model> kept_;
  std::optional<reported_model> earlier_;
};

} // namespace caps
