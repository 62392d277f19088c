#pragma once

#include "actors/protocols/server/parameter_server.hpp"

namespace caps {

/// A synchronous parameter server: each update applies the aggregate of the
/// workers' contributions. With b backup workers out of n, it uses the first
/// n - b contributions and drops the rest as stale.
class sync_server : public parameter_server {
public:
  sync_server(node_context& context, const parameter_server_options& options,
              int64_t backup_workers);

  std::vector<metric_value> metrics() override;
  bool visit_state(state_visitor& visitor) override;

protected:
  /// Number of worker steps that the next server update covers.
  virtual int64_t steps_per_update() { return 1; }

private:
  void on_gradient_from(client& from, const gradient& x,
                        at::Tensor values) override;
  void on_worker_lost(client&) override { proceed(); }
  size_t index_of(const client& x);
  int64_t needed();
  void proceed();

  int64_t backup_workers_;
  /// Gradients received for this update, indexed by worker.
  std::vector<at::Tensor> round_;
  int64_t dropped_ = 0;
};

} // namespace caps
