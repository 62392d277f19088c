// Creates a node's optimizers, and copies them for steps that run on a compute
// thread.

#pragma once

#include "actors/node/node_config.hpp"

#include <memory>
#include <vector>

namespace caps {

/// Creates the scenario's optimizer for a node's parameters.
std::unique_ptr<optimizer>
make_node_optimizer(const node_environment& environment,
                    const parameter_vector& vectors);

/// Creates the optimizer of the personal parameters, which a node trains for
/// itself and never sends; null if the model has none.
std::unique_ptr<optimizer>
make_personal_optimizer(const node_environment& environment,
                        const parameter_vector& vectors);

/// Moves an optimizer's state without copying. Both then share the same
/// tensors, so `from` must not step again.
void move_optimizer_state(optimizer& from, optimizer& to, c10::Device device);

/// Copies of a node's optimizers, with which a `training_request` takes steps
/// on a compute thread. The node's own optimizers stay unchanged, so the
/// request can be repeated or discarded.
class optimizer_copies {
public:
  /// Refers to the state of the node's optimizers, which must not step during
  /// the request.
  /// @param own_personal null if it has yet to be created, or is not needed
  optimizer_copies(const node_environment& environment,
                   const parameter_vector& vectors, optimizer& own,
                   optimizer* own_personal);

  /// Returns the copies, restored to the state that they had at construction.
  /// Implements `training_request::optimizers`.
  std::vector<optimizer_part> reset();

  void set_rate(const step_rate& rate);

  /// Saves or restores the current state of the copies.
  void visit_state(state_visitor& visitor);

  optimizer& shared() noexcept { return *shared_; }

  /// Null without personal parameters.
  optimizer* personal() noexcept { return personal_.get(); }

private:
  std::unique_ptr<optimizer> shared_;
  std::unique_ptr<optimizer> personal_;
  std::vector<optimizer_part> parts_;
  tensor_file start_;
  c10::Device device_;
};

} // namespace caps
