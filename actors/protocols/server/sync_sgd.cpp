// Synchronous SGD with parameter servers. All workers compute a gradient on
// the same parameter version, and the server applies their mean, summed in
// worker id order. With n workers and `backup_workers` = b, it uses the first
// n - b gradients and drops later ones as stale (Chen et al., "Revisiting
// distributed synchronous SGD", 2016). This file has only the options and
// checks.
//
// Cost per worker and step: one gradient sent and one parameter vector
// received.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/presets/gradient_worker.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "actors/protocols/presets/synchronous_roles.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// The algorithm is in `make_synchronous_server` and `gradient_worker`.
class sync_sgd_factory final : public parameter_server_protocol {
public:
  sync_sgd_factory() : parameter_server_protocol("sync_sgd") {}

  void describe(option_visitor& visitor) override {
    serving.describe(visitor);
    describe_max_grad_norm(visitor, serving.max_grad_norm);
    visitor.integer("backup_workers", backup_workers_, at_least(0),
                    "number of workers that a step does not wait for, to "
                    "tolerate stragglers; the server averages the gradients "
                    "that arrive first and drops the others");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return make_synchronous_server(node, "sync_sgd", serving,
                                     {.backup_workers = backup_workers_});
    auto worker = std::make_unique<gradient_worker>(node, *this);
    if (backup_workers_ == 0)
      worker->keep_servers_in_step();
    return worker;
  }

  void validate(const node_setting& node) const override {
    if (node.role != node_role::parameter_server)
      return;
    auto workers = static_cast<int64_t>(node.in_neighbors.size());
    if (backup_workers_ >= workers)
      throw input_error(fmt::format("sync_sgd: backup_workers is {}, but must "
                                    "be less than the number of workers, {}",
                                    backup_workers_, workers));
    serving.aggregation.check(node.nodes - serving.servers - backup_workers_,
                              "the server, without backup_workers,");
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    objective_traits result{.weighting = serving.weighting};
    if (backup_workers_ > 0)
      result.non_iid_bias = "the gradients of the slowest workers are dropped; "
                            "set protocol.backup_workers = 0";
    return result;
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  int64_t backup_workers_ = 0;
};

} // namespace

std::unique_ptr<protocol_factory> sync_sgd() {
  return std::make_unique<sync_sgd_factory>();
}

} // namespace caps
