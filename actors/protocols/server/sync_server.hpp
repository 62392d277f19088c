#pragma once

#include "actors/protocols/server/parameter_server.hpp"

namespace caps {

/// The server of protocols in which an update takes the weighted mean of what
/// all workers sent, or of the first of them: with `backup_workers` = b of n
/// workers the first n - b make the update, and what comes later is of an older
/// version then and dropped.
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
  void take(client& from, const gradient& x, at::Tensor values) override;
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
