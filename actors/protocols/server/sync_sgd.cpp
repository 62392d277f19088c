#include "actors/protocols/server/sync_sgd.hpp"

#include "actors/protocols/server/gradient_worker.hpp"
#include "actors/protocols/server/sync_server.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

struct sync_options {
  parameter_server_options serving;
  /// Number of slowest workers that a step does not wait for.
  int64_t backup_workers = 0;
};

class sync_sgd_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    options_.serving.describe(visitor);
    visitor.integer("backup_workers", options_.backup_workers, at_least(0),
                    "number of slowest workers that a step does not wait for; "
                    "their gradients are dropped");
  }

  server_requirements servers() const override {
    return options_.serving.demand();
  }

  bool needs_whole_tensors() const override {
    return options_.serving.needs_whole_tensors();
  }

  used_settings uses(const exchange_plan&) const override {
    return used_with_servers();
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return std::make_unique<sync_server>(node, options_.serving,
                                           options_.backup_workers);
    return std::make_unique<gradient_worker>(node, options_.serving);
  }

  void check(const node_setting& node) const override {
    caps::check(options_.serving, node, "sync_sgd");
    if (node.role != node_role::parameter_server)
      return;
    auto workers = static_cast<int64_t>(node.in_neighbors.size());
    if (options_.backup_workers >= workers)
      throw input_error(fmt::format("sync_sgd: backup_workers is {}, but must "
                                    "be less than the number of workers, {}",
                                    options_.backup_workers, workers));
    options_.serving.aggregation.check(node.nodes - options_.serving.servers
                                         - options_.backup_workers,
                                       "the server, without backup_workers,");
  }

  round_cost cost(const node_setting& node) const override {
    return parameter_server_cost(options_.serving, node);
  }

  memory_cost memory(const node_setting& node) const override {
    return parameter_server_memory(options_.serving, node);
  }

private:
  sync_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> sync_sgd() {
  return std::make_unique<sync_sgd_factory>();
}

} // namespace caps
