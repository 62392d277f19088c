#pragma once

#include "actors/protocols/local_update/local_worker.hpp"

namespace caps {

/// Worker for server-based local SGD and DiLoCo. It pushes the pseudo-gradient
/// (round-start minus current parameters) and continues from the parameters in
/// the reply.
class round_worker : public local_worker {
public:
  /// @param outer_rate learning rate of the server's outer optimizer
  round_worker(node_context& context, const parameter_server_options& options,
               int64_t steps, double outer_rate)
    : local_worker(context, options, steps), outer_rate_(outer_rate) {}

  bool visit_state(state_visitor& visitor) override;

private:
  void end_round() override;
  void on_weights_pulled() override;
  double server_learning_rate() override { return outer_rate_; }

  double outer_rate_;
  /// Parameters at the start of the round.
  at::Tensor start_;
};

} // namespace caps
