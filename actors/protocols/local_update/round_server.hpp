#pragma once

#include "actors/protocols/server/sync_server.hpp"

namespace caps {

/// Server for synchronous local-update protocols. Each update is one outer
/// optimizer step on the workers' mean pseudo-gradient, and advances the
/// version by the number of local steps.
class round_server : public sync_server {
public:
  round_server(node_context& context, const parameter_server_options& options,
               int64_t steps, std::unique_ptr<optimizer> outer);

  bool visit_state(state_visitor& visitor) override;

protected:
  /// The round length, or the remaining steps if fewer.
  int64_t steps_per_update() override;

private:
  optimizer& server_optimizer() override { return *outer_; }

  int64_t steps_;
  std::unique_ptr<optimizer> outer_;
};

} // namespace caps
