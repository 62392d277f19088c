#pragma once

#include "actors/protocols/partner.hpp"
#include "actors/protocols/serving_options.hpp"
#include "messages/compressed.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// What protocols with parameter servers have in common at the server: knows
/// of each worker whether it owes a gradient, since when, and whether it is
/// still there. Every worker that owes one longer than `communication.timeout`
/// is lost: the run goes on without it as long as `min_workers` are left. A
/// lost worker that is heard again takes part again.
///
/// A server that has lost everything asks its workers what it sent them last,
/// and goes on from the newest of that: whoever was answered last has it. What
/// its optimizer remembered is gone; what comes meanwhile waits.
///
/// Parameters are lent, never written to once they were sent, so what a worker
/// pulls is one version of them, whole. With several servers that holds for
/// each part; parts may then be of different versions if updates are
/// asynchronous.
class parameter_server : public protocol {
public:
  caf::behavior behavior() override;
  std::vector<waiting> waits() const override;
  std::vector<metric_value> metrics() override;
  bool neighbours_changed(const edge_changes& x) override;

  /// Shows what all such servers remember. A derived class overrides it and
  /// calls it first.
  bool visit_state(state_visitor& visitor) override;

protected:
  struct client {
    explicit client(node_id worker) : from(worker) {}

    partner from;
    /// No answer in time, or gone for good.
    bool lost = false;
    /// Its last gradient was answered.
    bool done = false;
    /// Set while a gradient of this worker is under way.
    std::optional<node_context::duration> owes_since;
    /// The number of its newest gradient.
    int64_t newest_step = -1;
    /// Updates that it tells of: those since the one before.
    int64_t steps = 1;
    /// The version that it was computed on.
    std::optional<uint64_t> newest_of{};
    at::Tensor buffers;
    /// Of what it sent of its gradients, where they come as changes.
    at::Tensor sum{};
    /// Null if the worker is sent all parameters every time.
    std::unique_ptr<reducer> reduction{};
    /// The version it was sent last.
    std::optional<uint64_t> sent{};
  };

  parameter_server(node_context& context, const serving_options& options);

  node_context& context() noexcept { return context_; }
  std::vector<client>& clients() noexcept { return clients_; }
  const std::vector<client>& clients() const noexcept { return clients_; }

  /// Sends the newest parameters to a worker, which owes a gradient from then
  /// on unless it was its last one. All of them if the worker may not have
  /// received what it was sent before.
  void answer(client& to, bool all = false);

  /// Updates each worker makes, where they go at their own pace; at most, where
  /// these belong to all.
  int64_t steps_of_worker() const {
    return shared_steps_
             ? context_.steps_total()
             : context_.steps_total() / static_cast<int64_t>(clients_.size());
  }

  /// The newest parameters as the worker knows them once it is answered: with
  /// `compress_pulls` parts of them are older. Nobody writes to them.
  at::Tensor as_known_to(const client& x);

  /// Unnormalized aggregation weights, in the order of `clients`.
  std::vector<int64_t> client_weights() const {
    return aggregation_weights(context_, weighting_);
  }

  /// Scales a gradient that is applied on its own by its sender's weight over
  /// the mean weight of the live workers. Scaling the learning rate instead
  /// would also scale the other workers' contributions to the momentum.
  /// @pre `from` is not lost
  at::Tensor weighted(const client& from, const at::Tensor& gradient) const;

  /// Makes a new version of the parameters with `gradient`, at `rate_factor`
  /// times the learning rate. Returns false if it was the last of the run and
  /// all workers have been told so.
  ///
  /// @param steps updates that it stands for: versions count these
  [[nodiscard]] bool update(const at::Tensor& gradient, double rate_factor = 1,
                            int64_t steps = 1);

  /// Ends the run although updates are left, since no worker is.
  void finish();

  /// The same if no worker has updates left.
  void finish_if_alone();

  // -- what makes a protocol --------------------------------------------------

  /// Takes a new gradient of a worker.
  virtual void take(client& from, const gradient& x, at::Tensor values) = 0;

  /// The newest parameters are on their way to a worker.
  virtual void answered(client&) {}

  /// Goes on without a worker.
  virtual void go_on_without(client&) {}

  /// What makes an update of a gradient; the scenario's optimizer, if it is the
  /// server that has it.
  virtual caps::optimizer& rule() { return context_.optimizer(); }

private:
  void start(bool again);
  void recall(const parameters& x);
  void forget_silent(node_id worker);
  client* find(node_id worker);
  client* hear(const message_stamp& stamp);
  template <class Message>
  void once_known(const Message& x);
  void receive(const pull& x);
  void receive(const gradient& x);
  void receive(const compressed_gradient& x);
  void receive(const gradient& x, const std::function<at::Tensor()>& values);
  at::Tensor decompressed(const compressed_gradient& x);
  void look_for_the_lost();
  void lose(client& x, const std::string& why, error_code code);
  void leave_out(client& x, const std::string& why);
  void tell_that_it_is_over();

  node_context& context_;
  bool sums_gradients_;
  bool shared_steps_;
  int64_t min_workers_;
  std::string weighting_;
  bool over_ = false;
  std::vector<client> clients_;
  /// Of the last update, for its norm.
  at::Tensor last_gradient_;
  /// Workers that have not said yet what the server sent them before it lost
  /// it, and what waits for them.
  std::set<node_id> silent_;
  std::vector<std::function<void()>> held_;
};

} // namespace caps
