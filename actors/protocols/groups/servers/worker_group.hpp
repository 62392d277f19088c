#pragma once

#include "actors/protocols/core/role.hpp"
#include "actors/protocols/groups/servers/slice_codec.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <variant>
#include <vector>

namespace caps {

/// A worker's push: the part of its gradient (or other vector) for this server,
/// of shape [S], and the `batch_totals` of the batches that produced it.
struct worker_push {
  at::Tensor gradient{};
  int64_t steps = 0;
  /// The mean per sample.
  double loss = 0;
  int64_t correct = 0;
  int64_t samples = 0;
};
CAPS_NAMED_MESSAGE(worker_push, "gradient", gradient, steps, loss, correct,
                   samples)

/// Lets a parameter server receive its workers' pushes, update the parameters
/// and reply. Each worker has a `server_group`. The node's parameters are this
/// server's slice, of shape [S], and the node's step is their version. The
/// group answers pulls itself, and calls a handler for each push:
///
///     void apply(const incoming<worker_push>& push) {
///       if (workers_.update(node().optimizer(), push->gradient))
///         workers_.reply(push.from);
///     }
///
/// The node's optimizer skips the tensors that have no gradient in that push.
/// After `aggregate`, it skips those that none of the aggregated pushes has.
///
/// Training continues without a lost worker while `min_workers` remain, and the
/// worker rejoins with its next message. If `min_workers` is 0, all workers are
/// required, or `membership.min_nodes` of them with elastic membership. In
/// asynchronous protocols, a worker that was outside the membership view skips
/// to the step of the slowest other worker. Otherwise it would train alone at
/// the end, which biases the model.
///
/// A restarted server resumes from the newest parameters that a worker holds,
/// without its optimizer state. Requests wait until then.
class worker_group : public role_part {
public:
  /// The server's record of one worker.
  struct worker {
    node_id id = no_node;
    /// Whether the worker is silent or outside the membership view.
    bool is_lost = false;
    /// Whether the worker has sent its last push.
    bool is_done = false;
    /// The worker's completed steps, including those of its last push.
    int64_t steps = 0;
    /// The step to which it last had to skip, and all steps skipped so far.
    int64_t skip_to = 0;
    int64_t skipped = 0;
    /// Its request, until that is answered.
    request_id request{};
    /// Its pushes that the role has received and not replied to. It exceeds 1
    /// only if the worker has given up a push, as in a restart.
    int64_t replies_owed = 0;
    /// The time of the last reply.
    role_base::duration replied_at{0};
    /// With `keep_parameters`, the parameters of the last reply, [S].
    at::Tensor parameters{};
    /// The model's averaged buffers and counters in its last push.
    at::Tensor buffers{};
    at::Tensor counters{};
    /// The tensors without a gradient in its last push, and that push's count.
    tensor_mask missing{};
    double count = 0;
    /// Whether the worker has been outside the view since its last request.
    bool was_away = false;
    /// Whether the pushes that its next delta builds on have arrived.
    bool has_stream = false;

    bool is_active() const noexcept { return !is_lost && !is_done; }

    /// The step at which it continues after its next reply.
    int64_t next_step() const noexcept { return std::max(steps, skip_to); }
  };

  /// Attaches the group to `owner`, which must `declare` both handlers.
  /// @param on_push gets each push, whose `version` is that of the parameters
  ///   on which the worker has computed it
  /// @param on_change runs when the active workers have changed without a push
  worker_group(role& owner, const parameter_server_options& options,
               handler_for<incoming<worker_push>> on_push,
               handler_for<void> on_change = {},
               push_content content = push_content::updates);

  /// Indexed by id, including workers that join later.
  const std::vector<worker>& members() const noexcept { return workers_; }

  /// @throws error if `id` is no worker
  const worker& operator[](node_id id) const;

  /// Makes replies set `worker::parameters`.
  void keep_parameters() noexcept { keeps_parameters_ = true; }

  /// The steps after which a worker is done, in an asynchronous protocol.
  int64_t steps_per_worker() const;

  /// Answers a worker's push, in its handler or later, with the current
  /// parameters and further `fields`. Does nothing if the worker has stopped
  /// waiting because it is lost, done or restarted.
  /// @throws error if all pushes of an active worker have been answered
  template <message_struct M = no_fields>
  void reply(node_id id, const M& fields = {}) {
    reply(id, to_fields(fields));
  }

  // -- weighting and aggregation ----------------------------------------------

  /// Returns the unnormalized weight of each worker by `protocol.weighting`,
  /// indexed by id. With "count", it returns the weights by samples, because
  /// only `aggregate` uses the counts.
  std::vector<int64_t> weights() const;

  /// Scales a gradient that is applied on its own by the sender's weight,
  /// relative to the mean weight of the live workers. Scaling the learning rate
  /// would also scale the other workers' contributions to the momentum.
  at::Tensor weighted(node_id from, const at::Tensor& gradient) const;

  /// Applies `protocol.aggregation` and `max_grad_norm`. The result replaces
  /// `role::last_gradient`.
  /// @param vectors [S] each, indexed by id; undefined ones are left out
  const at::Tensor& aggregate(std::span<const at::Tensor> vectors);

  // -- updates ----------------------------------------------------------------

  /// For a server that runs layers itself: an update then leaves those elements
  /// of its buffers alone that no worker has ever changed. Call it in the
  /// role's constructor.
  void keep_own_buffers();

  /// Completes a change of the parameters: aggregates the workers' buffers and
  /// advances the version by `steps`. Returns whether training continues;
  /// otherwise the group answers all workers.
  bool finish_update(int64_t steps = 1);

  /// Takes a step of `rule` at `rate_factor` times its learning rate, and calls
  /// `finish_update`.
  bool update(optimizer& rule, const at::Tensor& gradient, int64_t steps = 1,
              double rate_factor = 1);

  // -- servers that gather ----------------------------------------------------

  /// Takes the buffers and training metrics that `server_group::add_progress`
  /// has added to a worker's reply, if any.
  void take_progress(const message& reply);

  /// Ends training after the last update, or if all workers have finished or
  /// are lost. A server whose `gather` has got no reply calls it.
  void finish_if_done();

  /// Whether the last update is done. On lossy links, the node then stays up to
  /// tell its workers.
  bool has_ended() const noexcept { return phase_ > phase::training; }

  // -- implementation of role_part --------------------------------------------

  void start() override;
  /// After a restart, a server must not gather before it has recovered.
  bool replaces_start() const override { return options_.only_gathers; }
  void enter_view(const edge_changes& changes) override;
  bool lose(node_id peer, const std::string& reason, error_code code) override;
  bool regain(node_id peer) override;
  void neighbor_finished(node_id peer) override;
  bool has_steps_to_count() const override { return has_steps_to_count_; }
  void add_metrics(std::vector<metric_value>& metrics) override;

protected:
  // Overloads that take a handler's name; see dynamic_groups.hpp.
  worker_group(role_base& owner, const parameter_server_options& options,
               std::string on_push, std::string on_change = {},
               push_content content = push_content::updates);
  void reply(node_id id, named_values fields);

private:
  enum class phase : uint8_t {
    /// A restarted server asks its workers for the parameters, and defers their
    /// requests.
    recovering,
    training,
    /// Training is over, but its last step is not yet counted.
    last_step,
    /// The server only answers requests, so that each worker learns of the end.
    over,
  };

  /// A handler's name, or a member function. The latter is resolved on use,
  /// because the role declares its handlers after it has constructed the group.
  using handler_id = std::variant<std::string, member_continuation>;

  continuation continuation_of(const handler_id& handler) const;
  worker& member(node_id id);
  void take_request(const event& request);
  void serve(event request);
  void send_parameters(worker& to, named_values fields = {});
  void serve_deferred();
  void note_buffers(worker& from, const named_values& fields);
  void take_buffers();
  bool decode(worker& from, message& push);
  void take_gradient_fields(worker& from, named_values& fields);
  void average_by_count(std::span<const at::Tensor> vectors);
  void skip_missed_steps(worker& returned);
  void watch(const worker& awaited);
  void revive(worker& returned);
  void exclude(worker& lost, const std::string& reason);
  void report_change();
  void begin_recovery();
  void recover(const event& replies);
  void visit_state(state_visitor& visitor);

  role_base& owner_;
  parameter_server_options options_;
  handler_id on_push_;
  handler_id on_change_;
  slice_codecs codecs_;
  bool keeps_parameters_ = false;
  /// Undefined without `keep_own_buffers`.
  at::Tensor initial_buffers_;
  at::Tensor initial_counters_;
  std::vector<worker> workers_;
  /// The workers in this node's first view; the default of `min_workers`.
  int64_t initial_workers_ = 0;
  phase phase_ = phase::training;
  /// Whether no worker has answered the last attempt to recover the parameters.
  bool must_recover_again_ = false;
  /// The requests that arrived during recovery, by sender.
  std::map<node_id, event> deferred_;
  /// For the metric `gradient_norm`.
  at::Tensor last_gradient_;
  /// Set only inside `finish_update`.
  bool has_steps_to_count_ = false;
};

} // namespace caps
