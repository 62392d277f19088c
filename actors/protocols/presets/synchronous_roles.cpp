// The worker and the parameter server of synchronous protocols. The server,
// which sync_sgd also uses, waits for one push per worker, updates the
// parameters, and then replies to all. Its step is the version of the
// parameters, which advances by the local steps of a round. With b backup
// workers, it does not wait for the b slowest pushes.

#include "actors/protocols/presets/synchronous_roles.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// Takes a round of local steps from the servers' parameters, and pushes the
/// pseudo-gradient: those parameters minus the trained ones.
class synchronous_worker final : public role {
public:
  synchronous_worker(node_context& node, std::string_view protocol_name,
                     const parameter_server_options& options,
                     int64_t local_steps)
    : role(node, protocol_name), local_steps_(local_steps),
      servers_(*this, options, update_kind::pseudo_gradient) {
    declare<&synchronous_worker::begin_round>("train");
    declare<&synchronous_worker::push>();
    servers_.keep_servers_in_step();
  }

  void start() override { servers_.pull(&synchronous_worker::begin_round); }

private:
  /// Trains up to the next multiple of `local_steps_`, so that a worker that
  /// has rejoined ends its rounds together with the others.
  void begin_round() {
    train(local_steps_ - step() % local_steps_, &synchronous_worker::push);
  }

  void push(const batch_totals& batches) {
    servers_.push(servers_.pseudo_gradient(), batches,
                  &synchronous_worker::begin_round);
  }

  int64_t local_steps_;
  server_group servers_;
};

/// Keeps the workers in lock step by withholding its replies until it has
/// updated the parameters.
class synchronous_server final : public role {
public:
  synchronous_server(node_context& node, std::string_view protocol_name,
                     const parameter_server_options& options,
                     synchronous_update update)
    : role(node, protocol_name), update_(std::move(update)),
      workers_(*this, options, &synchronous_server::collect_push,
               &synchronous_server::update_if_complete),
      pushes_(workers_.members().size()) {
    declare<&synchronous_server::collect_push>("collect");
    declare<&synchronous_server::update_if_complete>("update");
    state("pushes", pushes_);
    state("dropped", dropped_);
    if (update_.outer)
      declared_state().add_optimizer("outer", *update_.outer,
                                     {.retained = true});
  }

  void add_metrics(std::vector<metric_value>& metrics) override {
    metrics.push_back(
      {"late_gradients_dropped", "", 0, static_cast<double>(dropped_)});
  }

private:
  void collect_push(const incoming<worker_push>& push) {
    // The update for this push has already happened. Reply at once, so that the
    // late worker can join the current one.
    if (push.version != static_cast<uint64_t>(step())) {
      ++dropped_;
      node().count_contribution(
        {push.from, contribution::kind::late, update_.steps});
      workers_.reply(push.from);
      return;
    }
    pushes_.at(static_cast<size_t>(push.from)) = push->gradient;
    update_if_complete();
  }

  /// Updates once all workers except the backups have pushed. If fewer than
  /// that are active, it waits only for the active ones.
  void update_if_complete() {
    const auto& all = workers_.members();
    int64_t active = 0;
    int64_t arrived = 0;
    for (size_t i = 0; i < all.size(); ++i)
      if (all[i].is_active()) {
        ++active;
        arrived += pushes_.at(i).defined() ? 1 : 0;
      }
    if (arrived == 0
        || arrived < std::min(active, std::ssize(all) - update_.backup_workers))
      return;
    if (!workers_.update(update_.outer ? *update_.outer : node().optimizer(),
                         workers_.aggregate(pushes_), update_.steps))
      return;
    // Release the waiting workers, all with the same new version.
    for (size_t i = 0; i < all.size(); ++i)
      if (std::exchange(pushes_[i], {}).defined())
        workers_.reply(all[i].id);
  }

  synchronous_update update_;
  worker_group workers_;
  /// The pushes for the next update, by worker.
  std::vector<at::Tensor> pushes_;
  int64_t dropped_ = 0;
};

} // namespace

std::unique_ptr<protocol>
make_synchronous_role(node_context& node, std::string_view protocol_name,
                      const parameter_server_options& options,
                      int64_t local_steps, std::unique_ptr<optimizer> outer) {
  if (node.role() == node_role::worker)
    return std::make_unique<synchronous_worker>(node, protocol_name, options,
                                                local_steps);
  return make_synchronous_server(node, protocol_name, options,
                                 {std::move(outer), local_steps});
}

std::unique_ptr<protocol>
make_synchronous_server(node_context& node, std::string_view protocol_name,
                        const parameter_server_options& options,
                        synchronous_update update) {
  return std::make_unique<synchronous_server>(node, protocol_name, options,
                                              std::move(update));
}

} // namespace caps
